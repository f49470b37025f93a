// Serves the web UI's files.
#pragma once

#include <string>
#include <string_view>

#include "base/blob.h"
#include "serving/rest/route.h"

namespace gradmill::rest {

/// An immutable response with an ETag and a precompressed copy. All connections share its bytes, so
/// a client that does not read costs no memory. Thread-safe.
class StaticFile {
 public:
  /// `type` must refer to a literal.
  StaticFile(std::string_view type, SharedBytes bytes);

  [[nodiscard]] http::Response operator()(const Call& call) const;

 private:
  std::string_view type_;
  SharedBytes plain_;
  SharedBytes packed_;
  std::string tag_;
};

/// Returns the routes of /docs, the scripts and the styles, and of the embedded page `home` at "/".
[[nodiscard]] Routes static_routes(std::string_view home);

}  // namespace gradmill::rest
