// The plots of a model's predictions. They make no requests, because the HTML report uses them too.
import type { Api } from "../api/client";
import { metricName } from "../metrics";
import { fixed, number } from "../text";
import { Bars, Card, Pager, Table, useSlice } from "./basics";
import { Chart, type Point } from "./chart";

// prettier-ignore
const DIAGONAL: [Point, Point] = [[0, 0], [1, 1]];

/** Tilts vertical segments invisibly, because series that share a chart may not repeat an x. */
const withDistinctX = (points: Api["CurvePoint"][]) =>
  points.map(({ x, y }, n): Point => [x === points[n - 1]?.x ? x + n * 1e-9 : x, y]);

export function ImportancePlot({ of, title = "Feature importance" }: { of: Api["ModelImportance"]; title?: string }) {
  const shown = useSlice(of.columns, 10);
  const largest = of.columns[0]?.mean || 1;
  // All values get the decimal places that show three digits of the largest.
  const places = Math.min(12, Math.max(0, 2 - Math.floor(Math.log10(Math.abs(largest)))));
  const text = (value: number) => (places > 0 ? fixed(value, places) : number(Math.round(value)));
  return (
    <Card
      title={title}
      hint={`How much the ${metricName(of.metric)} worsens when a column is shuffled (mean ± standard deviation), on ${number(of.rows)} ${of.held_out ? "validation" : "training"} rows.`}
    >
      <Bars
        rows={shown.some.map(({ name, mean, sd }) => ({
          name,
          share: mean > 0 ? mean / largest : 0,
          text: `${text(mean)} ± ${text(sd)}`,
        }))}
      />
      <Pager {...shown} of="columns" />
    </Card>
  );
}

export function ConfusionMatrix(props: { name?: string; labels: string[]; counts: Api["ConfusionCount"][] }) {
  const { name = "Confusion matrix", labels, counts } = props;
  if (labels.length > 10) {
    const worst = counts
      .filter((cell) => cell.label !== cell.predicted)
      .sort((a, b) => b.rows - a.rows)
      .slice(0, 8);
    return (
      <>
        <h3>Most frequent misclassifications</h3>
        <Table
          name="Misclassifications"
          rows={worst}
          empty="None."
          columns={{
            Actual: (cell) => labels[cell.label],
            Predicted: (cell) => labels[cell.predicted],
            "#Rows": (cell) => cell.rows,
          }}
        />
      </>
    );
  }
  const cell = (label: number, predicted: number) => {
    const line = counts.filter((cell) => cell.label === label);
    const rows = line.find((cell) => cell.predicted === predicted)?.rows ?? 0;
    const share = rows && rows / line.reduce((sum, cell) => sum + cell.rows, 0);
    return (
      <td
        style={{
          background: `color-mix(in srgb, var(${label === predicted ? "--accent" : "--bad"}) ${35 * Math.sqrt(share)}%, transparent)`,
        }}
      >
        {number(rows)}
      </td>
    );
  };
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={name}>
      <table class="matrix">
        <thead>
          <tr>
            <th>Actual&nbsp;↓ / Predicted&nbsp;→</th>
            {labels.map((label) => (
              <th>{label}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {labels.map((label, n) => (
            <tr>
              <th scope="row">{label}</th>
              {labels.map((_, k) => cell(n, k))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const ROWS_PER_POINT = 3;

export function ResidualPlot({ of }: { of: Api["Residuals"] }) {
  const points = of.predicted
    .map((prediction, n): [number, number] => [prediction, of.actual[n] - prediction])
    .sort((a, b) => a[0] - b[0]);
  const isSample = points.length < Math.floor(of.rows / ROWS_PER_POINT);
  return (
    <>
      <h3>Residuals (closer to 0 is better)</h3>
      <p class="hint">
        {isSample &&
          `A sample of ${number(of.rows)} rows, which ${of.has_extremes ? "includes" : "may omit"} the largest errors. `}
        Each point is the mean of {ROWS_PER_POINT} similar rows, so that it does not reveal a row.
      </p>
      <Chart kind="scatter" x="predicted" y="actual minus predicted" series={[{ name: "residuals", points }]} />
    </>
  );
}

/** Overlays the curves of one class, from one or more models. */
export function CurvePlots({ of }: { of: (Api["ClassCurves"] & { name: string })[] }) {
  const series = (curve: "roc" | "precision_recall" | "calibration") =>
    of.map((own) => ({ name: own.name, points: withDistinctX(own[curve]) }));
  const areas = (area: "auc" | "average_precision") => of.map((own) => own[area].toFixed(3)).join(", ");
  const prevalence = of[0].precision_recall.at(-1)?.y ?? 0;
  return (
    <div class="triple">
      <div>
        <h3>ROC (AUC {areas("auc")})</h3>
        <Chart kind="unit" x="false positive rate" y="true positive rate" series={series("roc")} reference={DIAGONAL} />
      </div>
      <div>
        <h3>Precision-recall (average {areas("average_precision")})</h3>
        <Chart
          kind="unit"
          x="recall"
          y="precision"
          series={series("precision_recall")}
          reference={[
            [0, prevalence],
            [1, prevalence],
          ]}
        />
      </div>
      <div>
        <h3>Calibration</h3>
        <Chart
          kind="unit"
          x="predicted probability"
          y="observed frequency"
          series={series("calibration")}
          reference={DIAGONAL}
        />
      </div>
    </div>
  );
}
