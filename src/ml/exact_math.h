// exp and log whose bits do not depend on a C library, or on what a processor can: for decisions
// that all machines are to make alike.
#pragma once

#include <span>

namespace gradmill::ml {

/// exp(x) for x <= 0, to 1e-13 or so of itself; of less than -700 as much as of -700.
[[nodiscard]] double exact_exp(double x);

/// log(y) for normal y > 0, to a few units in the last place.
[[nodiscard]] double exact_log(double y);

/// Turns logits into probabilities; false, with all as it was, unless they are finite.
[[nodiscard]] bool exact_softmax(std::span<double> logits);

}  // namespace gradmill::ml
