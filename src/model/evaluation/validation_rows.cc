#include "model/evaluation/validation_rows.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>
#include <utility>

#include "ml/inputs/sample_blocks.h"
#include "ml/topology.h"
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
  const std::uint32_t chunk_rows = rows_per_chunk(specification_->training().rule.topology);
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
      formats::decode_rows(shard, chunk.first, chunk.count), specification_->training().rule));
  if (budget_.try_reserve(cached_bytes_, samples->bytes())) {
    cached_bytes_ += samples->bytes();
    chunk.cached = samples;
  }
  return samples;
}

std::vector<ml::EvaluatedRow> ValidationPass::next() {
  const std::shared_ptr<const ml::Samples> samples = rows_->chunk(chunk_);
  ++chunk_;
  if (samples == nullptr) {
    return {};
  }
  if (!network_) {
    network_.emplace(rows_->specification().training().rule, *weights_.bytes, 1);
  }
  return network_->evaluate(*samples);
}

Validator::Validator(std::uint32_t round,
                     const Blob& weights,
                     const std::shared_ptr<ValidationRows>& rows)
    : plan_(rows->specification().training()),
      is_due_(is_validated(plan_, round)),
      pass_(rows, weights),
      measurement_(rows->measurement(round, weights)) {}

bool Validator::advance() {
  if (!is_due_) {
    return false;
  }
  using Clock = std::chrono::steady_clock;
  const Clock::time_point start = Clock::now();
  const bool has_more = needs_outputs() ? measurement_.advance() : count_errors();
  seconds_ += std::chrono::duration<double>(Clock::now() - start).count();
  return has_more;
}

bool Validator::count_errors() {
  std::vector<ml::EvaluatedRow> rows = pass_.next();
  const bool has_more = !rows.empty();
  rows_left_out_ += std::erase_if(rows, [](const auto& row) { return !std::isfinite(row.error); });
  rows_ += rows.size();
  errors_ += ml::errors_of(rows);
  return has_more;
}

ValidationResult Validator::result() const {
  if (!is_due_) {
    return {};
  }
  if (needs_outputs()) {
    const Metrics metrics = measurement_.scores().metrics();
    const Metric& metric = metric_by_name(plan_.metric, plan_.rule.objective);
    const std::optional<double> value = value_of(metric, metrics);
    return {.error = value_of(metric_by_name("", plan_.rule.objective), metrics)
                         .value_or(std::numeric_limits<double>::quiet_NaN()),
            .seconds = seconds_,
            .rows_left_out = measurement_.rows_left_out(),
            .cost = value ? std::optional(metric.cost(*value)) : std::nullopt};
  }
  return {.error = ml::metric_of(plan_.rule.objective, errors_, rows_),
          .seconds = seconds_,
          .rows_left_out = rows_left_out_};
}

}  // namespace gradmill::evaluation
