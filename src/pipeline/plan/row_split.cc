#include "pipeline/plan/row_split.h"

#include <algorithm>
#include <utility>

namespace gradmill::pipeline {

model::Rows repeat_rows(const model::Rows& rows, std::size_t copies) {
  model::Rows repeated;
  for (const std::uint32_t row : rows) {
    repeated.insert(repeated.end(), copies, row);
  }
  return repeated;
}

std::size_t hold_out_interval(std::size_t rows) {
  constexpr std::size_t kEnough = 50'000;
  return std::min(rows, std::max<std::size_t>(5, rows / kEnough));
}

model::Rows hold_out(model::Rows& rows) {
  const std::size_t every = hold_out_interval(rows.size());
  model::Rows kept;
  kept.reserve(rows.size());
  model::Rows held;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    (n % every == every / 2 ? held : kept).push_back(rows[n]);
  }
  rows = std::move(kept);
  return held;
}

std::size_t shard_count(std::size_t rows, std::size_t features) {
  constexpr std::size_t kRows = 1500;    // Smaller shards cost more to dispatch than to train.
  constexpr std::size_t kAveraged = 16;  // Averaging more updates gains very little.
  constexpr std::size_t kBytes = std::size_t{64} << 20U;
  return std::max(std::min((rows + kRows / 2) / kRows, kAveraged),
                  1 + rows * features * sizeof(float) / kBytes);
}

std::vector<model::Rows> split_round_robin(const model::Rows& rows, std::size_t shards) {
  std::vector<model::Rows> all(shards);
  for (model::Rows& shard : all) {
    shard.reserve(rows.size() / shards + 1);
  }
  for (std::size_t n = 0; n < rows.size(); ++n) {
    all[n % shards].push_back(rows[n]);
  }
  return all;
}

std::vector<model::Rows> split_by_file(model::Rows rows,
                                       const table::RowOrigins& origins,
                                       std::size_t files) {
  std::sort(rows.begin(), rows.end());
  std::vector<model::Rows> all(files);
  for (const std::uint32_t row : rows) {
    all.at(origins.rows[row].file).push_back(row);
  }
  return all;
}

}  // namespace gradmill::pipeline
