// The candidates that training compared, beside the whole model and a baseline.
import type { Api } from "../api/client";
import { metricName, metricValue } from "../metrics";
import { capitalized, duration, percent, rounded } from "../text";
import { Card, Table } from "./basics";

export const candidateName = ({ learner, candidate }: Api["LeaderboardEntry"]) => `${learner} ${candidate}`;

const allSettings = ({ hyperparameters }: Api["LeaderboardEntry"]) =>
  Object.entries(hyperparameters)
    .map(([name, value]) => `${name} ${rounded(value)}`)
    .join("\n");

/** A board without a score of its own belongs to an unfinished job. */
export function Leaderboard({ of: board, title = "Leaderboard" }: { of: Api["Leaderboard"] | null; title?: string }) {
  if (!board) return null;
  const { metric, candidates } = board;
  const score = (value: number | null) => metricValue(metric, value ?? undefined);
  const has = (field: "seconds" | "kept_epoch") => candidates.some((entry) => entry[field] != null);
  return (
    <Card
      title={title}
      hint="Each candidate is scored on its held-out folds. Weak candidates are dropped after a few folds."
    >
      <p>
        {board.score == null ? (
          "The candidates so far. Their scores and weights may still change."
        ) : (
          <>
            The model's {board.validation || "validation"} {metricName(metric)} is <b>{score(board.score)}</b>.
          </>
        )}
        {board.baseline != null && ` A constant prediction scores ${score(board.baseline)}.`}
        {board.loss_increase != null &&
          ` A row takes about ${duration(board.latency)} instead of ${duration(board.unlimited_latency)}; the limit raises the loss by about ${percent(board.loss_increase)}.`}
      </p>
      <Table<Api["LeaderboardEntry"]>
        name={`Candidates of ${title}`}
        rows={candidates}
        columns={{
          Candidate: candidateName,
          [`#${capitalized(metricName(metric))}`]: (entry) => score(entry.score),
          "#Weight": (entry) => percent(entry.weight),
          "#Time": has("seconds") && ((entry) => duration(entry.seconds)),
          "#Folds": (entry) => entry.folds,
          "#Kept epoch": has("kept_epoch") && ((entry) => entry.kept_epoch),
          Settings: (entry) => <span title={allSettings(entry)}>{entry.settings}</span>,
        }}
      />
    </Card>
  );
}
