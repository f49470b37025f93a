// The names of enumerated training options, as used by the CLI, job digests and model files.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "base/check.h"
#include "ml/config/activation_name.h"
#include "ml/training/server_optimizer.h"
#include "ml/training_config.h"

namespace gradmill {

using ml::kActivationNames;
using ml::kObjectiveNames;

// Each array is indexed by its enumeration.
inline constexpr std::array<std::string_view, 2> kPrecisionNames = {"float", "double"};
inline constexpr std::array<std::string_view, 4> kOptimizerNames = {
    "gd", "sgd", "momentum", "adam"};
inline constexpr std::array<std::string_view, 3> kScheduleNames = {
    "constant", "cosine", "one-cycle"};
inline constexpr std::array<std::string_view, 2> kServerOptimizerNames = {"average", "momentum"};

namespace ml {

[[nodiscard]] constexpr std::string_view name_of(Precision precision) {
  return kPrecisionNames[static_cast<std::size_t>(precision)];
}
[[nodiscard]] constexpr std::string_view name_of(Optimizer optimizer) {
  return kOptimizerNames[static_cast<std::size_t>(optimizer)];
}
[[nodiscard]] constexpr std::string_view name_of(Schedule schedule) {
  return kScheduleNames[static_cast<std::size_t>(schedule)];
}
[[nodiscard]] constexpr std::string_view name_of(ServerOptimizer optimizer) {
  return kServerOptimizerNames[static_cast<std::size_t>(optimizer)];
}

}  // namespace ml

using ml::name_of;

/// Returns the value of E named `name`, which must be in `names`.
template <class E>
[[nodiscard]] E named(std::string_view name, std::span<const std::string_view> names) {
  const auto found = std::find(names.begin(), names.end(), name);
  GRADMILL_CHECK(found != names.end());
  return static_cast<E>(found - names.begin());
}

}  // namespace gradmill
