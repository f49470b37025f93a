// A form with a field a column, which predicts while somebody types.
import { useState } from "preact/hooks";
import { api, got, ofModel, sendFile, type Api } from "../api/client";
import { useAction, useAsk } from "../api/hooks";
import { number, percent } from "../text";
import { Bars, Card, FileButton, Pager, Select, Trouble, useSlice, Warning } from "./basics";

type Props = { model: Api["ModelColumns"] };

export const useColumns = (version: string) =>
  useAsk(() => got(api.GET("/api/v1/models/{model}/columns", ofModel(version))), [version]);
export const answerOf = (said: Api["Prediction"]) =>
  said.error ?? said.label ?? (said.values ?? [said.value]).map((value) => number(value, 5)).join(", ");
const nameOf = (column: string) => (/^\d+$/.test(column) ? `column ${column}` : column);

function Answer({ model, said }: Props & { said: Api["Prediction"] }) {
  const likeliest = Object.entries(said.probabilities ?? (said.label ? { [said.label]: said.probability! } : {}))
    .sort((a, b) => b[1] - a[1])
    .slice(0, 4);
  return (
    <>
      <p class="verdict" role="status">
        {model.targets.map(nameOf).join(", ")}: <b>{answerOf(said)}</b>
      </p>
      <Bars rows={likeliest.map(([name, share]) => ({ name, share, text: percent(share) }))} />
    </>
  );
}

function csvOf({ targets, labels }: Api["ModelColumns"], all: Api["Prediction"][]) {
  // A spreadsheet would run a text that begins as a formula does.
  const field = (value: unknown) =>
    typeof value === "string" && isNaN(+value)
      ? `"${value.replace(/^[=+\-@]/, "'$&").replaceAll('"', '""')}"`
      : (value ?? "NA");
  const rows = all.map((one) => (labels.length ? [one.label, one.probability] : (one.values ?? [one.value])));
  return (
    "\ufeff" +
    [labels.length ? [targets[0], "probability"] : targets, ...rows]
      .map((row) => `${row.map(field).join(",")}\r\n`)
      .join("")
  );
}

function WholeFile({ model }: Props) {
  const { act, error } = useAction();
  const [notes, setNotes] = useState<string[]>();
  const predict = async (file: File) => {
    const answer = await sendFile<Api["Predictions"]>(
      `/api/v1/predictions?model=${encodeURIComponent(`${model.model}@${model.version}`)}`,
      file,
    );
    setNotes(answer.notes);
    const href = URL.createObjectURL(new Blob([csvOf(model, answer.predictions)], { type: "text/csv" }));
    Object.assign(document.createElement("a"), {
      href,
      download: `${file.name.replace(/\.\w+$/, "")}-predictions.csv`,
    }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return (
    <>
      <div class="row">
        <FileButton text="Predict a whole file…" onFile={(file) => act(() => predict(file))} />
        <span class="hint">You get a CSV with an answer for each row.</span>
      </div>
      <Trouble error={error} />
      {notes?.map((note) => (
        <Warning text={note} />
      ))}
    </>
  );
}

function Fields({ model }: Props) {
  const start = ({ type, typical }: Api["ModelColumn"]) =>
    type === "number" ? String(+(+typical).toPrecision(14)) : typical;
  const [row, setRow] = useState(() => Object.fromEntries(model.columns.map((column) => [column.name, start(column)])));
  const { data, error } = useAsk(
    () => got(api.POST("/api/v1/predictions", { body: { model: `${model.model}@${model.version}`, rows: [row] } })),
    [row],
  );
  const shown = useSlice(model.columns, 24);
  // The browser knows which decimal sign its user types.
  const field = ({ name, type, values, typical }: Api["ModelColumn"]) =>
    type === "category" ? (
      <Select
        key={name}
        name={nameOf(name)}
        value={row[name]}
        options={[...values, ["", "(other, or unknown)"]]}
        onChange={(value) => setRow({ ...row, [name]: value })}
      />
    ) : (
      <label key={name}>
        {nameOf(name)}
        <input
          {...(type === "number" && { type: "number", step: "any" })}
          defaultValue={row[name]}
          placeholder={type === "date" ? typical : "unknown"}
          onInput={(event) => setRow({ ...row, [name]: event.currentTarget.value })}
        />
      </label>
    );
  return (
    <div>
      <div class="answer">
        {data && <Answer model={model} said={data.predictions[0]} />}
        <Trouble error={error} />
      </div>
      <div class="grid">{shown.some.map(field)}</div>
      <Pager {...shown} />
    </div>
  );
}

export function TryIt({ version }: { version: string }) {
  const { data, error } = useColumns(version);
  return (
    <Card title="Try it" hint="Change a value, and the answer follows.">
      <Trouble error={error} />
      {data && (
        <>
          <Fields key={data.version} model={data} />
          <WholeFile model={data} />
        </>
      )}
    </Card>
  );
}
