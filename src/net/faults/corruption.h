// Corrupts task results on purpose, to test that the coordinator detects it.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/task.h"

namespace gradmill::faults {

/// The ways to corrupt a result that a node has computed. The damage to bytes hits the output or
/// one of the payloads, however it travels.
enum class CorruptionKind {
  kFlippedBit,   ///< A bit is flipped after the digests were computed.
  kNotFinite,    ///< An element is NaN, and the digests match.
  kWrongSize,    ///< The last byte is missing, and the sizes and the digests match.
  kStale,        ///< The result names the previous round.
  kWrongLoss,    ///< The loss is off by one.
  kLostPayload,  ///< A payload is missing.
  kWrongSlice,   ///< A slice of a payload has another digest.
  kCount,        ///< The number of kinds.
};

/// The corruption of one result.
struct Corruption {
  CorruptionKind kind = CorruptionKind::kFlippedBit;
  double position = 0;  ///< The relative position of the damage, in [0, 1).
};

/// Corrupts the response of a finished task, whose blobs must have bytes. It changes copies of
/// them. A result that lacks what the kind would damage gets a flipped bit instead.
void corrupt(TaskResponse& response, const Corruption& corruption);

/// Damages `bytes`, which always changes them. The kinds that do not concern bytes flip a bit.
void corrupt(std::string& bytes, const Corruption& corruption);

}  // namespace gradmill::faults
