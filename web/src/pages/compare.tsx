// Compares the metrics, parameters and learning curves of several runs.
import type { ComponentChildren as Children } from "preact";
import { useState } from "preact/hooks";
import { useQuery } from "../api/hooks";
import { hasFits, isRecorded, presetOf, runOfJob, runOfModel, type Run } from "../api/runs";
import { hyperparametersOf, settingsOf } from "../api/specification";
import { byEpoch, curveMetric, leadingCurve, scoreByRound } from "../curves";
import { optionCaption } from "../form_text";
import { higherIsBetter, metricName, metricValue } from "../metrics";
import { Card, ErrorMessage, Pager, Title, useSlice, Warning } from "../parts/basics";
import { Chart, type Point } from "../parts/chart";
import { membersText } from "../parts/result";
import { dataName, duration, link, number, rounded } from "../text";

type Part = "jobs" | "models";
type Props = { part: Part; runs: Run[] };

const keysOf = (records: object[]) => [...new Set(records.flatMap(Object.keys))];

const titleOf = (part: Part, { name, job }: Run) => (part === "jobs" ? job!.run.name : name);

const UNKNOWN = "not recorded";

/** A group of parameters. `absent` stands in for one that a run lacks; without it, such a parameter is left out. */
interface Group {
  /** Returns undefined if the run has not recorded the group. */
  of: (run: Run) => Record<string, string | number | null | undefined> | undefined;
  absent?: string;
}

const captioned = (entries: (readonly [string, unknown])[]) =>
  Object.fromEntries(entries.map(([name, value]) => [optionCaption(name), rounded(`${value}`)]));

const GROUPS: Group[] = [
  {
    absent: UNKNOWN,
    of: ({ job, model, columns }) => ({
      Data: dataName(model?.data || job?.run.data || ""),
      "Training rows": number((model ?? job!).training_rows || null).replace("–", ""),
      Target: columns?.targets.join(", "),
    }),
  },
  {
    absent: "none",
    of: ({ job, plan, model }) => ({
      Tags: job?.run.tags.join(", "),
      Backbone: model?.backbone?.source,
      "Validation split": (model ?? plan)?.split || "random",
    }),
  },
  {
    absent: "not used",
    of: ({ columns }) =>
      columns && Object.fromEntries(columns.columns.map(({ name, type }) => [`Feature “${name}”`, type])),
  },
  {
    absent: "default",
    of: (run) => {
      const origin = run.model ?? run.job!.run;
      const { label, task, preset, seed, ...others } = origin.options;
      return isRecorded(origin) ? { Preset: presetOf(origin), ...captioned(Object.entries(others)) } : undefined;
    },
  },
  { absent: UNKNOWN, of: ({ model, plan }) => ({ [optionCaption("seed")]: (model ?? settingsOf(plan)).seed }) },
  {
    // What training has chosen. A hyperparameter is known only if all members of a model share it.
    of: ({ plan, model }) => ({
      Members: model && membersText(model),
      ...captioned(
        model?.hyperparameters.map(({ name, value }) => [name, value]) ?? hyperparametersOf(settingsOf(plan)),
      ),
    }),
  },
];

function parameterRows(runs: Run[]) {
  const rows = new Map<string, string[]>();
  for (const { of, absent } of GROUPS) {
    const all = runs.map(of);
    for (const name of keysOf(all.map((values) => values ?? {}))) {
      const cells = all.map((values) => (values ? `${values[name] ?? ""}` || absent : UNKNOWN));
      if (!rows.has(name) && cells.every((cell) => cell !== undefined)) rows.set(name, cells);
    }
  }
  return [...rows].map(([name, cells]) => ({ name, cells }));
}

