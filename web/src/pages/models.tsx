// The model list page and the model details page.
import { useContext, useMemo } from "preact/hooks";
import { api, unwrap, modelParams, type Api } from "../api/client";
import { Session, useAction, useQuery, useMayOperate, useWholeList } from "../api/hooks";
import { Card, Code, KeyValues, Collapsible, Pager, Table, Title, ErrorMessage, useSlice } from "../parts/basics";
import { Diagnostics } from "../parts/diagnostics";
import { ModelInputs } from "../parts/input_monitoring";
import { Evaluate } from "../parts/evaluate";
import { MisclassifiedImages } from "../parts/job_items";
import { Leaderboard } from "../parts/leaderboard";
import { ImportModel } from "../parts/pretrained";
import { Percentiles } from "../parts/progress";
import { PROMOTION_RULE, usePromotion } from "../parts/promotion";
import { Quality } from "../parts/quality";
import { RateChart } from "../parts/rate_chart";
import { RunList, type RunSummary } from "../parts/run_list";
import { TryIt, useColumns } from "../parts/try_it";
import { bytes, date, link, words } from "../text";

type Summary = Api["ModelSummary"];
const nameOf = ({ model, version }: { model: string; version: number }) => `${model}@${version}`;
const origin = ({ job_id }: { job_id: string }) => (job_id ? <a href={link("jobs", job_id)}>{job_id}</a> : "imported");

const taskOf = ({ metrics }: Summary) =>
  "accuracy" in metrics || "subset_accuracy" in metrics ? "classification" : "rmse" in metrics ? "regression" : "other";
const summarizeVersion = (summary: Summary): RunSummary => ({
  id: nameOf(summary),
  name: nameOf(summary),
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
  badges: [],
  facets: { Task: taskOf(summary), Origin: summary.job_id ? "trained" : "imported" },
});

export function ModelsPage() {
  const { data, error } = useWholeList(
    (query) => unwrap(api.GET("/api/v1/models", { params: { query } })),
    (page) => page.models,
    { topic: "models" },
  );
  return (
    <>
      <Title text="Models" />
      <ErrorMessage error={error} />
      <div class="card">
        <RunList<Summary>
          noun="Model"
          part="models"
          rows={data}
          summarize={summarizeModel}
          empty={
            <>
              No models yet. <a href={link("train")}>Train one.</a>
            </>
          }
          columns={{
            "From job": origin,
            "#Default": (summary) => `version ${summary.version}`,
            "#Versions": (summary) => summary.versions,
          }}
        />
      </div>
      {useMayOperate() && <ImportModel />}
    </>
  );
}

function Versions({ model }: { model: string }) {
  const versions = useWholeList(
    (query) => unwrap(api.GET("/api/v1/models/{model}/versions", { params: { path: { model }, query } })),
    (page) => page.models,
    { topic: "models", key: model },
  );
  const { promote, rollBack, field, outcome } = usePromotion(versions.data?.[0]?.backbone?.input === "image");
  const mayOperate = useMayOperate();
  const actionOf = (summary: Summary) =>
    !summary.aliases.includes("champion") ? (
      <button onClick={() => promote(nameOf(summary))}>Promote</button>
    ) : (
      summary.previous_champion && <button onClick={() => rollBack(model, summary.version)}>Roll back</button>
    );
  return (
    <Card title="Versions" hint={`The champion serves requests that do not specify a version. ${PROMOTION_RULE}`}>
      <RunList<Summary>
        noun="Version"
        part="models"
        rows={versions.data}
        summarize={summarizeVersion}
        columns={{
          "From job": origin,
          "#Action": mayOperate && actionOf,
        }}
      />
      {mayOperate && <div class="row fields">{field}</div>}
      {outcome}
    </Card>
  );
}

function Usage({ version }: { version: string }) {
  const { data } = useColumns(version);
  const { has_users } = useContext(Session);
  const row = Object.fromEntries(
    data?.columns.map(({ name, type, typical }) => [
      name,
      type === "number" ? +typical : type === "text" ? "An example sentence." : typical,
    ]) ?? [],
  );
  const body = JSON.stringify({ model: version, rows: [row] });
  const hasText = data?.columns.some(({ type }) => type === "text");
  const takesImage = data?.backbone?.input === "image";
  const hasOnnx = data?.backbone ? takesImage && data.labels.length > 0 : !hasText;
  const formats = ["safetensors", ...(hasOnnx ? ["onnx"] : [])];
  const url = `${location.origin}/api/v1/predictions${takesImage ? `?model=${encodeURIComponent(version)}` : ""}`;
  const curlBody = takesImage
    ? "-H 'Content-Type: image/jpeg' --data-binary @photo.jpg"
    : `-H 'Content-Type: application/json' -d '${body.replaceAll("'", "'\\''")}'`;
  const python = [
    `import json, ${has_users ? "os, " : ""}urllib.request`,
    takesImage ? 'body = open("photo.jpg", "rb").read()' : `body = json.dumps(${body}).encode()`,
    `headers = {"Content-Type": "${takesImage ? "image/jpeg" : "application/json"}"${has_users ? ', "Authorization": "Bearer " + os.environ["TOKEN"]' : ""}}`,
    `request = urllib.request.Request("${url}", body, headers)`,
    `print(json.load(urllib.request.urlopen(request))["predictions"])`,
  ];
  return (
    <Card title="Usage">
      <div class="row">
        Download as{" "}
        {formats.map((format) => (
          <a class="button" download href={`/api/v1/models/${encodeURIComponent(version)}/file?format=${format}`}>
            {format}
          </a>
        ))}
      </div>
      {has_users && (
        <p class="hint">
          TOKEN is one of your <a href={link("users")}>API tokens</a>.
        </p>
      )}
      {data && (
        <>
          <h3>curl</h3>
          <Code text={`curl "${url}"${has_users ? ' -H "Authorization: Bearer $TOKEN"' : ""} \\\n  ${curlBody}`} />
          <h3>Python</h3>
          <Code text={python.join("\n")} />
          <h3>A server of its own, which follows promotions</h3>
          <Code text={`gradmill serve '${data.model.replaceAll("'", "'\\''")}@champion'`} />
        </>
      )}
    </Card>
  );
}

