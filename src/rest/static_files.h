// Serves the web UI's files.
#pragma once

#include <string>
#include <string_view>

#include "rest/route.h"

namespace gradmill::rest {

/// An immutable response with an ETag and a precompressed copy.
class StaticFile {
 public:
  /// `type` must refer to a literal.
  StaticFile(std::string_view type, std::string_view bytes);

  [[nodiscard]] http::Response operator()(const Call& call) const;

 private:
  std::string_view type_;
  std::string plain_;
  std::string packed_;
  std::string tag_;
};

/// Returns the routes of /docs, the scripts and the styles, and of the embedded page `home` at "/".
[[nodiscard]] Routes static_routes(std::string_view home);

}  // namespace gradmill::rest