/** A table with one column per run. */
function SideBySide({ part, runs, noun, rows }: Props & { noun: string; rows: { name: string; cells: Children[] }[] }) {
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={`${noun}s by run`}>
      <table class="comparison" style={{ "--runs": runs.length }}>
        <thead>
          <tr>
            <th>{noun}</th>
            {runs.map((run) => (
              <th>
                <a href={link(part, run.name)}>{titleOf(part, run)}</a>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ name, cells }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              {cells.map((cell) => (
                <td>{cell ?? "–"}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Metrics({ part, runs }: Props) {
  const all = runs.map(({ model, job }): Record<string, number> =>
    job?.prediction?.accuracy != null ? { accuracy: job.prediction.accuracy } : (model ?? job!).metrics,
  );
  const rowOf = (metric: string) => {
    const best = (higherIsBetter(metric) ? Math.max : Math.min)(...all.flatMap((values) => values[metric] ?? []));
    const cell = (value?: number) =>
      value === best && metric !== "threshold" ? <b>{metricValue(metric, value)}</b> : metricValue(metric, value);
    return { name: metricName(metric), cells: all.map((values) => cell(values[metric])) };
  };
  const rows = [
    // Scores of single classes are named "METRIC of CLASS".
    ...keysOf(all)
      .filter((metric) => !metric.includes(" of ") && !metric.startsWith("unrepeated_") && metric !== "error")
      .map(rowOf),
    {
      name: "duration",
      cells: runs.map(({ job }) => (job ? (job.ended ? duration(job.seconds) : job.state) : UNKNOWN)),
    },
  ];
  const validationSets = new Set(runs.flatMap(({ model }) => model?.validation_rows ?? []));
  const rowCounts = new Set(runs.flatMap(({ model, job }) => (model ?? job!).training_rows || []));
  // Without a registered model, the validation rows are unknown, but they follow from the training rows.
  const areUnequal = validationSets.size > 1 || (rowCounts.size > 1 && runs.some(({ model }) => !model));
  return (
    <Card title="Metrics" hint="The best value of each metric is bold.">
      {areUnequal && (
        <Warning text="These runs were validated on different rows, so their metrics may not be comparable" />
      )}
      <SideBySide part={part} runs={runs} noun="Metric" rows={rows} />
    </Card>
  );
}

function ParameterTable({ part, runs, onlyDifferences }: Props & { onlyDifferences: boolean }) {
  const rows = parameterRows(runs);
  const shown = useSlice(
    rows.filter(({ cells }) => !onlyDifferences || new Set(cells.filter((cell) => cell !== UNKNOWN)).size > 1),
    50,
  );
  const digests = new Set(runs.map(({ model, job }) => (model ?? job!).job_digest ?? model!.parameters_sha256));
  if (shown.some.length === 0)
    return (
      <p class="hint">
        {digests.size === 1
          ? "The runs have the same data and parameters."
          : "The recorded parameters are the same, but the data or an unrecorded setting differs."}
      </p>
    );
  return (
    <>
      <SideBySide part={part} runs={runs} noun="Parameter" rows={shown.some} />
      <Pager {...shown} />
    </>
  );
}

function Parameters(props: Props) {
  const [onlyDifferences, setOnlyDifferences] = useState(true);
  return (
    <Card title="Parameters">
      <label class="tick">
        <input type="checkbox" checked={onlyDifferences} onChange={() => setOnlyDifferences(!onlyDifferences)} />
        Only differences
      </label>
      <ParameterTable key={`${onlyDifferences}`} {...props} onlyDifferences={onlyDifferences} />
    </Card>
  );
}

/** Returns the curves of a run, keyed by "METRIC by STEP". Curves with equal keys share a chart. */
function curvesOf({ job, plan }: Run): Record<string, Point[]> {
  if (!job || job.prediction) return {};
  if (!hasFits(job)) return { [`${curveMetric(job)} by round`]: scoreByRound(job) };
  const curve = leadingCurve(job);
  return {
    "training_loss by epoch": byEpoch(curve, "training_loss"),
    ...(plan && { [`${curveMetric(job)} by epoch`]: byEpoch(curve, "score") }),
  };
}

function Curves({ part, runs }: Props) {
  const all = runs.map(curvesOf);
  const charts = keysOf(all).map((key) => {
    const [metric, step] = key.split(" by ");
    // Every chart lists every run, so that a run keeps its colour.
    const series = runs.map((run, n) => ({ name: titleOf(part, run), points: all[n][key] ?? [] }));
    return (
      <Chart
        key={key}
        kind="steps"
        x={step}
        y={metricName(metric)}
        series={series}
        format={(value) => metricValue(metric, value)}
      />
    );
  });
  return charts.length === 0 ? null : (
    <Card
      title="Learning curves"
      hint="For a cross-validated run, the line is its leading candidate, averaged over the folds."
    >
      <div class="pair">{charts}</div>
    </Card>
  );
}

/** `ids` are job IDs or model versions, depending on `part`. */
export function ComparePage({ part, ids }: { part: Part; ids: string[] }) {
  // Epochs cause no change events, so jobs are polled. Only unfinished jobs cause requests.
  const { data: runs, error } = useQuery<Run[]>(
    (before) => Promise.all(ids.map((id, n) => (part === "jobs" ? runOfJob(id, before?.[n]) : runOfModel(id)))),
    ids,
    { always: part === "jobs", pause: 2000 },
  );
  return (
    <>
      <Title text={`Compare ${number(ids.length)} ${part}`} />
      <ErrorMessage error={error} />
      {runs && (
        <>
          <Parameters part={part} runs={runs} />
          <Metrics part={part} runs={runs} />
          <Curves part={part} runs={runs} />
        </>
      )}
    </>
  );
}
