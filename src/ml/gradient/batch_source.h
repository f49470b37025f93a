// The interface for training with custom features and losses.
#pragma once

#include <cstdint>
#include <span>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// Supplies a BatchKernel with features and a loss function. Row k of each matrix belongs to the
/// sample with index rows[k]. Implementations must leave the padding columns zero.
template <class T>
class BatchSource {
 public:
  BatchSource() = default;
  BatchSource(const BatchSource&) = delete;
  BatchSource& operator=(const BatchSource&) = delete;
  virtual ~BatchSource() = default;

  virtual void gather(std::span<const std::uint32_t> rows, const UnitPanels<T>& features) = 0;
  /// Returns the summed loss and overwrites `logits` with its negative gradient.
  virtual double loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& logits) = 0;
};

}  // namespace gradmill::ml
