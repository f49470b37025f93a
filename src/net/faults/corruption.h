// Corrupts task results on purpose, to test that the coordinator detects it.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/task.h"

namespace gradmill::faults {

/// The ways to corrupt a result.
enum class CorruptionKind {
  kFlippedBit,  ///< A bit of the output is flipped after its checksum was computed.
  kNotFinite,   ///< An element is NaN, and the checksum matches.
  kWrongSize,   ///< The output lacks a byte, and the checksum matches.
  kStale,       ///< The result names the previous round.
};

/// The corruption of one result.
struct Corruption {
  CorruptionKind kind = CorruptionKind::kFlippedBit;
  double position = 0;  ///< The relative position of the flipped bit, in [0, 1).
};

/// Corrupts a finished task's response. Returns false if the output is not inline, and the caller
/// must corrupt it when it is fetched.
[[nodiscard]] bool corrupt(TaskResponse& response, const Corruption& corruption);

/// Flips the bit at the relative `position`. `bytes` must not be empty.
void flip_bit(std::string& bytes, double position);

}  // namespace gradmill::faults
