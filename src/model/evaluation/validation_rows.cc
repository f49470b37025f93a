#include "model/evaluation/validation_rows.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>
#include <utility>

#include "base/stop.h"
#include "base/time.h"
#include "ml/inputs/sample_blocks.h"
#include "ml/topology.h"
#include "ml/training/evaluator.h"
#include "model/formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

// Multiplications that a thread does in about a millisecond.
constexpr std::uint64_t kWork = 20'000'000;
// Every chunk streams all weights through the CPU cache, which would dominate with fewer rows.
constexpr std::uint64_t kRowsMin = 16;

/// Returns the number of rows per chunk, rounded down to whole kernel blocks where possible.
std::uint32_t rows_per_chunk(const ml::Topology& topology) {
  const std::uint64_t cost_per_row = ml::parameter_count(topology) + topology.features();
  const std::uint64_t rows = std::max(kRowsMin, kWork / cost_per_row);
  return static_cast<std::uint32_t>(rows < ml::kBlockRows ? rows
                                                          : rows / ml::kBlockRows * ml::kBlockRows);
}

}  // namespace

void ValidationRows::split_into_chunks() {
  const std::uint32_t chunk_rows = rows_per_chunk(specification_->rounds()->rule.topology);
  std::vector<Chunk> chunks;
  for (const BlobRef& ref : specification_->training().validation) {
    shard_ = load_(ref);
    const std::uint32_t rows = formats::view_shard(*shard_.bytes).rows;
    for (std::uint32_t first = 0; first < rows; first += std::min(chunk_rows, rows - first)) {
      chunks.push_back({ref, first, std::min(chunk_rows, rows - first), nullptr});
    }
  }
  chunks_ = std::move(chunks);
}

std::shared_ptr<const ml::Samples> ValidationRows::chunk(std::size_t number) {
  if (chunks_.empty()) {
    split_into_chunks();
  }
  if (number >= chunks_.size()) {
    shard_ = {};
    return nullptr;
  }
  Chunk& chunk = chunks_[number];
  if (chunk.cached != nullptr) {
    return chunk.cached;
  }
  if (shard_.ref != chunk.shard) {
    shard_ = load_(chunk.shard);
  }
  const formats::ShardView shard = formats::view_shard(*shard_.bytes);
  auto samples = std::make_shared<const ml::Samples>(ml::prepare_samples(
      formats::decode_rows(shard, chunk.first, chunk.count), specification_->rounds()->rule));
  if (budget_.try_reserve(cached_bytes_, samples->bytes())) {
    cached_bytes_ += samples->bytes();
    chunk.cached = samples;
  }
  return samples;
}

ValidationResult ValidationRows::validate(const Blob& weights, const std::stop_token& stop) {
  const RoundsPlan& plan = *specification_->rounds();
  // The faster path below computes only the unweighted error.
  if (!plan.metric.empty() || plan.has_sample_weights) {
    return evaluation::validate(*specification_, {&weights, 1}, load_, stop);
  }
  const TimePoint start = TimePoint::clock::now();
  ml::Evaluator network(plan.rule, *weights.bytes, 1);
  ValidationResult result;
  std::uint64_t scored = 0;
  double errors = 0;
  for (std::size_t n = 0; const std::shared_ptr<const ml::Samples> samples = chunk(n); ++n) {
    throw_if_stopped(stop);
    std::vector<ml::EvaluatedRow> rows = network.evaluate(*samples);
    result.rows_left_out +=
        std::erase_if(rows, [](const auto& row) { return !std::isfinite(row.error); });
    scored += rows.size();
    errors += ml::errors_of(rows);
  }
  result.error = ml::metric_of(plan.rule.objective, errors, scored);
  result.seconds = to_seconds(TimePoint::clock::now() - start);
  return result;
}

}  // namespace gradmill::evaluation
