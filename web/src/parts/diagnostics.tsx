// Feature importance, and the ROC, precision-recall and calibration curves of a classifier.
import { useState } from "preact/hooks";
import { api, modelParams, unwrap, type Api } from "../api/client";
import { useMayOperate, useQuery, type QueryResult } from "../api/hooks";
import { metricName } from "../metrics";
import { number, sentence } from "../text";
import { Bars, Card, Pager, Select, useSlice } from "./basics";
import { Chart, type Point } from "./chart";

// prettier-ignore
const DIAGONAL: [Point, Point] = [[0, 0], [1, 1]];

const Pending = ({ of: { error } }: { of: QueryResult<unknown> }) => (
  <p class="hint">{error ? sentence(error.message) : "Computing…"}</p>
);

function Importance({ version }: { version: string }) {
  const query = useQuery(() => unwrap(api.GET("/api/v1/models/{model}/importance", modelParams(version))), [version]);
  const { data } = query;
  const shown = useSlice(data?.columns ?? [], 15);
  const largest = data?.columns[0]?.mean || 1;
  // All values get the decimal places that show three digits of the largest.
  const places = Math.min(12, Math.max(0, 2 - Math.floor(Math.log10(Math.abs(largest)))));
  return (
    <Card
      title="Feature importance"
      hint={
        data &&
        `How much the ${metricName(data.metric)} worsens when a column is shuffled (mean ± standard deviation), on ${number(data.rows)} ${data.held_out ? "validation" : "training"} rows.`
      }
    >
      {data ? (
        <Bars
          rows={shown.some.map(({ name, mean, sd }) => ({
            name,
            share: mean > 0 ? mean / largest : 0,
            text: `${mean.toFixed(places)} ± ${sd.toFixed(places)}`,
          }))}
        />
      ) : (
        <Pending of={query} />
      )}
      <Pager {...shown} of="columns" />
    </Card>
  );
}

function CurvePlots({ of }: { of: Api["ClassCurves"] }) {
  const series = (points: Api["CurvePoint"][]) => [{ name: of.label, points: points.map(({ x, y }): Point => [x, y]) }];
  const prevalence = of.positives / of.rows;
  return (
    <div class="triple">
      <div>
        <h3>ROC (AUC {of.auc.toFixed(3)})</h3>
        <Chart
          kind="unit"
          x="false positive rate"
          y="true positive rate"
          series={series(of.roc)}
          reference={DIAGONAL}
        />
      </div>
      <div>
        <h3>Precision-recall (average {of.average_precision.toFixed(3)})</h3>
        <Chart
          kind="unit"
          x="recall"
          y="precision"
          series={series(of.precision_recall)}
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
          series={series(of.calibration)}
          reference={DIAGONAL}
        />
      </div>
    </div>
  );
}

function ClassCurves({ version, model: { labels, positive_class } }: { version: string; model: Api["ModelDetails"] }) {
  const [label, setLabel] = useState(positive_class ?? labels.at(-1)!);
  const query = useQuery(
    () => unwrap(api.GET("/api/v1/models/{model}/curves", { params: { path: { model: version }, query: { label } } })),
    [version, label],
  );
  return (
    <Card
      title="Classification curves"
      hint="One class against the rest, on held-out rows. The dashed lines mark random guessing and, in the last plot, perfect calibration."
    >
      <div class="row">
        <Select name="Positive class" value={label} options={labels} onChange={setLabel} />
      </div>
      {query.data ? <CurvePlots of={query.data} /> : <Pending of={query} />}
    </Card>
  );
}

export function Diagnostics({ model }: { model: Api["ModelDetails"] }) {
  const version = `${model.model}@${model.version}`;
  // Importance is computed from the training data, which only operators may read.
  const hasImportance = useMayOperate() && !model.backbone;
  return model.job_id ? (
    <>
      {hasImportance && <Importance version={version} />}
      {model.confusion && model.labels.length > 0 && <ClassCurves version={version} model={model} />}
    </>
  ) : null;
}
