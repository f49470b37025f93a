// The home page: recent runs, the best models and the cluster's load, or a first step for a new user.
import { api, unwrap, type Api } from "../api/client";
import { useMayOperate, useQuery } from "../api/hooks";
import { useNodes } from "../api/nodes";
import { metricText } from "../metrics";
import { Bars, Card, ErrorMessage, Table, Title, Warning } from "../parts/basics";
import { DropZone } from "../parts/drop_zone";
import { RunName, Score } from "../parts/run_list";
import { counted, date, link } from "../text";
import { dataCell, summarizeJob, timeCell } from "./jobs";
import { isPretrained, useModels } from "./models";

const SHOWN = 6;

function RecentRuns({ jobs }: { jobs: Api["JobSummary"][] }) {
  return (
    <Card title="Recent runs">
      <Table
        name="Runs"
        rows={jobs}
        id={(job) => job.job_id}
        empty="No jobs yet."
        columns={{
          Run: (job) => <RunName of={summarizeJob(job)} />,
          "#Score": (job) => <Score of={summarizeJob(job).metric} />,
          Data: dataCell,
          Time: timeCell,
        }}
      />
      <a href={link("jobs")}>All jobs</a>
    </Card>
  );
}

function BestModels({ models }: { models: Api["ModelSummary"][] }) {
  const champions = models
    .filter(({ aliases }) => aliases.includes("champion"))
    .sort((a, b) => Date.parse(b.created!) - Date.parse(a.created!));
  return (
    <Card title="Best models" hint="The champion of each model, which serves its predictions. The newest come first.">
      <Table
        name="Champions"
        rows={champions.slice(0, SHOWN)}
        empty="No model has a champion yet."
        columns={{
          Model: ({ model, version, versions, created }) => (
            <div class="run">
              <a href={link("models", model)}>{model}</a>
              <small>
                version {version}
                {versions > 1 && ` of ${versions}`}, {date(created)}
              </small>
            </div>
          ),
          "#Score": ({ metric, metrics }) => {
            const other = ["accuracy", "r2"].find(
              (name) => name in metrics && !(name in metric) && !("error" in metric),
            );
            return (
              <>
                {metricText(metric)}
                {other && <small>{metricText({ [other]: metrics[other] })}</small>}
              </>
            );
          },
        }}
      />
      <a href={link("models")}>All models</a>
    </Card>
  );
}

function ClusterLoad() {
  const { data: nodes } = useNodes({ always: true });
  const alive = nodes?.filter(({ state }) => state === "alive") ?? [];
  const sum = (field: "running" | "slots") => alive.reduce((total, node) => total + node[field], 0);
  return (
    <Card
      title="Cluster load"
      hint={nodes && `${sum("running")} of ${counted(sum("slots"), "slot")} busy on ${counted(alive.length, "node")}.`}
    >
      {nodes && alive.length === 0 && <Warning text="No node is running, so jobs will wait" />}
      <Bars
        rows={alive.slice(0, 2 * SHOWN).map(({ name, node, running, slots }) => ({
          name: name || node,
          share: Math.min(1, running / slots),
          text: `${running} of ${slots}`,
        }))}
      />
      <a href={link("nodes")}>All nodes</a>
    </Card>
  );
}

export function HomePage() {
  const mayOperate = useMayOperate();
  const recent = useQuery(() => unwrap(api.GET("/api/v1/jobs", { params: { query: { limit: SHOWN } } })), [], {
    topic: "jobs",
    pause: 1000,
  });
  const all = useModels();
  const [jobs, models] = [recent.data?.jobs, all.data?.filter((model) => !isPretrained(model))];
  if (!jobs || !models) return <ErrorMessage error={recent.error ?? all.error} />;
  if (mayOperate && jobs.length === 0 && models.length === 0)
    return (
      <>
        <Title text="Train your first model" />
        <p class="hint">
          gradmill compares neural networks and boosted trees on your data, and keeps the best combination. To see how
          it works, use the sample: it learns the species of 344 penguins in a few seconds.
        </p>
        <DropZone />
        <ClusterLoad />
      </>
    );
  return (
    <>
      <Title text="Home">
        {mayOperate && (
          <a class="button main" href={link("train")}>
            Train a model
          </a>
        )}
      </Title>
      {mayOperate && <DropZone compact />}
      <RecentRuns jobs={jobs} />
      <div class="pair">
        <BestModels models={models} />
        <ClusterLoad />
      </div>
    </>
  );
}
