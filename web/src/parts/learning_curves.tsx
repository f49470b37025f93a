// Training loss and validation score by epoch, with the fits of a job overlaid, and an image network's loss by batch.
import { useState } from "preact/hooks";
import type { Api } from "../api/client";
import { byEpoch, fitsOf, leadingCurve, type Measure } from "../curves";
import { metricName, metricValue } from "../metrics";
import { duration } from "../text";
import { Card, Select } from "./basics";
import { Chart, type Point } from "./chart";
import { candidateName } from "./leaderboard";

const BACKGROUND_FITS_MAX = 40;

/** Shows what an image network records from its first batch on. `job` must include task reports. */
export function TrainingLog({ job }: { job: Api["JobStatus"] }) {
  const fit = job.finished[0]?.tasks[0] ?? job.fits[0];
  if (!fit?.training_log) return null;
  const { losses, epoch_seconds } = fit.training_log;
  // The last entry may belong to an epoch that is still running.
  const times = epoch_seconds
    .slice(0, fit.curve.length)
    .flatMap((seconds, n): Point[] => (seconds > 0 ? [[n + 1, seconds]] : []));
  return (
    <div class="pair">
      <Card title="Training loss by batch" hint="In a long job, each point is the mean of several batches.">
        <Chart
          kind="steps"
          x="batch"
          y={metricName("training_loss")}
          series={[{ name: "training", points: losses.map(({ batch, loss }) => [batch, loss]) }]}
          format={(value) => metricValue("training_loss", value)}
        />
      </Card>
      {times.length > 0 && (
        <Card
          title="Time per epoch"
          hint={`${job.seconds_per_epoch == null ? "" : `${duration(job.seconds_per_epoch)} on average. `}Includes validation, but not start-up or waiting.`}
        >
          <Chart kind="steps" x="epoch" y="time" series={[{ name: "duration", points: times }]} format={duration} />
        </Card>
      )}
    </div>
  );
}

/** Compares one image network on its training and validation images. */
function NetworkCurves({
  curve,
  chosen,
  kept,
}: {
  curve: Api["EpochMetrics"][];
  chosen: string;
  kept?: number | null;
}) {
  const chart = (metric: string, valuesOf: (point: Api["EpochMetrics"]) => number[]) => (
    <Chart
      kind="steps"
      x="epoch"
      y={metricName(metric)}
      kept={kept}
      series={["training", "validation"].slice(-valuesOf(curve[0]).length).map((name, n) => ({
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
        {!["accuracy", "log_loss"].includes(chosen) && chart(chosen, (point) => [point.score!])}
      </div>
    </Card>
  );
}

/** `job` must include task reports. `metric` is its curveMetric(). */
export function LearningCurves({ job, metric }: { job: Api["JobStatus"]; metric: string }) {
  const [chosen, setChosen] = useState("");
  const fits = fitsOf(job);
  if (fits.length === 0) return null;
  const leader = job.leaderboard?.candidates[0];
  if (fits[0].curve[0].validation_loss != null)
    return <NetworkCurves curve={fits[0].curve} chosen={metric} kept={leader?.kept_epoch} />;
  const highlighted = fits.find(({ fit, task }) => (chosen ? fit === +chosen : !task));
  const lines = [{ name: leader ? candidateName(leader) : "leading candidate", curve: leadingCurve(job) }];
  if (highlighted) lines.push({ name: `fit ${highlighted.fit}`, curve: highlighted.curve });
  const chart = (measure: Measure, shown: string) => (
    <Chart
      kind="steps"
      x="epoch"
      y={metricName(shown)}
      series={lines.map(({ name, curve }) => ({ name, points: byEpoch(curve, measure) }))}
      kept={highlighted ? highlighted.task?.epochs : leader?.kept_epoch}
      background={fits.slice(-BACKGROUND_FITS_MAX).map(({ curve }) => byEpoch(curve, measure))}
      format={(value) => metricValue(shown, value)}
    />
  );
  return (
    <Card
      title="Learning curves"
      hint="Each grey line is one fit, validated on its held-out fold. The leading candidate is averaged over its folds."
    >
      <div class="pair">
        {chart("training_loss", "training_loss")}
        {chart("score", metric)}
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
