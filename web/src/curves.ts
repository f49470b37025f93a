// Derives learning curves from the reports of a job.
import type { Api } from "./api/client";
import { settingsOf, type TrainingPlan } from "./api/specification";
import type { Point } from "./parts/chart";

type Job = Api["JobStatus"];
export type Curve = Pick<Api["EpochMetrics"], "epoch" | Measure>[];
export type Measure = "training_loss" | "validation_error";

const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

export const byEpoch = (curve: Curve, measure: Measure) => curve.map((point): Point => [point.epoch, point[measure]]);

export const errorByRound = (job: Job) =>
  job.finished.flatMap(({ round, validation_error }): Point[] =>
    validation_error == null ? [] : [[round, validation_error]],
  );

/** Names the metric that a job reports as its validation error. */
export const errorMetric = (plan?: TrainingPlan) => (settingsOf(plan).objective === "squared-error" ? "rmse" : "error");

/** Averages the curves of one candidate over the epochs that they all reached. */
function meanCurve(curves: Curve[]): Curve {
  const shortest = curves.reduce((a, b) => (b.length < a.length ? b : a));
  return shortest.map(({ epoch }, n) => ({
    epoch,
    training_loss: mean(curves.map((curve) => curve[n].training_loss)),
    validation_error: mean(curves.map((curve) => curve[n].validation_error)),
  }));
}

/**
 * Returns the mean curve of the leading candidate: the one trained on the most folds, then the one
 * with the lowest error. Until a fit has finished, returns the curve of the first running fit.
 */
export function leadingCurve(job: Job): Curve {
  const candidates = new Map<number | null, Curve[]>();
  for (const { candidate, curve } of job.finished.flatMap(({ tasks }) => tasks))
    if (curve.length > 0) candidates.set(candidate, [...(candidates.get(candidate) ?? []), curve]);
  const lowest = (curves: Curve[]) => Math.min(...meanCurve(curves).map((point) => point.validation_error));
  const [leader] = [...candidates.values()].sort((a, b) => b.length - a.length || lowest(a) - lowest(b));
  return leader ? meanCurve(leader) : (job.fits[0]?.curve ?? []);
}
