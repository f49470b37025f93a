// The derived columns that are worth testing on a sample of a table.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "model/signature.h"
#include "table/encode/encoder.h"

namespace gradmill::pipeline {

/// Computes derived columns in some rows of a table. Its arguments must outlive it. Not
/// thread-safe.
class DerivedSample {
 public:
  DerivedSample(const table::Encoder& encoder,
                const table::Table& table,
                std::span<const std::uint32_t> rows)
      : encoder_(encoder), table_(table), rows_(rows) {}

  [[nodiscard]] const table::Encoder& encoder() const { return encoder_; }
  /// Returns table::Encoder::values(), which stay valid as long as this object.
  [[nodiscard]] const std::vector<double>& operand(std::size_t column);
  /// Returns the column with its means, but without its encoding. table::can_derive() must hold.
  [[nodiscard]] table::DerivedColumn column(table::DerivedColumn::Operation operation,
                                            std::size_t left,
                                            std::size_t right);
  /// Returns table::derived_values().
  [[nodiscard]] std::vector<double> values(const table::DerivedColumn& column);

 private:
  const table::Encoder& encoder_;
  const table::Table& table_;
  std::span<const std::uint32_t> rows_;
  std::map<std::size_t, std::vector<double>> operands_;
};

/// Combines the `ranked` columns of the encoder, of which the strongest come first: the first
/// `numbers_max` numbers with each other and with the first categories, other numbers that are
/// highly correlated, and the first dates. The numeric column `time` is only subtracted.
[[nodiscard]] std::vector<table::DerivedColumn> propose_derived(DerivedSample& sample,
                                                                std::span<const std::size_t> ranked,
                                                                std::size_t numbers_max,
                                                                const std::string& time);

/// Returns Pearson's correlation in those of at most 1,000 rows that have both values, or else 0.
[[nodiscard]] double sampled_correlation(std::span<const double> x, std::span<const double> y);

}  // namespace gradmill::pipeline
