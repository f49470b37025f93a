#include "pipeline/encode/stored_shards.h"

#include <fcntl.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <vector>

#include "base/mapped_file.h"
#include "base/spill_file.h"
#include "base/spilled_bytes.h"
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

ml::Standardization full_standardization(std::span<const Blob> shards) {
  ml::Shard current;
  return ml::standardization_of(shards.size(), [&](std::size_t n) -> const ml::Shard& {
    return current = formats::decode_shard(*shards[n].bytes);
  });
}

ml::Standardization target_standardization(std::span<const Blob> shards) {
  ml::Shard current;
  const auto targets_only = [&](std::size_t n) -> const ml::Shard& {
    const formats::ShardView view = formats::view_shard(*shards[n].bytes);
    current.rows = view.rows;
    current.target_count = view.target_count;
    current.targets.resize(view.targets.size() / sizeof(double));
    std::memcpy(current.targets.data(), view.targets.data(), view.targets.size());
    return current;
  };
  ml::Standardization all = ml::standardization_of(shards.size(), targets_only);
  const std::size_t features = formats::view_shard(*shards.front().bytes).features;
  all.mean.insert(all.mean.begin(), features, 0);
  all.deviation.insert(all.deviation.begin(), features, 1);
  return all;
}

void use_robust_target_scale(ml::Standardization& all, std::span<const Blob> shards) {
  constexpr std::size_t kSampleRows = 100'000;
  constexpr double kNormalDistance = 1.645;  // 90% of a standard normal are this close to 0.
  constexpr double kShrinkageMax = 1e15;     // Keeps standardized outliers within a float's range.
  std::vector<std::vector<double>> samples;
  for (const Blob& shard : shards) {
    const formats::ShardView view = formats::view_shard(*shard.bytes);
    samples.resize(view.target_count);
    const std::size_t stride = 1 + view.rows * shards.size() / kSampleRows;
    for (std::size_t row = 0; row < view.rows; row += stride) {
      for (std::size_t k = 0; k < samples.size(); ++k) {
        const std::size_t offset = (row * samples.size() + k) * sizeof(double);
        std::memcpy(&samples[k].emplace_back(), &view.targets[offset], sizeof(double));
      }
    }
  }
  for (std::size_t column = all.mean.size() - samples.size();
       std::vector<double> & values : samples) {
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
