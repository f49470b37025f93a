// The second step of training: review the inferred schema, adjust it and start the job.
import { useMemo, useRef, useState } from "preact/hooks";
import { api, unwrap, type Api, type Training } from "../api/client";
import { isInBucket } from "../api/files";
import { useAction, useQuery } from "../api/hooks";
import { checkExtras, usePreparation } from "../api/preparations";
import { useStoredState } from "../api/storage";
import { messageText } from "../messages";
import {
  Bars,
  Card,
  Collapsible,
  Pager,
  Select,
  Sparkbars,
  Table,
  Title,
  ErrorMessage,
  useSlice,
  Warning,
} from "../parts/basics";
import { diagnosticOf, FormatChoice } from "../parts/format_choice";
import { BackboneSelect, PreparationProgress, TEXT_BACKBONE } from "../parts/pretrained";
import { Preview } from "../parts/preview";
import { NO_RUN_TEXT, runFields, RunFields } from "../parts/run_details";
import { FileFormatOptions, NodeSelect, TrainingOptions } from "../parts/training_options";
import { backboneKey, columnsKey, optionsKey } from "../saved_form";
import { link, number, rounded } from "../text";

/** The options that affect how the table is read and described. */
type ColumnOptions = Training;
type Column = Api["ColumnReport"];

const FEATURE_TYPES = ["number", "category", "date", "text"];
const TYPE_OVERRIDES = ["number", "category", "text"] as const;
type TypeOverride = "" | (typeof TYPE_OVERRIDES)[number];

type Histograms = Api["DataDescription"]["histograms"];

/** Shows the histogram of a numeric or date column, or else the counts of its most frequent values. */
function Distribution({ column, histograms }: { column: Column; histograms: Histograms }) {
  const counts = Object.hasOwn(histograms, column.name)
    ? histograms[column.name]
    : column.most_frequent.map(({ rows }) => rows);
  const isInformative = counts.length > 0 && !["identifier", "text"].includes(column.type);
  return isInformative ? <Sparkbars counts={counts} name={`Distribution: ${counts.join(", ")} rows`} /> : null;
}

function Label({ schema, histograms }: { schema: Api["TableSchema"]; histograms: Histograms }) {
  if (schema.labels.length > 1)
    return (
      <p>
        {schema.labels.length} targets in {number(schema.rows)} rows.
      </p>
    );
  const column = schema.columns.find((candidate) => candidate.name === schema.labels[0])!;
  if (schema.task === "regression")
    return (
      <div class="row">
        <Distribution column={column} histograms={histograms} />
        <span>
          Target values range from <b>{rounded(column.minimum)}</b> to <b>{rounded(column.maximum)}</b> in{" "}
          {number(schema.rows)} rows.
        </span>
      </div>
    );
  const mostFrequent = [...schema.classes].sort((a, b) => b.rows - a.rows).slice(0, 6);
  return (
    <>
      <p>
        {number(schema.classes.length)} classes in {number(schema.rows)} rows
        {schema.classes.length > 6 && "; the most frequent"}:
      </p>
      <Bars
        rows={mostFrequent.map((count) => ({
          name: count.value,
          share: count.rows / mostFrequent[0].rows,
          text: number(count.rows),
        }))}
      />
    </>
  );
}

/** Selects further two-valued targets for multi-label classification. */
function MoreLabels({
  schema,
  overrides,
  onChange,
}: {
  schema: Api["TableSchema"];
  overrides: ColumnOptions;
  onChange: (overrides: ColumnOptions) => void;
}) {
  const { columns, labels } = schema;
  const binary = columns.filter(({ values }) => values === 2).map(({ name }) => name);
  const shown = useSlice(
    binary.filter((name) => name !== labels[0]),
    50,
  );
  if (binary.length < 2 || !binary.includes(labels[0])) return null;
  // In a list of labels, commas, "first" and "last" are special, so such columns are given by position.
  const listEntry = (name: string) =>
    /,|^(first|last)$/.test(name) ? columns.findIndex((column) => column.name === name) + 1 : name;
  const toggle = (name: string) =>
    onChange({
      ...overrides,
      task: "classification",
      ignore: overrides.ignore?.filter((other) => other !== name),
      label: (labels.includes(name) ? labels.filter((other) => other !== name) : [...labels, name])
        .map(listEntry)
        .join(),
    });
  return (
    <Collapsible plain title="Predict several labels">
      <div class="row">
        {shown.some.map((name) => (
          <label key={name} class="tick">
            <input type="checkbox" checked={labels.includes(name)} onChange={() => toggle(name)} />
            Also predict {name}
          </label>
        ))}
      </div>
      <Pager {...shown} of="labels" />
    </Collapsible>
  );
}

