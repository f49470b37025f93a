// Recognises tables whose consecutive rows describe one subject, although no column names it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "table/profile/schema.h"

namespace gradmill::pipeline {

/// Such as patients with one row per hour, whose age and weight stay the same.
struct HiddenSubjects {
  std::vector<std::string>
      columns{};  ///< Together they identify a subject. Empty if there are none.
  std::uint64_t rows_per_subject = 0;  ///< An estimate.

  /// Returns the warning about them, whose message is empty if there are none.
  [[nodiscard]] Diagnostic warning() const;
};

/// Looks for runs of 3 to 500 rows in which some features are constant and the labels are similar.
/// `sample` is in the order of its table, and `positions` has the index there of each of its rows.
/// Runs that a feature names, or that result from sorting by a feature, are not reported.
[[nodiscard]] HiddenSubjects find_hidden_subjects(const table::Table& sample,
                                                  std::span<const std::uint64_t> positions,
                                                  const table::Schema& schema);

}  // namespace gradmill::pipeline
