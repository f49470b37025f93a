// Derives learning curves from the reports of a job.
import type { Api } from "./api/client";
import { REGRESSION_METRICS } from "./metrics";
import type { Point } from "./parts/chart";

type Job = Api["JobStatus"];
export type Measure = "training_loss" | "score";
export type Curve = Record<"epoch" | Measure, number>[];

const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The epochs of a fit have a score only if the user chose a metric, although the job's rounds may have one. */
function hasScores(job: Job) {
  const fits = [...job.finished.flatMap(({ tasks }) => tasks), ...job.fits];
  const epochs = fits.flatMap(({ curve }) => curve.slice(0, 1));
  return (epochs.length > 0 ? epochs : job.finished).some(({ score }) => score != null);
}

const reportedMetric = (job: Job) =>
  hasScores(job) ? job.metric_name : REGRESSION_METRICS.includes(job.metric_name) ? "rmse" : "error";

/** Names the metric that the scores of a job's curves measure. The error rate is shown as accuracy. */
export const curveMetric = (job: Job) => reportedMetric(job).replace(/^error$/, "accuracy");

/** Returns a function that reads the curveMetric() of an epoch or a round. */
function scoreReader(job: Job) {
  const metric = reportedMetric(job);
  return ({ score, validation_error: error }: { score: number | null; validation_error: number | null }) =>
    metric === "error" && error != null ? 1 - error : metric === "rmse" ? error : score;
}

export const byEpoch = (curve: Curve, measure: Measure) => curve.map((point): Point => [point.epoch, point[measure]]);

export function scoreByRound(job: Job) {
  const scoreOf = scoreReader(job);
  return job.finished.flatMap((step): Point[] => (scoreOf(step) == null ? [] : [[step.round, scoreOf(step)!]]));
}

/** Lists the fits that have a curve. Only those that have finished have a `task`. */
export function fitsOf(job: Job) {
  const scoreOf = scoreReader(job);
  const scored = (curve: Api["EpochMetrics"][]) =>
    curve.flatMap((point) => (scoreOf(point) == null ? [] : { ...point, score: scoreOf(point)! }));
  return [
    ...job.finished.flatMap(({ round, tasks }) =>
      tasks.map((task) => ({ fit: round, task, curve: scored(task.curve) })),
    ),
    ...job.fits.map(({ fit, curve }) => ({ fit, task: undefined, curve: scored(curve) })),
  ].filter(({ curve }) => curve.length > 0);
}

/** Averages the curves of one candidate. A fit that has stopped early keeps its last values. */
function meanCurve(curves: Curve[]): Curve {
  const longest = curves.reduce((a, b) => (b.length > a.length ? b : a));
  return longest.map(({ epoch }, n) => {
    const points = curves.map((curve) => curve[n] ?? curve.at(-1));
    return {
      epoch,
      training_loss: mean(points.map((point) => point.training_loss)),
      score: mean(points.map((point) => point.score)),
    };
  });
}

/**
 * Returns the mean curve of the candidate at the top of the leaderboard or, until there is one, of the candidate with
 * the most finished folds. Until a fit has finished, returns the curve of the first running fit.
 */
export function leadingCurve(job: Job): Curve {
  const fits = fitsOf(job);
  const candidates = new Map<unknown, Curve[]>();
  for (const { task, curve } of fits)
    if (task) candidates.set(task.candidate, [...(candidates.get(task.candidate) ?? []), curve]);
  const leader =
    candidates.get(job.leaderboard?.candidates[0].candidate) ??
    [...candidates.values()].sort((a, b) => b.length - a.length)[0];
  return leader ? meanCurve(leader) : (fits[0]?.curve ?? []);
}
