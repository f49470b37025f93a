// The list of the user's models, and apart from them the pretrained ones.
import { useMemo } from "preact/hooks";
import { api, unwrap, type Api } from "../api/client";
import { useMayOperate, useWholeList } from "../api/hooks";
import { useJobOfVersion } from "../api/runs";
import { Card, Table, Title, ErrorMessage } from "../parts/basics";
import { ImportModel } from "../parts/pretrained";
import { RunList, type RunSummary } from "../parts/run_list";
import { date, link, number } from "../text";

type Summary = Api["ModelSummary"];
export const nameOf = ({ model, version }: { model: string; version: number }) => `${model}@${version}`;
/** Links to the job of a model version, by the name of its `run` if that is known. */
export const origin = ({ job_id }: { job_id: string }, run?: Api["RunInfo"]) =>
  job_id ? <a href={link("jobs", job_id)}>{run?.name ?? job_id}</a> : "imported";
/** A pretrained model has no members that were trained on the user's data. */
export const isPretrained = ({ backbone, topology }: Summary) => backbone !== null && !topology;

const taskOf = ({ metrics }: Summary) =>
  "accuracy" in metrics || "subset_accuracy" in metrics ? "classification" : "rmse" in metrics ? "regression" : "other";
export const summarizeVersion = (summary: Summary): RunSummary => ({
  id: nameOf(summary),
  name: nameOf(summary),
  href: link("models", nameOf(summary)),
  created: summary.created,
  creator: summary.created_by,
  badges: summary.aliases,
  keywords: [summary.job_id, summary.created_by],
  facets: {},
  metric: summary.metric,
  metrics: summary.metrics,
});
const summarizeModel = (summary: Summary): RunSummary => ({
  ...summarizeVersion(summary),
  name: summary.model,
  href: link("models", summary.model),
  badges: [],
  facets: { Task: [taskOf(summary)], Origin: [summary.job_id ? "trained" : "imported"] },
});

export const useModels = () =>
  useWholeList(
    (query) => unwrap(api.GET("/api/v1/models", { params: { query } })),
    (page) => page.models,
    { topic: "models" },
  );

export function ModelsPage() {
  const { data, error } = useModels();
  const jobOf = useJobOfVersion();
  const own = useMemo(() => data?.filter((model) => !isPretrained(model)), [data]);
  const pretrained = data?.filter(isPretrained) ?? [];
  return (
    <>
      <Title text="Models" />
      <ErrorMessage error={error} />
      <div class="card">
        <RunList<Summary>
          noun="Model"
          part="models"
          rows={own}
          summarize={summarizeModel}
          empty={
            <>
              No models yet. <a href={link("train")}>Train one.</a>
            </>
          }
          columns={{
            Run: (summary) => origin(summary, jobOf(summary)?.run),
            "#Default": (summary) => `version ${summary.version}`,
            "#Versions": (summary) => summary.versions,
          }}
        />
      </div>
      {pretrained.length > 0 && (
        <Card
          title="Pretrained models"
          hint="Backbones for training on images or text. Some can also classify as they are."
        >
          <Table
            name="Backbones"
            rows={pretrained}
            columns={{
              Model: ({ model }) => <a href={link("models", model)}>{model}</a>,
              Input: ({ backbone }) => backbone!.input,
              Source: ({ backbone }) => backbone!.source,
              "#Embedding size": ({ backbone }) => number(backbone!.embedding || null),
              Imported: ({ created }) => date(created),
            }}
          />
        </Card>
      )}
      {useMayOperate() && <ImportModel />}
    </>
  );
}
