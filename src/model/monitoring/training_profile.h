// The statistics of the training rows with which served inputs are compared.
#pragma once

#include <cmath>
#include <span>

#include "protocol/input_statistics.h"
#include "table/table.h"

namespace gradmill::model {

struct Signature;

/// The usual values of a column. By default, no number is unusual.
struct ColumnProfile {
  double minimum = -HUGE_VAL;
  double maximum = HUGE_VAL;
  /// The 1st and 99th percentiles of the non-zero magnitudes. They reveal another unit even if its
  /// values stay within the range, as when the range includes 0.
  double small = 0;
  double large = HUGE_VAL;
  /// The share of new rows that will have an unseen category, by the Good-Turing estimate.
  double unseen = 0;

  [[nodiscard]] bool has_range() const { return std::isfinite(minimum) && std::isfinite(maximum); }
};

/// Describes the training rows, without their sample weights.
struct TrainingProfile {
  std::vector<ColumnProfile> columns{};  ///< Of the monitored columns.
  InputCounts counts{};                  ///< Has no rows if the model file has no profile.
  /// The rows of each class, or the positive rows of each label of a multi-label model.
  std::vector<std::uint64_t> classes{};

  /// Profiles labelled `rows`. The column named `time` gets no range, because new rows exceed it.
  [[nodiscard]] static TrainingProfile fitted(const Signature& signature,
                                              const table::Table& table,
                                              std::span<const std::uint32_t> rows,
                                              const std::string& time);

  /// Serialises the profile as JSON for the model's metadata.
  [[nodiscard]] std::string text() const;
  /// Parses text(). If `text` is empty or does not fit the model, uses what the encoder knows.
  [[nodiscard]] static TrainingProfile from_text(std::string_view text, const Signature& signature);
};

}  // namespace gradmill::model
