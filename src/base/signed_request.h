// An HTTP request that carries its own authorisation.
#pragma once

#include <string>
#include <vector>

namespace gradmill {

/// Lets its holder read or write one object for a few minutes. It is a secret: never log it.
struct SignedRequest {
  std::string url;
  std::vector<std::string> headers{};  ///< As `name: value`. The signature covers them.
};

}  // namespace gradmill
