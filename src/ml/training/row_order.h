// Reproducible shuffling of a shard's rows into mini-batches.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

namespace gradmill::ml {

/// Selects and weights the rows that training samples from a shard. Does not own the arrays.
struct RowChoice {
  std::span<const std::uint32_t> rows{};  ///< Indices of the selected rows; empty means all rows.
  /// One sample weight per row of the shard. Each epoch draws rows in proportion to their weights
  /// by systematic resampling (Kitagawa 1996). If empty, each epoch visits every selected row once.
  std::span<const float> weights{};
};

/// Iterates over a shard in shuffled mini-batches. The order is a pure function of (seed, epoch,
/// shard). The last batch of an epoch may be smaller than the others.
class RowOrder {
 public:
  /// Creates a mini-batch iterator that resumes after `step` optimiser steps of the job. `rows` is
  /// the number of training rows. Both `rows` and `batch_size` must be at least 1.
  RowOrder(std::uint64_t seed,
           std::uint32_t shard,
           std::uint32_t rows,
           std::uint32_t batch_size,
           std::uint64_t step,
           RowChoice choice = {});

  /// Returns the row indices of the next batch. The span is valid until the next call.
  [[nodiscard]] std::span<const std::uint32_t> next();

  [[nodiscard]] static std::uint64_t steps_per_epoch(std::uint32_t rows, std::uint32_t batch_size) {
    return (std::uint64_t{rows} + batch_size - 1) / batch_size;
  }

 private:
  void shuffle();
  void resample(double start);

  std::uint64_t seed_;
  std::uint32_t shard_;
  std::uint32_t batch_size_;
  std::uint64_t epoch_;
  std::uint64_t position_;  // index of the next batch within the epoch
  std::vector<std::uint32_t> order_;
  RowChoice choice_;
};

}  // namespace gradmill::ml
