#include "pipeline/encode/stored_shards.h"

#include <fcntl.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <vector>

#include "base/binary_codec.h"
#include "base/mapped_file.h"
#include "base/spill_file.h"
#include "base/spilled_bytes.h"
#include "ml/parameter_bytes.h"
#include "model/formats/shard_blob.h"

namespace gradmill::pipeline {
namespace {

/// Returns null if the temporary file cannot be written.
SharedBytes concatenate_on_disk(std::span<const formats::ShardView> parts) {
  SpillFile file;
  std::size_t size = 0;
  bool is_written = true;
  formats::concatenate_shards(parts, [&](std::string_view bytes) {
    is_written = is_written && (bytes.empty() || file.append(bytes));
    size += bytes.size();
  });
  return is_written ? map_descriptor(
                          Descriptor(::fcntl(file.descriptor().get(), F_DUPFD_CLOEXEC, 0)), size)
                    : nullptr;
}

}  // namespace

void add_column_sums(const Blob& shard,
                     Moments moments,
                     std::span<const double> mean,
                     std::vector<double>& sums) {
  if (moments == Moments::kNone) {
    return;
  }
  ml::Shard rows;
  if (moments == Moments::kOfAll) {
    rows = formats::decode_shard(*shard.bytes);
  } else {
    const formats::ShardView view = formats::view_shard(*shard.bytes);
    rows.rows = view.rows;
    rows.target_count = view.target_count;
    rows.targets = ml::parameters_from<double>(view.targets);
  }
  const std::size_t columns = std::size_t{rows.features} + rows.target_count;
  BinaryReader::require((sums.empty() || sums.size() == columns) &&
                        (mean.empty() || mean.size() == columns));
  ml::add_column_sums(rows, mean, sums);
}

void sample_targets(const Blob& shard,
                    std::size_t shards,
                    std::vector<std::vector<double>>& samples) {
  constexpr std::size_t kSampleRows = 100'000;
  const formats::ShardView view = formats::view_shard(*shard.bytes);
  samples.resize(view.target_count);
  const std::size_t stride = 1 + view.rows * shards / kSampleRows;
  for (std::size_t row = 0; row < view.rows; row += stride) {
    for (std::size_t k = 0; k < samples.size(); ++k) {
      const std::size_t offset = (row * samples.size() + k) * sizeof(double);
      std::memcpy(&samples[k].emplace_back(), &view.targets[offset], sizeof(double));
    }
  }
}

void use_robust_target_scale(ml::Standardization& all, std::vector<std::vector<double>> samples) {
  constexpr double kNormalDistance = 1.645;  // 90% of a standard normal are this close to 0.
  constexpr double kShrinkageMax = 1e15;     // Keeps standardized outliers within a float's range.
  BinaryReader::require(samples.size() <= all.mean.size() &&
                        std::ranges::none_of(samples, &std::vector<double>::empty));
  for (std::size_t column = all.mean.size() - samples.size();
       std::vector<double>& values : samples) {
    std::ranges::sort(values);
    const double median = all.mean[column] = values[values.size() / 2];
    std::erase(values, median);  // Most targets may be equal.
    for (double& value : values) {
      value = std::abs(value - median);
    }
    std::ranges::sort(values);
    if (!values.empty()) {
      all.deviation[column] = std::max(values[(values.size() - 1) * 9 / 10] / kNormalDistance,
                                       all.deviation[column] / kShrinkageMax);
    }
    ++column;
  }
}

Blob store_joined_shard(std::span<const formats::ShardView> parts) {
  constexpr std::size_t kHeldBytesMax = std::size_t{8} << 20U;
  std::size_t size = 0;
  for (const formats::ShardView& part : parts) {
    size += part.values.size();
  }
  SharedBytes shard = size > kHeldBytesMax ? concatenate_on_disk(parts) : nullptr;
  if (shard == nullptr) {
    std::string joined;
    formats::concatenate_shards(parts, [&](std::string_view bytes) { joined += bytes; });
    joined.shrink_to_fit();
    shard = share_or_spill(std::move(joined));
  }
  return {{sha256(*shard), shard->size()}, shard};
}

}  // namespace gradmill::pipeline
