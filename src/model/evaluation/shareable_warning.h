// Removes the data that a warning quotes, before the warning is stored in a model or a report.
#pragma once

#include <string>
#include <vector>

#include "base/diagnostic.h"

namespace gradmill::evaluation {

/// Returns `warning` without any cell of a table, other than class labels. Only the messages of
/// listed codes are kept, so a new kind of warning is reduced to its code and its column.
/// Idempotent and thread-safe.
[[nodiscard]] Diagnostic shareable_warning(Diagnostic warning);

/// Applies shareable_warning() to results of encode_diagnostic().
[[nodiscard]] std::vector<std::string> shareable_warnings(std::vector<std::string> encoded);

}  // namespace gradmill::evaluation
