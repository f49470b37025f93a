// Finds rows that occur several times, which make a validation score optimistic.
#pragma once

#include <span>
#include <vector>

#include "base/blob.h"
#include "base/diagnostic.h"
#include "protocol/row_mask.h"

namespace gradmill::pipeline {

enum class Compared : std::uint8_t { kFeatures, kFeaturesAndLabels };

/// Returns how many rows shard `index` of `shards` has among the first `rows_max` of all, if the
/// shards are interleaved and it does not end earlier.
[[nodiscard]] constexpr std::size_t interleaved_rows(std::size_t index,
                                                     std::size_t shards,
                                                     std::size_t rows_max = kMaskedRowsMax) {
  return (rows_max + shards - 1 - index) / shards;
}

/// Hashes up to `rows` rows of a shard, whether it stores bytes or floats. No hash is 0.
[[nodiscard]] std::vector<std::uint64_t> first_hashes(const Blob& shard,
                                                      Compared compared,
                                                      std::size_t rows);

/// Interleaves the hashes of consecutive shards, with 0 where one has ended.
[[nodiscard]] std::vector<std::uint64_t> interleave(
    std::span<const std::vector<std::uint64_t>> hashes);

/// Counts how often the row of each hash occurs in `shards`, up to 255 times.
[[nodiscard]] std::vector<std::uint8_t> count_occurrences(std::span<const std::uint64_t> hashes,
                                                          std::span<const Blob> shards,
                                                          Compared compared);

/// Some rows of a table, and how often each occurs.
struct CountedRows {
  std::span<const std::uint64_t> hashes;
  std::span<const std::uint8_t> counts;
};

struct RepeatedRows {
  Diagnostic diagnostic{};   ///< Without a message if few rows repeat.
  bool look_copied = false;  ///< Whether the table seems to be several copies of itself.
  std::string unrepeated{};  ///< See TableOrigin::unrepeated_rows.
};

/// Describes the first scored rows, given how often their features occur in the whole table.
[[nodiscard]] RepeatedRows repeated_rows_of(CountedRows scored);

struct LeakedRows {
  std::vector<std::size_t> leaked;  ///< Indices into the interleaved shards.
  std::size_t checked = 0;
};

/// Like find_leaked_rows(), given how often the first rows of each table occur in training.
[[nodiscard]] LeakedRows leaked_rows_of(CountedRows training, CountedRows validation);

/// Finds those of the first `rows_max` validation rows that occur in the training rows with their
/// label. Finds none if the copies within the training rows would explain their number.
[[nodiscard]] LeakedRows find_leaked_rows(std::span<const Blob> training,
                                          std::span<const Blob> validation,
                                          std::size_t rows_max);

}  // namespace gradmill::pipeline
