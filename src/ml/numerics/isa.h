// Instruction sets that the kernels are compiled for.
#pragma once

#include <cstddef>

// The namespace of the kernels of one instruction set; the build sets it for each.
#ifndef GRADMILL_ISA
#define GRADMILL_ISA isa_native
#endif

namespace gradmill::ml {

/// The size of the kernels' logical SIMD vector in bytes, independent of the CPU's register width.
inline constexpr std::size_t kLaneBytes = 64;

}  // namespace gradmill::ml
