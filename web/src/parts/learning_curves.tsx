// Training loss and validation error by epoch, with the fits of a job overlaid.
import { useState } from "preact/hooks";
import type { Api } from "../api/client";
import { byEpoch, leadingCurve, type Measure } from "../curves";
import { metricName, metricValue } from "../metrics";
import { Card, Select } from "./basics";
import { Chart } from "./chart";

const BACKGROUND_FITS_MAX = 40;

/** Compares one image network on its training and validation images. */
function NetworkCurves({ curve }: { curve: Api["EpochMetrics"][] }) {
  const chart = (metric: string, valuesOf: (point: Api["EpochMetrics"]) => number[]) => (
    <Chart
      kind="steps"
      x="epoch"
      y={metric}
      series={["training", "validation"].map((name, n) => ({
        name,
        points: curve.map((point) => [point.epoch, valuesOf(point)[n]]),
      }))}
      format={(value) => metricValue(metric, value)}
    />
  );
  return (
    <Card
      title="Learning curves"
      hint="Training values are averaged over each epoch. Validation values are measured at its end."
    >
      <div class="pair">
        {chart("loss", (point) => [point.training_loss, point.validation_loss!])}
        {chart("accuracy", (point) => [1 - point.training_error!, 1 - point.validation_error])}
      </div>
    </Card>
  );
}

/** `job` must include task reports. `metric` names its validation error. */
export function LearningCurves({ job, metric }: { job: Api["JobStatus"]; metric: string }) {
  const [chosen, setChosen] = useState("");
  const finished = job.finished.map(({ round, tasks }) => ({ fit: round, fraction: 1, curve: tasks[0]?.curve ?? [] }));
  const fits = [...finished, ...job.fits].filter(({ curve }) => curve.length > 0);
  if (fits.length === 0) return null;
  if (job.kind === "cnn") return <NetworkCurves curve={fits[0].curve} />;
  const hasFolds = job.kind !== "network";
  const highlighted = fits.find(({ fit, fraction }) => (chosen ? fit === +chosen : fraction < 1));
  const lines = [{ name: hasFolds ? "leading candidate" : "network", curve: leadingCurve(job) }];
  if (hasFolds && highlighted) lines.push({ name: `fit ${highlighted.fit}`, curve: highlighted.curve });
  const chart = (measure: Measure, shown: string) => (
    <Chart
      kind="steps"
      x="epoch"
      y={metricName(shown)}
      series={lines.map(({ name, curve }) => ({ name, points: byEpoch(curve, measure) }))}
      background={fits.slice(-BACKGROUND_FITS_MAX).map(({ curve }) => byEpoch(curve, measure))}
      format={(value) => metricValue(shown, value)}
    />
  );
  const loss = chart("training_loss", "training_loss");
  if (!hasFolds) return <Card title="Learning curves">{loss}</Card>;
  return (
    <Card
      title="Learning curves"
      hint="Each grey line is one fit, validated on its held-out fold. The leading candidate is averaged over its folds."
    >
      <div class="pair">
        {loss}
        {chart("validation_error", metric)}
      </div>
      <div class="row">
        <Select
          name="Highlight"
          value={chosen}
          options={[
            ["", job.ended ? "(none)" : "a running fit"],
            ...fits.map(({ fit }): [string, string] => [String(fit), `fit ${fit}`]),
          ]}
          onChange={setChosen}
        />
      </div>
    </Card>
  );
}
