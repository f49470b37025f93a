// The progress of a job. The job computes it, and every interface displays the same value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gradmill {

struct JobProgress {
  /// "reading", "embedding", "encoding" or "fitting", in this order, or "predicting".
  std::string stage = "reading";
  /// The completed share of the whole job. It is 1 if and only if the job has succeeded. It never
  /// decreases, except that a restarted coordinator continues from the job's last commit.
  double fraction = 0;

  /// What the stage counts: "tasks", "images", "embeddings", "rounds" or "rows". Empty if it counts
  /// nothing, and the three values below are then unset.
  std::string unit{};
  std::uint64_t done = 0;  ///< At most `total`.
  std::uint64_t total = 0;
  std::optional<double> rate{};  ///< In units per second; measured like `seconds_left`.

  /// An estimate of the time until the stage ends. Unset until the job has worked for a while at a
  /// rate that represents the rest of the stage, and whenever it is paused or waits.
  std::optional<double> seconds_left{};
};

}  // namespace gradmill
