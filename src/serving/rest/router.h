// Finds the operation that a request addresses.
#pragma once

#include <map>
#include <span>

#include "serving/rest/route.h"

namespace gradmill::rest {

/// An index of operations by method and path. Immutable.
class Router {
 public:
  explicit Router(const Operations& operations);

  /// Returns the index of the first matching operation, and stores the value of each `{name}` of
  /// its path in `values`. Throws http::HttpError: 405, or 404 with `remedy`.
  [[nodiscard]] std::size_t find(const http::Request& request,
                                 http::Fields& values,
                                 std::string_view remedy) const;

 private:
  struct Entry {
    std::size_t index;
    std::string_view method;
    std::vector<std::string_view> segments;
  };

  // By the number of segments and the first directory.
  std::multimap<std::pair<std::size_t, std::string_view>, Entry> entries_;
};

/// The usual remedy for an unknown path.
inline constexpr std::string_view kSeeDocs = "see /docs for the API reference";

}  // namespace gradmill::rest
