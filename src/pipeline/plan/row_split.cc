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

model::Rows hold_out(model::Rows& rows) {
  constexpr std::size_t kEnough = 50'000;
  const std::size_t every = std::min(rows.size(), std::max<std::size_t>(5, rows.size() / kEnough));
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

model::Rows encoder_sample(const model::Rows& rows) {
  constexpr std::size_t kRows = 1'000'000;
  model::Rows sample(std::min(rows.size(), kRows));
  for (std::size_t n = 0; n < sample.size(); ++n) {
    sample[n] = rows[n * rows.size() / sample.size()];
  }
  return sample;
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

std::vector<model::Rows> split_by_file(model::Rows rows, const table::Table& table) {
  std::sort(rows.begin(), rows.end());
  std::vector<model::Rows> all;
  auto first = rows.begin();
  for (const std::size_t end : table.file_ends) {
    const auto last = std::lower_bound(first, rows.end(), end);
    all.emplace_back(std::exchange(first, last), last);
  }
  return all;
}

}  // namespace gradmill::pipeline
