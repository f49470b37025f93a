#include "serving/rest/router.h"

#include <algorithm>

#include "base/plain_text.h"

namespace gradmill::rest {
namespace {

/// Matches one path segment against a pattern, and appends the value of a `{name}` to `values`.
bool matches_segment(std::string_view segment, std::string_view pattern, http::Fields& values) {
  if (!pattern.starts_with('{')) {
    return segment == pattern;
  }
  const std::size_t brace = pattern.find('}');
  const std::string_view verb = pattern.substr(brace + 1);
  if (segment.size() <= verb.size() || !segment.ends_with(verb)) {
    return false;
  }
  values.emplace_back(pattern.substr(1, brace - 1),
                      http::percent_decode(segment.substr(0, segment.size() - verb.size())));
  return true;
}

std::pair<std::size_t, std::string_view> path_key(std::span<const std::string_view> segments) {
  return {segments.size(), segments.size() > 2 ? segments[1] : ""};
}

}  // namespace

Router::Router(const Operations& operations) {
  for (const Operation& operation : operations) {
    const std::vector<std::string_view> segments = http::split(operation.path, '/');
    entries_.emplace(path_key(segments), Entry{entries_.size(), operation.method, segments});
  }
}

std::size_t Router::find(const http::Request& request,
                         http::Fields& values,
                         std::string_view remedy) const {
  // KServe's description of the protocol ends this one path with a slash.
  const std::vector<std::string_view> segments =
      http::split(request.path == "/v2/" ? "/v2" : std::string_view(request.path), '/');
  const std::string_view method =
      request.method == "HEAD" ? "GET" : std::string_view(request.method);
  const auto matches = [&](std::string_view segment, std::string_view pattern) {
    return matches_segment(segment, pattern, values);
  };
  std::string others;
  for (auto [next, end] = entries_.equal_range(path_key(segments)); next != end; ++next) {
    const Entry& entry = next->second;
    values.clear();
    if (std::equal(segments.begin(), segments.end(), entry.segments.begin(), matches)) {
      if (entry.method == method) {
        return entry.index;
      }
      others.append(others.empty() ? "" : ", ").append(entry.method);
    }
  }
  const std::string path = quoted_value(request.path, 200);
  if (!others.empty()) {
    throw http::HttpError(405, path + " supports only " + others, {{"Allow", others}});
  }
  throw http::HttpError(404, "no such endpoint: " + path + "; " + std::string(remedy));
}

}  // namespace gradmill::rest
