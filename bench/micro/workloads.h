// Data, training rules and counters shared by the micro-benchmarks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <benchmark/benchmark.h>

#include "ml/shard.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::bench {

/// Reads one file of data/letters.
[[nodiscard]] ml::Shard letters(const std::string& name);

/// Generates `rows` random rows that resemble MNIST: byte features, four fifths of them zero.
[[nodiscard]] ml::Shard pixels(std::uint32_t rows, const ml::Topology& topology);

/// Returns the positional client's full-batch rule for the letters, without early stopping.
[[nodiscard]] ml::TrainingConfig full_batch(ml::Precision precision = ml::Precision::kFloat);

/// Returns a mini-batch rule for a network with the given layer sizes.
[[nodiscard]] ml::TrainingConfig mini_batch(std::vector<std::uint32_t> units,
                                            ml::Optimizer optimizer,
                                            std::uint32_t batch_size);

/// Sets the `rows` and `FLOP` rate counters for `rows` forward and backward passes per iteration.
/// Only the matrix products are counted, as if they were dense.
void count_passes(benchmark::State& state, const ml::TrainingConfig& rule, double rows);

/// Returns the rate of fused multiply-adds on floats that one core can reach, in FLOP/s.
[[nodiscard]] double fma_peak();

/// Times one call of `train`, which must run all iterations, and sets the counters of
/// count_passes(). For floats, `of_peak` is the share of fma_peak() on all threads. It can exceed
/// 1, because products with zeros are skipped.
void measure_training(benchmark::State& state,
                      const ml::TrainingConfig& rule,
                      std::uint32_t rows,
                      int threads,
                      const std::function<ml::TrainingResult()>& train);

}  // namespace gradmill::bench
