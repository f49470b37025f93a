// Captures the message of an expected error.
#pragma once

#include <string>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::formats {

/// Returns the message of the Error(kInvalidInput) thrown by `function`, or fails the test.
template <typename Function>
[[nodiscard]] std::string error_of(Function function) {
  try {
    static_cast<void>(function());
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    return error.what();
  }
  ADD_FAILURE() << "no error";
  return {};
}

}  // namespace gradmill::formats
