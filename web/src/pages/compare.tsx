// Compares the metrics, parameters and learning curves of several runs.
import type { ComponentChildren as Children } from "preact";
import { useState } from "preact/hooks";
import { useQuery } from "../api/hooks";
import { hasFits, runOfJob, runOfModel, type Run } from "../api/runs";
import { hyperparametersOf, settingsOf } from "../api/specification";
import { byEpoch, curveMetric, leadingCurve, scoreByRound } from "../curves";
import { higherIsBetter, metricName, metricValue } from "../metrics";
import { Card, ErrorMessage, Pager, Title, useSlice, Warning } from "../parts/basics";
import { Chart, type Point } from "../parts/chart";
import { duration, link, number } from "../text";

type Part = "jobs" | "models";
type Props = { part: Part; runs: Run[] };

const keysOf = (records: object[]) => [...new Set(records.flatMap(Object.keys))];

/** Returns the hyperparameters of the model or, if there is none, of the job's first candidate. */
function parametersOf({ job, plan, model, columns }: Run): Record<string, string> {
  const settings = settingsOf(plan);
  const rule = model
    ? model.hyperparameters.map(({ name, value }) => [name, value] as const)
    : hyperparametersOf(settings);
  const all = {
    "job type": job?.kind,
    data: model?.inputs
      .slice(0, 2)
      .map(({ name, version }) => `${name}@${version}`)
      .join(", "),
    target: columns?.targets.join(", "),
    backbone: model?.backbone?.source,
    "validation split": (model ?? plan)?.split,
    "selection metric": metricName((model ?? plan)?.metric ?? ""),
    members: model?.members,
    topology: model?.member_groups.map((group) => group.topology).join(", ") ?? settings.units?.join("-"),
    ...(model ? model.member_groups[0]?.properties : { activation: settings.activation }),
    seed: (model ?? settings).seed,
    ...Object.fromEntries(rule.map(([name, value]) => [name.replace(/_/g, " "), value])),
    ...Object.fromEntries(columns?.columns.map(({ name, type }) => [`feature ${name}`, type]) ?? []),
  };
  return Object.fromEntries(
    Object.entries(all).flatMap(([name, value]) => (value == null || value === "" ? [] : [[name, `${value}`]])),
  );
}

/** A table with one column per run. */
function SideBySide({ part, runs, noun, rows }: Props & { noun: string; rows: { name: string; cells: Children[] }[] }) {
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={`${noun}s by run`}>
      <table class="comparison">
        <thead>
          <tr>
            <th>{noun}</th>
            {runs.map(({ name }) => (
              <th>
                <a href={link(part, name)}>{name}</a>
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
      .filter((metric) => !metric.includes(" of "))
      .map(rowOf),
    { name: "duration", cells: runs.map(({ job }) => duration(job?.seconds)) },
    { name: "state", cells: runs.map(({ job }) => job?.state) },
  ];
  const validationSets = new Set(runs.flatMap(({ model }) => model?.validation_rows ?? []));
  return (
    <Card title="Metrics" hint="The best value of each metric is bold.">
      {validationSets.size > 1 && (
        <Warning text="These runs were validated on different rows, so their metrics may not be comparable" />
      )}
      <SideBySide part={part} runs={runs} noun="Metric" rows={rows} />
    </Card>
  );
}

function ParameterTable({ part, runs, onlyDifferences }: Props & { onlyDifferences: boolean }) {
  const all = runs.map(parametersOf);
  const rows = keysOf(all).map((name) => ({ name, cells: all.map((values) => values[name]) }));
  const shown = useSlice(
    rows.filter(({ cells }) => !onlyDifferences || new Set(cells).size > 1),
    50,
  );
  if (shown.some.length === 0) return <p class="hint">The runs have the same parameters.</p>;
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

function Curves({ runs }: { runs: Run[] }) {
  const all = runs.map(curvesOf);
  const charts = keysOf(all).map((key) => {
    const [metric, step] = key.split(" by ");
    // Every chart lists every run, so that a run keeps its colour.
    const series = runs.map(({ name }, n) => ({ name, points: all[n][key] ?? [] }));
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
          <Metrics part={part} runs={runs} />
          <Parameters part={part} runs={runs} />
          <Curves runs={runs} />
        </>
      )}
    </>
  );
}
