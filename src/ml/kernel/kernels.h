// Run-time selection of the kernel implementation and instruction set.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// Returns the kernels for the best instruction set that the CPU supports. The tuned kernels
/// give bit-identical results in all sets. The environment variable GRADMILL_KERNEL can select
/// another supported set. The choice is made on the first call. Thread-safe.
[[nodiscard]] const Kernels& kernels();

/// Returns every kernel set in this build that the CPU supports, from narrowest to widest SIMD.
[[nodiscard]] std::span<const Kernels* const> runnable_kernels();

/// The implementation of the neural network arithmetic used for training, validation and
/// prediction: hand-tuned or Eigen.
enum class KernelChoice { kGradmill, kEigen };

/// The name of each kernel implementation, indexed by KernelChoice.
inline constexpr std::array<std::string_view, 2> kKernelNames = {"gradmill", "eigen"};

[[nodiscard]] constexpr std::string_view name_of(KernelChoice choice) {
  return kKernelNames[static_cast<std::size_t>(choice)];
}
/// Returns the kernel implementation (hand-tuned or Eigen) with the given name, which must be in
/// kKernelNames.
[[nodiscard]] KernelChoice kernel_from_name(std::string_view name);

/// Selects the hand-tuned or the Eigen kernels for the whole process. Call it at start-up, before
/// preparing samples or networks, because their memory layout depends on the choice. Not
/// thread-safe. Throws Error(kInvalidInput) if GRADMILL_KERNEL names an unsupported set.
void choose_kernel(KernelChoice choice);
[[nodiscard]] KernelChoice chosen_kernel();

}  // namespace gradmill::ml