function Columns({
  schema,
  histograms,
  overrides,
  onChange,
}: {
  histograms: Histograms;
  schema: Api["TableSchema"];
  overrides: ColumnOptions;
  onChange: (overrides: ColumnOptions) => void;
}) {
  const shown = useSlice(
    schema.columns.filter((column) => !schema.labels.includes(column.name)),
    50,
  );
  const { ignore = [], as: types = {} } = overrides;
  const isUsable = (column: Column) => FEATURE_TYPES.includes(column.type) && column.name !== overrides.group;
  const toggle = ({ name }: Column) =>
    onChange({
      ...overrides,
      ignore: ignore.includes(name) ? ignore.filter((other) => other !== name) : [...ignore, name],
    });
  const retype = ({ name }: Column, type: TypeOverride) => {
    const { [name]: _, ...others } = types;
    onChange({ ...overrides, as: type ? { ...others, [name]: type } : others });
  };
  const typeOf = (column: Column) => {
    const override = Object.hasOwn(types, column.name) ? String(types[column.name]) : "";
    const others = TYPE_OVERRIDES.filter((type) => override || type !== column.type);
    return (
      <Select<TypeOverride>
        bare
        name={`Type of ${column.name}`}
        value={override}
        options={[["", override ? "auto-detect" : column.type], ...others]}
        onChange={(type) => retype(column, type)}
      />
    );
  };
  return (
    <Card
      title="Features"
      hint="Untick columns that will not be available at prediction time. Identifiers are excluded."
    >
      <Table
        name="Columns"
        rows={shown.some}
        id={(column) => column.name}
        columns={{
          Column: (column) => (
            <label class="tick">
              <input
                type="checkbox"
                checked={isUsable(column) && !ignore.includes(column.name)}
                disabled={!isUsable(column)}
                onChange={() => toggle(column)}
              />
              {column.name}
            </label>
          ),
          Type: typeOf,
          Distribution: (column) => <Distribution column={column} histograms={histograms} />,
          "#Missing": (column) => number(column.missing),
          "#Distinct": (column) => number(column.values),
          Values: (column) => (
            <span class="cut">
              {column.minimum
                ? `${rounded(column.minimum)} … ${rounded(column.maximum)}`
                : column.most_frequent
                    .slice(0, 4)
                    .map(({ value }) => value)
                    .join(", ")}
            </span>
          ),
        }}
      />
      <Pager {...shown} />
      {schema.notes
        .filter((note) => note.code !== "label_inferred")
        .map((note) => (
          <p class="hint">{messageText(note)}</p>
        ))}
    </Card>
  );
}

/** Selects the group or time column. They exclude each other. */
function Validation({
  schema,
  overrides,
  onChange,
}: {
  schema: Api["TableSchema"];
  overrides: ColumnOptions;
  onChange: (overrides: ColumnOptions) => void;
}) {
  const columns = schema.columns.filter(({ name }) => !schema.labels.includes(name));
  return (
    <Card
      title="Validation"
      hint="Rows are split at random by default. A group column keeps the rows of each subject, such as a patient, together. A time column validates on the latest rows."
    >
      <div class="row fields">
        {(["group", "time"] as const).map((role) => (
          <Select
            name={role === "group" ? "Group column" : "Time column"}
            value={overrides[role] ?? ""}
            options={[["", "(none)"], ...columns.map(({ name }) => name)]}
            onChange={(name) => onChange({ ...overrides, group: "", time: "", [role]: name })}
          />
        ))}
      </div>
    </Card>
  );
}

