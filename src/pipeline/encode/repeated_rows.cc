#include "pipeline/encode/repeated_rows.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include <fmt/core.h>

#include "base/checksum.h"
#include "model/formats/shard_blob.h"

namespace gradmill::pipeline {
namespace {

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

/// Returns the number of rows that occur at least `times` times, and the number of all.
std::pair<std::size_t, std::size_t> at_least(int times, CountedRows rows) {
  return {std::ranges::count_if(rows.counts, [&](int count) { return count >= times; }),
          std::ssize(rows.hashes) - std::ranges::count(rows.hashes, 0)};
}

std::vector<std::uint64_t> interleaved_hashes(std::span<const Blob> shards, std::size_t rows_max) {
  std::vector<std::vector<std::uint64_t>> hashes;
  for (const Blob& shard : shards) {
    hashes.push_back(first_hashes(shard,
                                  Compared::kFeaturesAndLabels,
                                  interleaved_rows(hashes.size(), shards.size(), rows_max)));
  }
  return interleave(hashes);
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

  [[nodiscard]] std::uint8_t of(std::uint64_t hash) const { return counts_[slot(hash)]; }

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

std::vector<std::uint64_t> first_hashes(const Blob& shard, Compared compared, std::size_t rows) {
  const formats::ShardView view = formats::view_shard(*shard.bytes);
  RowHasher hash(compared);
  std::vector<std::uint64_t> hashes;
  while (hashes.size() < std::min<std::size_t>(rows, view.rows)) {
    hashes.push_back(hash(view, hashes.size()));
  }
  return hashes;
}

std::vector<std::uint64_t> interleave(std::span<const std::vector<std::uint64_t>> hashes) {
  std::vector<std::uint64_t> all;
  for (std::size_t shard = 0; shard < hashes.size(); ++shard) {
    for (std::size_t index = shard; const std::uint64_t hash : hashes[shard]) {
      all.resize(std::max(all.size(), index + 1));
      all[std::exchange(index, index + hashes.size())] = hash;
    }
  }
  return all;
}

std::vector<std::uint8_t> count_occurrences(std::span<const std::uint64_t> hashes,
                                            std::span<const Blob> shards,
                                            Compared compared) {
  Occurrences occurrences(hashes, compared);
  occurrences.count(shards);
  std::vector<std::uint8_t> counts(hashes.size());
  std::ranges::transform(hashes, counts.begin(), std::bind_front(&Occurrences::of, &occurrences));
  return counts;
}

RepeatedRows repeated_rows_of(CountedRows scored) {
  const auto [repeated, rows] = at_least(2, scored);
  if (10 * repeated < rows) {
    return {};
  }
  // If rows repeat by chance, and hardly any is alone, most of them occur many times.
  if (100 * repeated >= 99 * rows && 2 * at_least(5, scored).first < rows) {
    return {
        {.code = "duplicate_rows",
         .message = "nearly every row has a few copies, so validation scores rows that the model "
                    "was trained on; remove the copies, and train again"},
        true};
  }
  constexpr std::size_t kScoredRowsMin = 20;
  std::vector<bool> is_unrepeated;
  for (const std::uint8_t count : scored.counts) {
    is_unrepeated.push_back(count == 1);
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
  std::vector<std::uint64_t> hashes = interleaved_hashes(training, kMaskedRowsMax);
  const std::size_t split = hashes.size();
  std::ranges::copy(interleaved_hashes(validation, rows_max), std::back_inserter(hashes));
  const std::vector<std::uint8_t> counts =
      count_occurrences(hashes, training, Compared::kFeaturesAndLabels);
  return leaked_rows_of({std::span(hashes).first(split), std::span(counts).first(split)},
                        {std::span(hashes).subspan(split), std::span(counts).subspan(split)});
}

LeakedRows leaked_rows_of(CountedRows training, CountedRows validation) {
  const auto [copies, training_rows] = at_least(2, training);
  const auto [shared, rows] = at_least(1, validation);
  const double by_chance = static_cast<double>(copies * rows) / static_cast<double>(training_rows);
  LeakedRows found = {{}, rows};
  if (static_cast<double>(shared) > by_chance + 4 * std::sqrt(by_chance)) {
    for (std::size_t n = 0; n < validation.counts.size(); ++n) {
      if (validation.counts[n] > 0) {
        found.leaked.push_back(n);
      }
    }
  }
  return found;
}

}  // namespace gradmill::pipeline
