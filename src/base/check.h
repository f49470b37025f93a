// Assertions that are enabled in every build.
#pragma once

namespace gradmill::internal {

/// Prints the failed condition and aborts.
[[noreturn]] void check_failed(const char* condition, const char* file, int line) noexcept;

}  // namespace gradmill::internal

/// Aborts if `condition` is false. Use it for invariants, never for input validation.
#define GRADMILL_CHECK(condition) \
  (static_cast<bool>(condition)   \
       ? static_cast<void>(0)     \
       : ::gradmill::internal::check_failed(#condition, __FILE__, __LINE__))
