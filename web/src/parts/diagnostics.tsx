// Feature importance, and the ROC, precision-recall and calibration curves of a classifier.
import { useState } from "preact/hooks";
import { api, modelParams, unwrap, type Api } from "../api/client";
import { useQuery, type QueryResult } from "../api/hooks";
import { metricName } from "../metrics";
import { number, sentence } from "../text";
import { Bars, Card, Pager, Select, useSlice } from "./basics";
import { CurvePlots } from "./plots";

const Pending = ({ of: { error } }: { of: QueryResult<unknown> }) => (
  <p class="hint">{error ? sentence(error.message) : "Loading…"}</p>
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

function ClassCurves({ version, model: { labels, positive_class } }: { version: string; model: Api["ModelDetails"] }) {
  const [label, setLabel] = useState(positive_class ?? labels[0]);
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
      {query.data ? <CurvePlots of={[{ ...query.data, name: query.data.label }]} /> : <Pending of={query} />}
    </Card>
  );
}

export function Diagnostics({ model }: { model: Api["ModelDetails"] }) {
  const version = `${model.model}@${model.version}`;
  return model.members > 0 ? (
    <>
      {!model.backbone && <Importance version={version} />}
      {model.labels.length > 0 && <ClassCurves version={version} model={model} />}
    </>
  ) : null;
}
