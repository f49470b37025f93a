// The --threads option and its default, the environment variable OMP_NUM_THREADS.
#pragma once

#include <optional>

#include "base/program/arguments.h"

namespace gradmill::program {

/// Returns the first number of the comma-separated list in OMP_NUM_THREADS, or std::nullopt if the
/// variable is unset or that number is not a valid value of --threads.
[[nodiscard]] std::optional<int> omp_num_threads();

/// Returns the value of --threads if it was given, and omp_num_threads() otherwise. Throws
/// Error(kInvalidInput) if the option is not an integer from 1 to 1024.
[[nodiscard]] std::optional<int> read_threads_option(const Arguments& arguments);

}  // namespace gradmill::program
