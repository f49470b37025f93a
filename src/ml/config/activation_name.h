// Names of the activation functions, as used on the command line and in model files.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "ml/training_config.h"

namespace gradmill::ml {

/// The name of each activation function, indexed by Activation.
inline constexpr std::array<std::string_view, 4> kActivationNames = {
    "relu", "tanh", "sigmoid", "ml-py"};

[[nodiscard]] constexpr std::string_view name_of(Activation activation) {
  return kActivationNames[static_cast<std::size_t>(activation)];
}

}  // namespace gradmill::ml
