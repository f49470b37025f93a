// Shows an evaluation, on a model's page and in the HTML report.
import { useState } from "preact/hooks";
import type { Api } from "../api/client";
import {
  CLASSIFICATION_METRICS,
  REGRESSION_METRICS,
  higherIsBetter,
  isPercentage,
  metricName,
  metricValue,
} from "../metrics";
import { counted, fixed, number, percent } from "../text";
import { Card, KeyValues, Pager, Select, Table, Warning, useSlice } from "./basics";
import { ConfusionMatrix, CurvePlots, ResidualPlot } from "./plots";

type Props = { of: Api["Evaluation"] };
type Model = Api["ModelEvaluation"];

const shownMetrics = ({ task, labels, models }: Api["Evaluation"]) =>
  task === "multi_label"
    ? ["subset_accuracy", "hamming_loss", "log_loss"]
    : [...CLASSIFICATION_METRICS, ...REGRESSION_METRICS].filter(
        (name) => name in models[0].metrics && (name !== "f1" || labels.length === 2),
      );

function Estimate({ metric, of, signed }: { metric: string; of?: Api["Estimate"]; signed?: boolean }) {
  if (!of) return <>–</>;
  const change = (value: number) =>
    isPercentage(metric) ? `${number(100 * value, Math.abs(value) < 0.1 ? 2 : 3)}%` : number(value, 3);
  const text = (value: number) => (signed ? (value > 0 ? "+" : "") + change(value) : metricValue(metric, value));
  const { value, lower, upper } = of;
  if (lower == null || upper == null) return <>{text(value)}</>;
  const isHigher = lower > 0;
  return (
    <>
      {signed && (isHigher || upper < 0) && <b>{isHigher === higherIsBetter(metric) ? "better" : "worse"} </b>}
      {text(value)}{" "}
      <span class="hint">
        ({text(lower)} to {text(upper)})
      </span>
    </>
  );
}

/** Returns table columns with each model's estimate, and its difference from the first model. */
function estimateColumns(models: Model[]) {
  type Row = { metric: string; models: Model[] };
  const columns: Record<string, (row: Row) => preact.JSX.Element> = {};
  models.forEach(({ model }, n) => {
    columns[`#${model}`] = (row) => <Estimate metric={row.metric} of={row.models[n].metrics[row.metric]} />;
    if (n > 0)
      columns[models.length > 2 ? `#Difference of ${model}` : "#Difference"] = (row) => (
        <Estimate signed metric={row.metric} of={row.models[n].difference[row.metric]} />
      );
  });
  return columns;
}

function Groups({ of }: Props) {
  const metrics = shownMetrics(of);
  const [metric, setMetric] = useState(metrics[0]);
  return (
    <Card title={`By ${of.by || "group"}`}>
      <div class="row">
        <Select
          name="Metric"
          value={metric}
          options={metrics.map((name): [string, string] => [name, metricName(name)])}
          onChange={setMetric}
        />
      </div>
      <Table
        name="Groups"
        rows={of.groups.map((group) => ({ ...group, metric }))}
        columns={{
          Group: ({ group }) => group || "–",
          "#Rows": ({ rows }) => number(rows),
          ...estimateColumns(of.models),
        }}
      />
    </Card>
  );
}

function Curves({ of }: Props) {
  const labels = of.models[0].curves.map(({ label }) => label);
  const [label, setLabel] = useState(labels.find((own) => own === of.positive_class) ?? labels[0]);
  const curves = of.models.flatMap(({ model, curves }) =>
    curves.filter((own) => own.label === label).map((own) => ({ ...own, name: model })),
  );
  return (
    <Card title="Curves on this data" hint="One class against the rest.">
      <div class="row">
        <Select name="Class" value={label} options={labels} onChange={setLabel} />
      </div>
      <CurvePlots of={curves} />
    </Card>
  );
}

function Details({ of, labels }: { of: Model; labels: string[] }) {
  const classes = useSlice(of.classes, 30);
  return (
    <Card
      title={`Errors of ${of.model}`}
      hint={of.threshold != null && `With its tuned threshold of ${number(of.threshold)}.`}
    >
      <Table
        name={`Classes of ${of.model}`}
        rows={classes.some}
        columns={{
          Class: (own) => own.label,
          "#Rows": (own) => number(own.rows),
          "#Precision": (own) => percent(own.precision),
          "#Recall": (own) => percent(own.recall),
          "#F1": (own) => fixed(own.f1, 3),
          "#False positives": !of.confusion && ((own) => number(own.false_positives)),
          "#False negatives": !of.confusion && ((own) => number(own.false_negatives)),
        }}
      />
      <Pager {...classes} of="classes" />
      {of.confusion && (
        <ConfusionMatrix name={`Confusion matrix of ${of.model}`} labels={labels} counts={of.confusion.counts} />
      )}
      {of.residuals.map((own, n) => (
        <>
          <h3>Actual minus predicted {own.target}</h3>
          <KeyValues
            of={{
              Mean: number(own.mean),
              "Standard deviation": number(own.sd),
              Median: number(own.median),
              "Middle 90%": `${number(own.p5)} to ${number(own.p95)}`,
              Range: `${number(own.minimum)} to ${number(own.maximum)}`,
            }}
          />
          {n === 0 && of.residual_sample && <ResidualPlot of={of.residual_sample} />}
        </>
      ))}
    </Card>
  );
}

export function EvaluationResults({ of }: Props) {
  const { models } = of;
  const hint = [
    `On ${counted(of.rows, of.weighted ? "weighted row" : "row")}${of.data && ` of ${of.data}`}.`,
    of.resamples > 0 && `The ranges are ${100 * of.confidence}% bootstrap intervals.`,
    of.resamples > 0 && of.resampled_by && `They resample whole groups by “${of.resampled_by}”.`,
    models.some(({ metrics }) => metrics.error?.lower === 0) && "With so few errors, they are too narrow.",
    models.length > 1 && `Differences are from ${models[0].model}; an interval that includes 0 may be due to chance.`,
    "Each metric is compared with a constant prediction that suits it.",
    of.positive_class != null && `The positive class is “${of.positive_class}”.`,
  ];
  return (
    <>
      <Card title="Metrics" hint={hint.filter(Boolean).join(" ")}>
        {of.warnings.map((warning) => (
          <Warning text={warning} />
        ))}
        <Table
          name="Estimates"
          rows={shownMetrics(of).map((metric) => ({ metric, models }))}
          columns={{
            Metric: ({ metric }) => metricName(metric),
            ...estimateColumns(models),
            "#Constant prediction": ({ metric }) => metricValue(metric, of.baseline[metric]),
          }}
        />
      </Card>
      {of.groups.length > 0 && <Groups of={of} />}
      <div class="pair">
        {models.map((model) => (
          <Details of={model} labels={of.labels} />
        ))}
      </div>
      {models[0].curves.length > 0 && <Curves of={of} />}
    </>
  );
}
