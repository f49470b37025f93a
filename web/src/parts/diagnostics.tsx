// Feature importance, and the ROC, precision-recall and calibration curves of a classifier.
import { useState } from "preact/hooks";
import { api, modelParams, unwrap, type Api } from "../api/client";
import { useQuery, type QueryResult } from "../api/hooks";
import { sentence } from "../text";
import { Card, Select } from "./basics";
import { CurvePlots, ImportancePlot } from "./plots";

export const useImportance = (version: string) =>
  useQuery(() => unwrap(api.GET("/api/v1/models/{model}/importance", modelParams(version))), [version]);

const Pending = ({ of: { error } }: { of: QueryResult<unknown> }) => (
  <p class="hint">{error ? sentence(error.message) : "Loading…"}</p>
);

export function Importance({ version }: { version: string }) {
  const query = useImportance(version);
  return query.data ? (
    <ImportancePlot of={query.data} />
  ) : (
    <Card title="Feature importance">
      <Pending of={query} />
    </Card>
  );
}

export function ClassCurves({
  version,
  model: { labels, positive_class },
}: {
  version: string;
  model: Api["ModelDetails"];
}) {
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
