#include "wire/diagnostic_convert.h"

namespace gradmill::wire {

Diagnostic to_wire(const gradmill::Diagnostic& diagnostic) {
  Diagnostic converted;
  converted.code = diagnostic.code;
  converted.option = diagnostic.option;
  converted.column = diagnostic.column;
  converted.message = diagnostic.message;
  converted.__isset.remedy = !diagnostic.remedy.option.empty();
  converted.remedy.option = diagnostic.remedy.option;
  converted.remedy.advice = diagnostic.remedy.advice;
  if (diagnostic.remedy.value) {
    converted.remedy.__set_value(*diagnostic.remedy.value);
  }
  return converted;
}

std::vector<Diagnostic> to_wire(const Diagnostics& diagnostics) {
  std::vector<Diagnostic> converted;
  for (const gradmill::Diagnostic& diagnostic : diagnostics) {
    converted.push_back(to_wire(diagnostic));
  }
  return converted;
}

std::vector<Diagnostic> decode_to_wire(const std::vector<std::string>& encoded) {
  std::vector<Diagnostic> converted;
  converted.reserve(encoded.size());
  for (const std::string& text : encoded) {
    converted.push_back(to_wire(decode_diagnostic(text)));
  }
  return converted;
}

gradmill::Diagnostic from_wire(const Diagnostic& diagnostic) {
  gradmill::Diagnostic converted = {
      diagnostic.code, diagnostic.option, diagnostic.column, diagnostic.message};
  if (const Remedy& remedy = diagnostic.remedy; diagnostic.__isset.remedy) {
    converted.remedy = {remedy.option,
                        remedy.__isset.value ? std::optional(remedy.value) : std::nullopt,
                        remedy.advice};
  }
  return converted;
}

}  // namespace gradmill::wire
