// Divides the rows of a mini-batch among threads.
#pragma once

#include <algorithm>
#include <cstddef>

#include "ml/threads/parallel.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// A batch is multi-threaded only if it has at least this many rows and floating-point
/// operations. For smaller batches, moving data between cores costs more than it saves.
inline constexpr std::size_t kThreadedRows = 64;
inline constexpr double kThreadedFlop = 1.5e8;
[[nodiscard]] inline bool is_threaded(const Topology& topology, std::size_t rows) {
  return rows >= kThreadedRows && static_cast<double>(rows) * pass_flop(topology) >= kThreadedFlop;
}

/// Calls f(first, count) for slices of the rows in parallel. Every slice reads all of the layer's
/// weights, so the slice count is limited to the number of threads likely to be available.
template <class F>
void for_each_slice(std::size_t rows, int threads, const F& f) {
  const auto parts = static_cast<std::size_t>(useful_parts(threads));
  const std::size_t slice = (rows + parts - 1) / parts;
  parallel_for((rows + slice - 1) / slice, threads, [&](std::size_t k, int) {
    f(k * slice, std::min(slice, rows - k * slice));
  });
}

}  // namespace gradmill::ml
