// The names, formats and directions of evaluation metrics.
import { number, percent, words } from "./text";

export const CLASSIFICATION_METRICS = [
  "accuracy",
  "balanced_accuracy",
  "log_loss",
  "auc",
  "average_precision",
  "f1",
  "f1_macro",
  "mcc",
];
export const REGRESSION_METRICS = ["rmse", "mae", "r2", "rmsle", "mape"];

const NAMES: Record<string, string> = {
  error: "error rate",
  auc: "AUC",
  f1: "F1",
  f1_macro: "macro F1",
  mcc: "MCC",
  rmsle: "RMSLE",
  mape: "MAPE",
  rmse: "RMSE",
  mae: "MAE",
  r2: "R²",
};

/** A metric M may also be reported as frozen_M and fine_tuned_M, or as unrepeated_M. */
export const baseMetric = (metric: string) => metric.replace(/^(frozen|fine_tuned|unrepeated)_/, "");

export const metricName = (metric: string) => NAMES[metric] ?? words(metric);
export const isPercentage = (metric: string) => /accuracy$|^(error|mape)$/.test(baseMetric(metric));
export const higherIsBetter = (metric: string) => !/loss$|^(error|rmse|mae|rmsle|mape)$/.test(baseMetric(metric));
export const metricValue = (metric: string, value?: number) => (isPercentage(metric) ? percent(value) : number(value));

/** Returns the name and value to show for the selection metric of a job or model. The map has at most one entry. */
export function shownMetric(selected: Record<string, number>): [metric: string, value?: number] {
  return "error" in selected ? ["accuracy", 1 - selected.error] : (Object.entries(selected)[0] ?? [""]);
}

export function metricText(selected: Record<string, number>): string {
  const [metric, value] = shownMetric(selected);
  return `${metricValue(metric, value)} ${metricName(metric)}`.trim();
}
