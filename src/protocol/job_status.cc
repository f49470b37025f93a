#include "protocol/job_status.h"

#include <array>
#include <cstddef>

#include "base/diagnostic.h"

namespace gradmill {

std::string_view name_of(JobState state) {
  static constexpr std::array<std::string_view, 7> kNames = {
      "pending", "running", "recovering", "paused", "succeeded", "failed", "cancelled"};
  return kNames[static_cast<std::size_t>(state)];
}

Error job_error(const std::string& reason, const std::string& message) {
  if (reason == "diverged") {
    return {ErrorCode::kFailed,
            Diagnostic{.code = reason,
                       .message = "training diverged: the loss is not finite",
                       .remedy = {.option = "learning_rate", .advice = "try a smaller {}"}}};
  }
  return {reason == kInvalidInputReason ? ErrorCode::kInvalidInput : ErrorCode::kFailed,
          decode_diagnostic(message)};
}

}  // namespace gradmill
