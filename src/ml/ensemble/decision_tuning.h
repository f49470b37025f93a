// Tunes a decision threshold, or class offsets, bit-identically on every machine.
#pragma once

#include <cstdint>
#include <string_view>

#include "ml/decision.h"
#include "ml/ensemble/fit_record.h"

namespace gradmill::ml {

/// Maximises the class_score() `metric` of held-out probabilities by coordinate ascent.
///
/// The score is a noisy step function of each offset, so it is smoothed before its maximum is
/// taken. Without rows, or with more than 256 classes, the result is not tuned.
[[nodiscard]] Decision tune_decision(const HeldOut& classifier,
                                     std::string_view metric,
                                     std::uint32_t positive_class);

}  // namespace gradmill::ml
