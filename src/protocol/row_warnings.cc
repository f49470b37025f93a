#include "protocol/row_warnings.h"

#include <cstring>

#include <fmt/core.h>

namespace gradmill {

void RowWarnings::add(const PredictionsView& predictions) {
  for (std::size_t row = 0; predictions.layout.has_warnings && row < predictions.rows(); ++row) {
    const std::string_view values = predictions.part(row, 1).values;
    float code = 0;
    std::memcpy(&code, values.data() + values.size() - sizeof code, sizeof code);
    add(code);
  }
}

void RowWarnings::add(float code) {
  ++rows_;
  if (code >= 0 && code < static_cast<float>(kRowWarningCount)) {
    ++counts_.at(static_cast<std::size_t>(code));
  }
}

Diagnostics RowWarnings::appended_to(Diagnostics earlier) const {
  const auto report = [&](RowWarning warning,
                          const char* code,
                          const char* what,
                          const char* remedy) {
    if (const std::uint64_t count = counts_.at(static_cast<std::size_t>(warning)); count > 0) {
      earlier.push_back(
          {.code = code, .message = fmt::format("{}: {} of {}; {}", what, count, rows_, remedy)});
    }
  };
  report(RowWarning::kTruncated,
         "texts_truncated",
         "texts truncated to the model's maximum number of tokens",
         "if their ends matter, split them or use a model with a higher limit");
  report(RowWarning::kRescaled,
         "images_rescaled",
         "images whose brightness range was inferred from their own values",
         "if absolute brightness matters, convert all images to 8 bits with the same scale");
  return earlier;
}

}  // namespace gradmill