function Lineage({ model }: { model: Api["ModelDetails"] }) {
  const inputs = useSlice(model.inputs, 20);
  const digest = (hex: string | null) => <code title={hex ?? ""}>{hex?.slice(0, 12) ?? "–"}</code>;
  return (
    <>
      <KeyValues
        of={{
          "From job": origin(model),
          Data: digest(model.data_sha256),
          Weights: digest(model.parameters_sha256),
          Seed: model.seed,
          ...(model.backbone && { Backbone: model.backbone.source }),
          ...(model.members > 0 && {
            Members: model.member_groups
              .map(({ count, learner, topology }) => `${count} × ${learner} ${topology}`)
              .join(", "),
          }),
          ...(model.crosses.length > 0 && { Crosses: model.crosses.join("; ") }),
          File: bytes(model.file_bytes),
        }}
      />
      <p class="hint">{model.hyperparameters.map(({ name, value }) => `${name} ${value}`).join(" · ")}</p>
      <Table
        name="Input files"
        rows={inputs.some}
        columns={{
          "Input file": ({ name, version }) => (
            <a href={link("files", name)}>
              {name}@{version}
            </a>
          ),
        }}
      />
      <Pager {...inputs} of="files" />
      <Table
        name="History"
        rows={model.history.slice(-20).reverse()}
        columns={{
          Time: (move) => date(move.time),
          Change: (move) => words(move.change),
          Alias: (move) => move.alias,
          "#From": (move) => move.from,
          "#To": (move) => move.to,
        }}
      />
    </>
  );
}

function Requests({ reference }: { reference: string }) {
  const { data } = useQuery(
    () => unwrap(api.GET("/api/v1/models/{reference}/statistics", { params: { path: { reference } } })),
    [reference],
    { always: true, pause: 2000 },
  );
  const rates = useMemo(() => ({ [reference]: data?.requests.queries_per_second ?? 0 }), [data]);
  return data ? (
    <>
      <Percentiles of={data.requests} what="Requests" />
      <RateChart unit="requests/s" rates={rates} />
    </>
  ) : null;
}

/** `id` is NAME or NAME@VERSION. */
export function ModelPage({ id }: { id: string }) {
  const name = id.split("@")[0];
  const { data, error } = useQuery(() => unwrap(api.GET("/api/v1/models/{model}", modelParams(id))), [], {
    topic: "models",
    key: name,
  });
  const mayOperate = useMayOperate();
  const action = useAction();
  if (!data)
    return (
      <>
        <Title text={id} />
        <ErrorMessage error={error} />
      </>
    );
  const remove = () =>
    unwrap(api.DELETE("/api/v1/models/{model}", modelParams(name))).then(() => (location.hash = link("models")));
  return (
    <>
      <Title text={`${name}, version ${data.version}`}>
        {mayOperate && (
          <button onClick={() => confirm(`Permanently delete ${name} and all its versions?`) && action.act(remove)}>
            Delete all versions
          </button>
        )}
      </Title>
      {data.created_by && <p class="hint">Created by {data.created_by}</p>}
      <ErrorMessage error={action.error} />
      <div class="pair" key={data.file_sha256}>
        <Quality model={data} />
        <TryIt version={nameOf(data)} />
      </div>
      <Leaderboard of={data.leaderboard} />
      <Diagnostics key={nameOf(data)} model={data} />
      {mayOperate && <MisclassifiedImages key={data.version} model={data} />}
      <ModelInputs key={`inputs ${nameOf(data)}`} reference={nameOf(data)} />
      {mayOperate && <Evaluate key={`evaluate ${data.version}`} model={data} />}
      <Versions model={name} />
      <Usage key={nameOf(data)} version={nameOf(data)} />
      <Collapsible title="Lineage">
        <Lineage key={nameOf(data)} model={data} />
      </Collapsible>
      <Collapsible title="Statistics">
        <Requests reference={nameOf(data)} />
      </Collapsible>
    </>
  );
}
