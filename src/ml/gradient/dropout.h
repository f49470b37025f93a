// Reproducible dropout masks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// The inverted-dropout mask of one training step (Srivastava et al. 2014).
///
/// Whether a unit is dropped is a pure function of (seed, shard, step, row, layer, unit), so the
/// mask does not depend on threads or evaluation order. Immutable and thread-safe.
class Dropout {
 public:
  /// Creates a dropout mask that keeps every unit.
  Dropout() = default;
  /// Creates a dropout mask that drops each unit with probability `rate`, in [0, 1). `step` is the
  /// number of optimiser steps since the start of the job.
  Dropout(double rate, std::uint64_t seed, std::uint32_t shard, std::uint64_t step);

  [[nodiscard]] bool is_disabled() const { return bound_ == 0; }
  /// Returns the factor on the units that are kept.
  [[nodiscard]] double scale() const { return scale_; }
  /// Returns a seed for the step's other random choices, whatever the rate.
  [[nodiscard]] std::uint64_t step_seed() const { return ~key_; }

  /// Returns the dropout mask for the remainder of the batch after its first `rows` rows.
  [[nodiscard]] Dropout after(std::size_t rows) const;

  /// Applies the dropout mask in place to one row of activations or deltas: dropped units become
  /// -0, and the others are scaled by 1 / (1 - rate). `first` is the index of `units[0]` within the
  /// layer.
  template <class T>
  void apply(std::span<T> units, std::size_t first, std::size_t layer, std::size_t row) const;
  /// Like the other overload, for the first `rows` rows of a layer with `units` units.
  template <class T>
  void apply(const UnitPanels<T>& values,
             std::size_t units,
             std::size_t rows,
             std::size_t layer) const;

 private:
  [[nodiscard]] std::uint32_t key_of(std::size_t layer, std::size_t row) const;

  std::uint64_t key_ = 0;
  std::uint32_t bound_ = 0;  // A unit is dropped if its random number is below this value.
  double scale_ = 1;
  std::size_t rows_before_ = 0;
};

}  // namespace gradmill::ml
