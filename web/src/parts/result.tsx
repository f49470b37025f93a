// The headline of a trained model. It makes no requests, because reports and notebooks use it too.
import type { ComponentChildren as Children } from "preact";
import type { Api } from "../api/client";
import { higherIsBetter, metricName, metricValue } from "../metrics";
import { capitalized, dataName, duration, number } from "../text";
import { Tiles } from "./basics";

/** The metrics that most readers know, in order of preference. */
const FAMILIAR = ["accuracy", "subset_accuracy", "auc", "r2", "mae"];

interface Props {
  metrics: Record<string, number>;
  /** The selection metric, and a constant prediction's score by it. */
  metric?: string;
  baseline?: number | null;
  /** How the metrics were measured, such as "cross-validated". */
  validation?: string;
  latency?: number | null;
  rows: number;
  data?: Children;
}

/** Picks what a headline takes from a leaderboard. */
export const ofBoard = (board: Api["Leaderboard"] | null) =>
  board && { metric: board.metric, baseline: board.baseline, validation: board.validation, latency: board.latency };

export function Headline({ metrics, metric = "", baseline, validation, latency, rows, data }: Props) {
  const main = metric === "error" ? "accuracy" : metric;
  const tile = (name: string, detail: string) => ({
    name: capitalized(metricName(name)),
    value: metricValue(name, metrics[name]),
    detail,
  });
  const direction = (name: string) => `${higherIsBetter(name) ? "higher" : "lower"} is better`;
  return (
    <Tiles
      of={[
        main in metrics &&
          tile(main, baseline == null ? direction(main) : `a constant scores ${metricValue(main, baseline)}`),
        ...FAMILIAR.filter((name) => name !== main && name in metrics)
          .slice(0, 2)
          .map((name) => tile(name, validation || direction(name))),
        rows > 0 && { name: "Training rows", value: number(rows), detail: data },
        latency != null && { name: "Time per row", value: duration(latency), detail: "estimate for one core" },
      ]}
    />
  );
}

export const ModelHeadline = ({ model }: { model: Api["ModelDetails"] }) => (
  <Headline
    metric={model.metric}
    {...ofBoard(model.leaderboard)}
    metrics={model.metrics}
    rows={model.training_rows}
    data={dataName(model.data)}
  />
);

/** Describes the members of a model, as in "8 × MLP 16-64-2, 8 × boosted trees of depth 6". */
export const membersText = ({ member_groups }: Api["ModelDetails"]) =>
  member_groups
    .map(({ count, learner, topology }) => `${count} × ${learner === "mlp" ? "MLP " : ""}${topology}`)
    .join(", ");
