// Reproducible exp, log and softmax. Results are bit-identical across C libraries and CPUs, so
// decisions based on them, such as early stopping, are the same on every machine.
#pragma once

#include <span>

namespace gradmill::ml {

/// Returns exp(x) for x <= 700 with a relative error of about 1e-13. Clamps x to at least -700.
[[nodiscard]] double exact_exp(double x);
/// Applies it in place, several times faster than one value at a time.
void exact_exp(std::span<double> values);

/// Returns log(y) for a positive normal number y, accurate to a few units in the last place.
[[nodiscard]] double exact_log(double y);

/// Applies softmax in place. Returns false and changes nothing if any logit is not finite.
[[nodiscard]] bool exact_softmax(std::span<double> logits);

}  // namespace gradmill::ml
