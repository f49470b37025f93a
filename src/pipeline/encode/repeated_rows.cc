#include "pipeline/encode/repeated_rows.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include <fmt/core.h>

#include "base/checksum.h"
#include "model/formats/shard_blob.h"
#include "protocol/row_mask.h"

namespace gradmill::pipeline {
namespace {

enum class Compared { kFeatures, kFeaturesAndLabels };

/// Hashes the rows of shards, whether they store bytes or floats. No hash is 0.
class RowHasher {
 public:
  explicit RowHasher(Compared compared) : compared_(compared) {}

  std::uint64_t operator()(const formats::ShardView& shard, std::size_t row) {
    const auto of_row = [&](std::string_view section) {
      const std::size_t width = section.size() / shard.rows;
      return section.substr(row * width, width);
    };
    std::string_view values = of_row(shard.values);
    if (!shard.has_floats) {
      const auto* const bytes = reinterpret_cast<const std::uint8_t*>(values.data());
      floats_.assign(bytes, bytes + values.size());
      values = {reinterpret_cast<const char*>(floats_.data()), floats_.size() * sizeof(float)};
    }
    std::uint64_t hash = checksum(values);
    if (compared_ == Compared::kFeaturesAndLabels) {
      hash ^= checksum(of_row(shard.target_count == 0 ? shard.labels : shard.targets));
    }
    return hash | 1U;
  }

 private:
  Compared compared_;
  std::vector<float> floats_;
};

/// Returns the hashes of the first rows of the interleaved `shards`, and 0 where one has ended.
std::vector<std::uint64_t> first_hashes(std::span<const Blob> shards,
                                        Compared compared,
                                        std::size_t rows_max = kMaskedRowsMax) {
  RowHasher hash(compared);
  std::vector<std::uint64_t> hashes;
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const formats::ShardView shard = formats::view_shard(*shards[n].bytes);
    for (std::size_t row = 0, index = n; row < shard.rows && index < rows_max;
         ++row, index += shards.size()) {
      hashes.resize(std::max(hashes.size(), index + 1));
      hashes[index] = hash(shard, row);
    }
  }
  return hashes;
}

/// Counts how often some rows occur, up to 255 times. A hash table with linear probing.
class Occurrences {
 public:
  Occurrences(std::span<const std::uint64_t> hashes, Compared compared)
      : keys_(std::bit_ceil(4 * hashes.size() + 1)), counts_(keys_.size()), hash_(compared) {
    for (const std::uint64_t hash : hashes) {
      keys_[slot(hash)] = hash;
    }
  }

  void count(std::span<const Blob> shards) {
    for (const Blob& blob : shards) {
      const formats::ShardView shard = formats::view_shard(*blob.bytes);
      for (std::size_t row = 0; row < shard.rows; ++row) {
        if (const std::size_t at = slot(hash_(shard, row));
            keys_[at] != 0 && counts_[at] < UINT8_MAX) {
          ++counts_[at];
        }
      }
    }
  }

  [[nodiscard]] int of(std::uint64_t hash) const { return counts_[slot(hash)]; }

  /// Returns the number of `hashes` that occur at least `times` times, and the number of all.
  [[nodiscard]] std::pair<std::size_t, std::size_t> at_least(
      int times, std::span<const std::uint64_t> hashes) const {
    return {std::ranges::count_if(hashes, [&](std::uint64_t hash) { return of(hash) >= times; }),
            std::ssize(hashes) - std::ranges::count(hashes, 0)};
  }

 private:
  [[nodiscard]] std::size_t slot(std::uint64_t hash) const {
    const std::size_t mask = keys_.size() - 1;
    std::size_t at = (hash >> 1U) & mask;
    while (keys_[at] != 0 && keys_[at] != hash) {
      at = (at + 1) & mask;
    }
    return at;
  }

  std::vector<std::uint64_t> keys_;
  std::vector<std::uint8_t> counts_;
  RowHasher hash_;
};

}  // namespace

RepeatedRows find_repeated_rows(std::span<const Blob> training, std::span<const Blob> held_out) {
  const std::vector<std::uint64_t> hashes =
      first_hashes(held_out.empty() ? training : held_out, Compared::kFeatures);
  Occurrences occurrences(hashes, Compared::kFeatures);
  occurrences.count(training);
  occurrences.count(held_out);
  const auto [repeated, rows] = occurrences.at_least(2, hashes);
  if (10 * repeated < rows) {
    return {};
  }
  // If rows repeat by chance, and hardly any is alone, most of them occur many times.
  if (100 * repeated >= 99 * rows && 2 * occurrences.at_least(5, hashes).first < rows) {
    return {
        {.code = "duplicate_rows",
         .message = "nearly every row has a few copies, so validation scores rows that the model "
                    "was trained on; remove the copies, and train again"},
        true};
  }
  constexpr std::size_t kScoredRowsMin = 20;
  std::vector<bool> is_unrepeated;
  for (const std::uint64_t hash : hashes) {
    is_unrepeated.push_back(occurrences.of(hash) == 1);
  }
  return {{.code = "repeated_rows",
           .message = fmt::format("{}% of the rows have the same features as another row, so the "
                                  "validation score holds only if new rows repeat as often; remove "
                                  "any accidental copies",
                                  100 * repeated / rows)},
          false,
          rows - repeated >= kScoredRowsMin ? encode_row_mask(is_unrepeated) : ""};
}

LeakedRows find_leaked_rows(std::span<const Blob> training,
                            std::span<const Blob> validation,
                            std::size_t rows_max) {
  constexpr Compared kCompared = Compared::kFeaturesAndLabels;
  const std::vector<std::uint64_t> of_training = first_hashes(training, kCompared);
  const std::vector<std::uint64_t> of_validation = first_hashes(validation, kCompared, rows_max);
  std::vector<std::uint64_t> both = of_training;
  both.insert(both.end(), of_validation.begin(), of_validation.end());
  Occurrences occurrences(both, kCompared);
  occurrences.count(training);
  const auto [copies, training_rows] = occurrences.at_least(2, of_training);
  const auto [shared, rows] = occurrences.at_least(1, of_validation);
  const double by_chance = static_cast<double>(copies * rows) / static_cast<double>(training_rows);
  LeakedRows found = {{}, rows};
  if (static_cast<double>(shared) > by_chance + 4 * std::sqrt(by_chance)) {
    for (std::size_t n = 0; n < of_validation.size(); ++n) {
      if (occurrences.of(of_validation[n]) > 0) {
        found.leaked.push_back(n);
      }
    }
  }
  return found;
}

}  // namespace gradmill::pipeline
