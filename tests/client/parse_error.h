// A helper for testing command-line errors.
#pragma once

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "client/commands/commands.h"

namespace gradmill::client {

using Words = std::vector<std::string>;

/// Parses a command line and returns its one-line error message, or "accepted" if it is valid.
inline std::string parse_error(const Words& words) {
  try {
    static_cast<void>(parse_request(words));
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    EXPECT_EQ(std::string(error.what()).find('\n'), std::string::npos);
    return error.what();
  }
  return "accepted";
}

}  // namespace gradmill::client