/** `id` is a stored file, as store:NAME@VERSION, or an s3:// URL. */
export function TrainPage({ id }: { id: string }) {
  const [overrides, setOverrides] = useStoredState<ColumnOptions>(columnsKey(id), {});
  const [options, setOptions] = useStoredState<Training>(optionsKey(id), {});
  const { data, error, stale } = useQuery(
    () =>
      unwrap(
        api.POST("/api/v1/data/{data_id}:describe", {
          params: { path: { data_id: id } },
          body: overrides,
        }),
      ),
    [overrides],
  );
  // Keep showing the last valid schema after an invalid override, so that the user can undo it.
  const lastGood = useRef<{ schema?: Api["TableSchema"]; histograms: Histograms; overrides: ColumnOptions }>({
    histograms: {},
    overrides: {},
  });
  if (data?.schema && !stale) lastGood.current = { schema: data.schema, histograms: data.histograms, overrides };
  const action = useAction();
  const preparation = usePreparation();
  const [backbone, setBackbone] = useStoredState(backboneKey(id), "");
  const extras = useQuery(async () => (backbone ? checkExtras() : undefined), [backbone]);
  const [run, setRun] = useState(NO_RUN_TEXT);
  // A stable key makes a second click idempotent if the first response was lost.
  const call_id = useMemo(() => Math.random().toString(36).slice(2), [overrides, options, backbone, run]);
  if (!data)
    return (
      <>
        <Title text={error ? "Train a model" : "Reading the table…"}>
          {error && <a href={link("train")}>Choose another table</a>}
        </Title>
        <ErrorMessage error={error} />
        <FormatChoice diagnostic={diagnosticOf(error)} values={overrides} onChange={setOverrides} />
        {error && <FileFormatOptions values={overrides} onChange={setOverrides} />}
      </>
    );

  const { file, model, names, error: diagnostic } = data;
  const { schema, histograms } = lastGood.current;
  const hasClasses = schema?.task === "classification";
  const features =
    schema?.columns.filter(({ name }) => !schema.labels.includes(name) && !overrides.ignore?.includes(name)) ?? [];
  const hasText = features.some(({ type }) => type === "text");
  const textBackbone = hasText ? backbone : "";
  const backbones: [string, string][] = [
    ["", "none (use n-grams)"],
    [TEXT_BACKBONE, "MiniLM (English)"],
  ];
  const train = async () => {
    const training = {
      ...options,
      ...runFields(run),
      // The server gives another target another default name.
      model: options.model === model ? undefined : options.model,
      call_id,
      data_id: id,
      ...overrides,
    };
    if (textBackbone === TEXT_BACKBONE && !(await preparation.ensureBackbone(textBackbone))) return;
    const { job_id } = await unwrap(
      api.POST("/api/v1/jobs", { body: { ...training, backbone: textBackbone || undefined } }),
    );
    location.hash = link("jobs", job_id);
  };
  return (
    <>
      <Title text={isInBucket(id) ? id : `${file.name}, version ${file.data_id.split("@").at(-1)}`}>
        {!isInBucket(id) && <a href={link("files", file.name)}>All versions</a>}
        <a href={link("train")}>Choose another table</a>
      </Title>
      <Card
        title="Target"
        hint={
          schema &&
          !overrides.label &&
          "This column was selected automatically. Check that it is the column you want to predict."
        }
      >
        <div class="row fields">
          <Select
            name="Column to predict"
            value={names.find((name) => name === overrides.label) ?? schema?.labels[0] ?? ""}
            options={names}
            onChange={(label) =>
              setOverrides({
                ...overrides,
                task: undefined,
                ignore: overrides.ignore?.filter((other) => other !== label),
                label,
              })
            }
          />
          <Select<"classification" | "regression">
            name="Task"
            value={overrides.task ?? schema?.task ?? ""}
            options={[
              ["classification", "classification (predict a class)"],
              ["regression", "regression (predict a number)"],
            ]}
            onChange={(task) => setOverrides({ ...overrides, task })}
          />
          {hasText && <BackboneSelect input="text" standard={backbones} value={textBackbone} onChange={setBackbone} />}
          <button class="main" disabled={!data.schema || stale || action.busy} onClick={() => action.act(train)}>
            {action.busy ? "Starting…" : "Train"}
          </button>
        </div>
        {textBackbone && extras.data?.text_message && <ErrorMessage error={new Error(extras.data.text_message)} />}
        <PreparationProgress of={preparation.running} />
        <ErrorMessage error={error ?? (diagnostic ? { ...diagnostic, diagnostic } : action.error)} />
        <FormatChoice diagnostic={diagnosticOf(error) ?? diagnostic} values={overrides} onChange={setOverrides} />
        {diagnostic && Object.keys(overrides).length > 0 && (
          <button onClick={() => setOverrides(lastGood.current.overrides)}>Undo change</button>
        )}
        {!schema && !diagnostic?.code.startsWith("ambiguous_") && (
          <p class="hint">
            Features must be numeric, dates, categorical (such as towns or colours) or free text. Choose another column
            or table.
          </p>
        )}
        {schema?.warnings.map((text) => (
          <Warning text={text} />
        ))}
        {schema && <Label schema={schema} histograms={histograms} />}
        {schema && <MoreLabels schema={schema} overrides={overrides} onChange={setOverrides} />}
        <FileFormatOptions values={overrides} onChange={setOverrides} />
        <TrainingOptions
          values={options}
          outside={[hasClasses ? "regression" : "classification"]}
          onChange={setOptions}
        >
          <label>
            Model name
            <input
              placeholder={model}
              value={options.model}
              onInput={(event) => setOptions({ ...options, model: event.currentTarget.value })}
            />
          </label>
          <NodeSelect values={options} onChange={setOptions} />
        </TrainingOptions>
        <Collapsible plain title="Name, tags and note">
          <RunFields value={run} onChange={setRun} />
        </Collapsible>
      </Card>
      {schema && <Columns schema={schema} histograms={histograms} overrides={overrides} onChange={setOverrides} />}
      {schema && <Validation schema={schema} overrides={overrides} onChange={setOverrides} />}
      <Preview of={data} />
    </>
  );
}
