// Estimates the time to predict one row from counted operations. An estimate is the same on every
// machine, so a choice that depends on it is reproducible.
#pragma once

#include <span>

#include "ml/inference/member.h"
#include "ml/member_spec.h"

namespace gradmill::ml {

// All results are in seconds on one core of the reference machine.

/// Returns the time that a model needs besides its members, mostly to encode the row.
[[nodiscard]] double base_latency(const Problem& problem);
[[nodiscard]] double network_latency(const MemberSpec& network);
/// `levels` is the sum of the trees' depths.
[[nodiscard]] double forest_latency(const InputLayout& inputs, double levels);
[[nodiscard]] double model_latency(const Problem& problem, std::span<const WeightedMember> members);

}  // namespace gradmill::ml
