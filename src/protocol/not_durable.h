// The error for a change that was accepted but is not yet durable.
#pragma once

#include <string>

#include "base/error.h"

namespace gradmill {

/// The change becomes durable when the store recovers, and is lost if the coordinator stops first.
/// The caller should retry with the same idempotency key, which is safe in both cases.
class NotDurableYet final : public Error {
 public:
  explicit NotDurableYet(const std::string& message) : Error(ErrorCode::kUnavailable, message) {}
};

}  // namespace gradmill
