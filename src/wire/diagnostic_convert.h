// Converts diagnostics to and from their IDL type.
#pragma once

#include <vector>

#include <wire/common_types.h>

#include "base/diagnostic.h"

namespace gradmill::wire {

[[nodiscard]] Diagnostic to_wire(const gradmill::Diagnostic& diagnostic);
[[nodiscard]] std::vector<Diagnostic> to_wire(const Diagnostics& diagnostics);
[[nodiscard]] gradmill::Diagnostic from_wire(const Diagnostic& diagnostic);

/// Converts results of encode_diagnostic().
[[nodiscard]] std::vector<Diagnostic> decode_to_wire(const std::vector<std::string>& encoded);

/// Sets the quality warning of a job's or a model's report, unless `encoded` is empty.
template <class Report>
void set_quality_warning(Report& report, const std::string& encoded) {
  if (!encoded.empty()) {
    report.__set_quality_warning(to_wire(decode_diagnostic(encoded)));
  }
}

}  // namespace gradmill::wire
