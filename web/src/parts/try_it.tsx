// An interactive prediction form with one field per input column.
import { useEffect, useState } from "preact/hooks";
import { api, unwrap, modelParams, sendFile, type Api } from "../api/client";
import { useAction, useMayOperate, useQuery } from "../api/hooks";
import { number, percent } from "../text";
import { Bars, Card, FileButton, Pager, Select, ErrorMessage, useSlice, Warning } from "./basics";
import { PredictAsJob, PredictFile } from "./predict_file";

type Props = { model: Api["ModelColumns"] };

export const useColumns = (version: string) =>
  useQuery(() => unwrap(api.GET("/api/v1/models/{model}/columns", modelParams(version))), [version]);
export const predictionText = (prediction: Api["Prediction"]) =>
  prediction.error ??
  prediction.label ??
  prediction.labels?.join(", ") ??
  (prediction.embedding && `embedding of ${prediction.embedding.length} values`) ??
  (prediction.values ?? [prediction.value]).map((value) => number(value, 5)).join(", ");
const nameOf = (column: string) => (/^\d+$/.test(column) ? `column ${column}` : column);

/** Returns the five most probable classes or, for a multi-label model, the predicted class of each target. */
function likeliestClasses(targets: string[], prediction: Api["Prediction"]): [string, number][] {
  const { label, labels, values, probability, probabilities } = prediction;
  if (labels) return values!.map((value, k) => [`${nameOf(targets[k])}: ${labels[k]}`, Math.max(value, 1 - value)]);
  return Object.entries(probabilities ?? (label ? { [label]: probability! } : {}))
    .sort((a, b) => b[1] - a[1])
    .slice(0, 5);
}

function Prediction({ model, prediction }: Props & { prediction: Api["Prediction"] }) {
  const likeliest = likeliestClasses(model.targets, prediction);
  if (prediction.error) return <ErrorMessage error={{ message: prediction.error }} />;
  return (
    <>
      <p class="verdict" role="status">
        {model.targets.map(nameOf).join(", ") || "Prediction"}: <b>{predictionText(prediction)}</b>
      </p>
      <Bars rows={likeliest.map(([name, share]) => ({ name, share, text: percent(share) }))} />
    </>
  );
}

/** Converts decimal commas (418,5 or 1.200,50). The ambiguous 1,200 is left for the server to reject. */
function normalizeDecimal(typed: string) {
  const text = typed.trim();
  const hasComma = /^-?(\d*|\d{1,3}(\.\d{3})+),\d*$/.test(text) && !/^-?[1-9]\d{0,2},\d{3}$/.test(text);
  return hasComma ? text.replaceAll(".", "").replace(",", ".") : text;
}

function rangeWarning({ name, range: [least, largest] }: Api["ModelColumn"], value: string) {
  return value !== "" && (+value < least || +value > largest)
    ? `${+value} is outside the training range of ${nameOf(name)} (${number(least)} to ${number(largest)}), so the prediction may be unreliable`
    : "";
}

/** These reveal a typo in a category. */
const CATEGORY_WARNINGS = ["respelled_category", "unseen_values"];

type CategoryProps = { name: string; values: string[]; value: string; onChange: (value: string) => void };

