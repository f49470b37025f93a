// Chooses the number of further candidates for a time budget. No other part of a plan depends on
// timing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "ml/shard.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

/// How far a job's work can be divided.
struct Parallelism {
  std::uint64_t slots = 1;
  std::uint64_t shards = 1;  ///< One fit can use this many slots.
};

/// Estimates the work of the busiest slot: an equal share of ml::job_work_max(), plus the longest
/// fits, with which the stages end (Graham 1969).
[[nodiscard]] double work_per_slot(const ml::Portfolio& portfolio,
                                   std::size_t rows,
                                   Parallelism parallelism);

/// Estimates how many of the further candidates of `portfolio` slots like this machine's cores can
/// train on `rows` rows within `budget`, after the listed ones.
///
/// The estimate times its `networks` on `sample`, the features of a few hundred rows. It assumes
/// that the most expensive candidates are selected and that no fit stops early.
[[nodiscard]] std::uint32_t candidates_within_budget(std::chrono::duration<double> budget,
                                                     const ml::Portfolio& portfolio,
                                                     std::span<const ml::TrainingConfig> networks,
                                                     std::size_t rows,
                                                     const ml::Shard& sample,
                                                     Parallelism parallelism = {});

}  // namespace gradmill::pipeline
