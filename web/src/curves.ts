// Derives learning curves from the reports of a job.
import type { Api } from "./api/client";
import { settingsOf, type TrainingPlan } from "./api/specification";
import type { Point } from "./parts/chart";

type Job = Api["JobStatus"];
export type Measure = "training_loss" | "score";
export type Curve = Record<"epoch" | Measure, number>[];

const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** Jobs report a score if the user chose a metric, except those of release 0.2. */
const hasScores = (job: Job) =>
  job.finished.some(({ score, tasks }) => (tasks[0]?.curve[0]?.score ?? score) != null) ||
  job.fits.some(({ curve }) => curve[0]?.score != null);

const errorMetric = (plan?: TrainingPlan) => (settingsOf(plan).objective === "squared-error" ? "rmse" : "error");
const scoreField = (job: Job) =>
  hasScores(job) && !["error", "rmse"].includes(job.metric_name) ? "score" : "validation_error";

/** Names the metric that the scores of a job's curves measure. */
export const curveMetric = (job: Job, plan?: TrainingPlan) => (hasScores(job) ? job.metric_name : errorMetric(plan));

export const byEpoch = (curve: Curve, measure: Measure) => curve.map((point): Point => [point.epoch, point[measure]]);

export function scoreByRound(job: Job) {
  const field = scoreField(job);
  return job.finished.flatMap(({ round, [field]: score }): Point[] => (score == null ? [] : [[round, score]]));
}

/** Lists the fits that have a curve. Only those that have finished have a `task`. */
export function fitsOf(job: Job) {
  const field = scoreField(job);
  const scored = (curve: Api["EpochMetrics"][]) =>
    curve.flatMap((point) => (point[field] == null ? [] : { ...point, score: point[field] }));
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