/** The server lists only the frequent `values`, so the others are typed in. */
function CategoryField({ name, values, value, onChange }: CategoryProps) {
  const [isTyped, setIsTyped] = useState(!values.includes(value));
  return (
    <div>
      <Select
        name={name}
        value={isTyped ? "" : value}
        options={[...values, ["", "Other…"]]}
        onChange={(chosen) => {
          setIsTyped(!chosen);
          onChange(chosen);
        }}
      />
      {isTyped && (
        <input
          aria-label="Other value"
          placeholder="type a value, or leave it missing"
          value={value}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
    </div>
  );
}

/** The fields start from `example`, and from typical values for the columns that it lacks. */
function Fields({ model, example = {} }: Props & { example?: Record<string, string> }) {
  const start = ({ name, type, typical }: Api["ModelColumn"]) =>
    Object.hasOwn(example, name) ? example[name] : type === "number" ? String(+(+typical).toPrecision(14)) : typical;
  const [firstRow] = useState(() => Object.fromEntries(model.columns.map((column) => [column.name, start(column)])));
  const [row, setRow] = useState(firstRow);
  const [threshold, setThreshold] = useState("");
  // A prediction counts in the model's statistics and input monitoring, so only the user's action sends one.
  const isUntouched = row === firstRow && !threshold;
  const isBlank = model.columns.every(({ name, type }) => type === "text" && !row[name]);
  const params = { query: threshold ? { threshold } : {} };
  const body = { model: `${model.model}@${model.version}`, rows: [row] };
  const { data, error } = useQuery(
    async () => (isUntouched || isBlank ? undefined : unwrap(api.POST("/api/v1/predictions", { params, body }))),
    [row, threshold, isUntouched],
  );
  const shown = useSlice(model.columns, 24);
  const field = ({ name, type, values, typical }: Api["ModelColumn"]) =>
    type === "category" && values.length > 0 ? (
      <CategoryField
        key={name}
        name={nameOf(name)}
        values={values}
        value={row[name]}
        onChange={(value) => setRow({ ...row, [name]: value })}
      />
    ) : type === "text" ? (
      <label key={name} class="wide">
        {nameOf(name)}
        <textarea
          rows={3}
          placeholder="Type a sentence"
          value={row[name]}
          onInput={(event) => setRow({ ...row, [name]: event.currentTarget.value })}
        />
      </label>
    ) : (
      <label key={name}>
        {nameOf(name)}
        <input
          defaultValue={row[name]}
          placeholder={type === "date" ? typical : "missing"}
          onInput={(event) =>
            setRow({
              ...row,
              [name]: type === "number" ? normalizeDecimal(event.currentTarget.value) : event.currentTarget.value,
            })
          }
        />
      </label>
    );
  return (
    <div>
      <div class="answer">
        {isUntouched && !isBlank && (
          <button class="main" onClick={() => setRow({ ...row })}>
            Predict
          </button>
        )}
        {!isBlank && typeof data === "object" && <Prediction model={model} prediction={data.predictions[0]} />}
        <ErrorMessage error={error} />
      </div>
      <div class="grid">{shown.some.map(field)}</div>
      {typeof data === "object" &&
        data.warnings?.map((warning) => CATEGORY_WARNINGS.includes(warning.code) && <Warning text={warning} />)}
      <Pager {...shown} of="fields" />
      {model.positive_class !== null && (
        <label>
          Threshold for {model.positive_class}
          <input
            type="number"
            min={0}
            max={1}
            step="any"
            placeholder="the model's own"
            onInput={(event) => setThreshold(event.currentTarget.value)}
          />
        </label>
      )}
      {model.columns.map((column) => (
        <Warning text={rangeWarning(column, row[column.name])} />
      ))}
    </div>
  );
}

function ImageField({ model }: Props) {
  const { act, busy, error } = useAction();
  const [result, setResult] = useState<{ url: string; prediction: Api["Prediction"] }>();
  useEffect(() => result && (() => URL.revokeObjectURL(result.url)), [result]);
  const predict = async (file: File) => {
    setResult(undefined);
    const url = `/api/v1/predictions?model=${encodeURIComponent(`${model.model}@${model.version}`)}`;
    const { predictions } = await sendFile<Api["Predictions"]>(url, file, { type: "image/*" });
    setResult({ url: URL.createObjectURL(file), prediction: predictions[0] });
  };
  return (
    <>
      <div class="row">
        <FileButton main text="Choose an image" onFile={(file) => act(() => predict(file))} />
        {busy && <progress aria-label="Predicting" />}
      </div>
      <ErrorMessage error={error} />
      {result && !result.prediction.error && <img class="preview" src={result.url} alt="Your input" />}
      {result && <Prediction model={model} prediction={result.prediction} />}
    </>
  );
}

export function TryIt({ version }: { version: string }) {
  const { data, error } = useColumns(version);
  const mayReadData = useMayOperate();
  const hasExample = mayReadData && !!data && data.backbone?.input !== "image";
  const example = useQuery(
    async () => (hasExample ? unwrap(api.GET("/api/v1/models/{model}/example", modelParams(version))) : undefined),
    [version, hasExample],
  );
  if (data?.backbone?.input === "image")
    return (
      <Card title="Try it">
        <ImageField key={data.version} model={data} />
        {mayReadData && <PredictAsJob images version={version} />}
      </Card>
    );
  return (
    <Card
      title="Try it"
      hint={
        data &&
        !example.stale &&
        `Starts from ${example.data ? "a row of the data" : "typical values"}. The prediction updates as you type.`
      }
    >
      <ErrorMessage error={error} />
      {data && !example.stale && (
        <>
          <Fields key={data.version} model={data} example={example.data?.values} />
          {data.targets.length > 0 && <PredictFile version={version} />}
        </>
      )}
    </Card>
  );
}
