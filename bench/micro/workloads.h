// Data, training rules and counters shared by the micro-benchmarks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <benchmark/benchmark.h>

#include "ml/shard.h"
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
void count_passes(benchmark::State& state, const ml::Topology& topology, double rows);

}  // namespace gradmill::bench
