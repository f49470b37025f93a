// Finds rows that occur several times, which make a validation score optimistic.
#pragma once

#include <span>
#include <vector>

#include "base/blob.h"
#include "base/diagnostic.h"

namespace gradmill::pipeline {

struct RepeatedRows {
  Diagnostic diagnostic{};   ///< Without a message if few rows repeat.
  bool look_copied = false;  ///< Whether the table seems to be several copies of itself.
  std::string unrepeated{};  ///< See TableOrigin::unrepeated_rows.
};

/// Finds the scored rows whose features occur again in the table that was split into `training` and
/// `held_out` shards. If there are no held-out shards, the training rows are scored. Only the first
/// kMaskedRowsMax are looked up, but among all rows.
[[nodiscard]] RepeatedRows find_repeated_rows(std::span<const Blob> training,
                                              std::span<const Blob> held_out);

struct LeakedRows {
  std::vector<std::size_t> leaked;  ///< Indices into the interleaved shards.
  std::size_t checked = 0;
};

/// Finds those of the first `rows_max` validation rows that occur in the training rows with their
/// label. Finds none if the copies within the training rows would explain their number.
[[nodiscard]] LeakedRows find_leaked_rows(std::span<const Blob> training,
                                          std::span<const Blob> validation,
                                          std::size_t rows_max);

}  // namespace gradmill::pipeline
