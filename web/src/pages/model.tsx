// The page of a model version: its result first, and everything else in tabs.
import { useContext, useMemo } from "preact/hooks";
import { api, unwrap, modelParams, type Api } from "../api/client";
import { Session, useAction, useQuery, useMayOperate, useWholeList } from "../api/hooks";
import { jobOfModel, presetOf, useJobOfVersion } from "../api/runs";
import { optionCaption } from "../form_text";
import { Badge, Card, Code, KeyValues, Pager, Table, Tabs, Tags, Title, ErrorMessage, useSlice } from "../parts/basics";
import { Dependence } from "../parts/dependence";
import { ClassCurves, Importance } from "../parts/diagnostics";
import { Evaluate } from "../parts/evaluate";
import { ModelInputs } from "../parts/input_monitoring";
import { MisclassifiedImages } from "../parts/job_items";
import { Leaderboard } from "../parts/leaderboard";
import { Percentiles } from "../parts/progress";
import { PROMOTION_RULE, usePromotion } from "../parts/promotion";
import { Quality } from "../parts/quality";
import { RateChart } from "../parts/rate_chart";
import { membersText, ModelHeadline } from "../parts/result";
import { RunList } from "../parts/run_list";
import { TryIt, useColumns } from "../parts/try_it";
import { tabLink } from "../route";
import { bytes, dataName, date, link, rounded, words } from "../text";
import { dataCell } from "./jobs";
import { nameOf, origin, summarizeVersion } from "./models";

type Summary = Api["ModelSummary"];

const fileUrl = (version: string, format: string) =>
  `/api/v1/models/${encodeURIComponent(version)}/file?format=${format}`;

function Versions({ model }: { model: string }) {
  const versions = useWholeList(
    (query) => unwrap(api.GET("/api/v1/models/{model}/versions", { params: { path: { model }, query } })),
    (page) => page.models,
    { topic: "models", key: model },
  );
  const { promote, rollBack, field, outcome } = usePromotion(versions.data?.[0]?.backbone?.input === "image");
  const mayOperate = useMayOperate();
  const jobOf = useJobOfVersion();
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
          Run: (summary) => origin(summary, jobOf(summary)?.run),
          Data: (summary) => jobOf(summary) && dataCell(jobOf(summary)!),
          Preset: (summary) => jobOf(summary) && presetOf(jobOf(summary)!.run),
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
          <a class="button" download href={fileUrl(version, format)}>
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
    <Card title="Lineage">
      <KeyValues
        of={{
          ...(model.data && { Data: dataName(model.data) }),
          "Data checksum": digest(model.data_sha256),
          Weights: digest(model.parameters_sha256),
          [optionCaption("seed")]: model.seed,
          ...(model.backbone && { Backbone: model.backbone.source }),
          ...(model.members > 0 && {
            Members: membersText(model),
          }),
          ...(model.crosses.length > 0 && { Crosses: model.crosses.join("; ") }),
          ...(model.derived_columns.length > 0 && { "Derived columns": model.derived_columns.join("; ") }),
          ...Object.fromEntries(Object.entries(model.options).map(([name, value]) => [optionCaption(name), value])),
          File: bytes(model.file_bytes),
        }}
      />
      <p class="hint">
        {model.hyperparameters.map(({ name, value }) => `${optionCaption(name)}: ${rounded(value)}`).join(" · ")}
      </p>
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
    </Card>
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
    <Card title="Statistics">
      <Percentiles of={data.requests} what="Requests" />
      <RateChart unit="requests/s" rates={rates} />
    </Card>
  ) : null;
}

function Deletion({ name }: { name: string }) {
  const { act, error } = useAction();
  const remove = () =>
    unwrap(api.DELETE("/api/v1/models/{model}", modelParams(name))).then(() => (location.hash = link("models")));
  return (
    <div class="row">
      <button class="danger" onClick={() => confirm(`Permanently delete ${name} and all its versions?`) && act(remove)}>
        Delete all versions
      </button>
      <ErrorMessage error={error} />
    </div>
  );
}

function ModelTabs({ model }: { model: Api["ModelDetails"] }) {
  const version = nameOf(model);
  const mayOperate = useMayOperate();
  const isTrained = model.members > 0;
  const hasColumns = isTrained && (model.backbone?.input ?? "text-table") === "text-table";
  // A key resets what the user has entered when a promotion changes the page's version.
  return (
    <Tabs
      of={{
        Overview: (
          <div key={version}>
            <div class="pair">
              <Quality model={model} />
              {isTrained && !model.backbone && <Importance version={version} />}
            </div>
            {isTrained && model.labels.length > 0 && <ClassCurves version={version} model={model} />}
            <Leaderboard of={model.leaderboard} />
          </div>
        ),
        Explain: mayOperate && hasColumns && <Dependence key={version} version={version} />,
        Test: mayOperate && (isTrained || model.labels.length > 0) && (
          <div key={version}>
            <Evaluate model={model} />
            <MisclassifiedImages model={model} />
          </div>
        ),
        Predict: <TryIt key={version} version={version} />,
        Serve: (
          <div key={version}>
            <Usage version={version} />
            <ModelInputs reference={version} />
            <Requests reference={version} />
          </div>
        ),
        Versions: (
          <>
            <Versions model={model.model} />
            <Lineage key={version} model={model} />
            {mayOperate && <Deletion name={model.model} />}
          </>
        ),
      }}
    />
  );
}

function Subtitle({ model }: { model: Api["ModelDetails"] }) {
  const run = useQuery(() => jobOfModel(model), [model.job_id]).data?.run;
  return (
    <>
      <p class="row hint subtitle">
        {model.aliases.map((alias) => (
          <Badge word={alias} />
        ))}
        <span>
          {model.job_id ? "Trained" : "Imported"} on {date(model.created)}
          {model.created_by && ` by ${model.created_by}`}
          {run && <> in the run {origin(model, run)}</>}
        </span>
        {run && <Tags of={run.tags} />}
      </p>
      {run?.note && <p class="note">{run.note}</p>}
    </>
  );
}

/** A model without a champion serves nothing under its name, but its page still shows the newest version. */
const newestVersion = (name: string) =>
  unwrap(api.GET("/api/v1/models/{model}/versions", modelParams(name))).then(({ models }) =>
    unwrap(api.GET("/api/v1/models/{model}", modelParams(nameOf(models[0])))),
  );

/** `id` is NAME or NAME@VERSION. */
export function ModelPage({ id }: { id: string }) {
  const name = id.split("@")[0];
  const load = () =>
    unwrap(api.GET("/api/v1/models/{model}", modelParams(id))).catch((error) =>
      error.diagnostic?.code === "no_champion" ? newestVersion(name) : Promise.reject(error),
    );
  const { data, error } = useQuery(load, [], { topic: "models", key: name });
  if (!data)
    return (
      <>
        <Title text={id} />
        <ErrorMessage error={error} />
      </>
    );
  return (
    <>
      <Title text={`${name}, version ${data.version}`}>
        <a class="button main" href={tabLink("Predict")}>
          Try a prediction
        </a>
        <a class="button" href={tabLink("Serve")}>
          Serve it
        </a>
        <a class="button" download href={fileUrl(nameOf(data), "safetensors")}>
          Download
        </a>
      </Title>
      <Subtitle key={nameOf(data)} model={data} />
      {id === name && !data.aliases.includes("champion") && (
        <p class="notice">This model has no champion. Until you promote a version, requests must name one.</p>
      )}
      <ModelHeadline model={data} />
      <ModelTabs model={data} />
    </>
  );
}
