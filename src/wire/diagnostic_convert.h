// Converts diagnostics to and from their IDL type.
#pragma once

#include <vector>

#include <wire/common_types.h>

#include "base/diagnostic.h"

namespace gradmill::wire {

[[nodiscard]] Diagnostic to_wire(const gradmill::Diagnostic& diagnostic);
[[nodiscard]] std::vector<Diagnostic> to_wire(const Diagnostics& diagnostics);
[[nodiscard]] gradmill::Diagnostic from_wire(const Diagnostic& diagnostic);

}  // namespace gradmill::wire
