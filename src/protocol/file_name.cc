#include "protocol/file_name.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/number.h"
#include "base/plain_text.h"

namespace gradmill {
namespace {

/// Returns the digits of a final `@DIGITS`, or an empty string.
std::string_view file_version_suffix(std::string_view text) {
  const std::size_t at = text.rfind('@');
  const std::string_view suffix = at == std::string_view::npos ? "" : text.substr(at + 1);
  return std::all_of(suffix.begin(), suffix.end(), is_digit) ? suffix : "";
}

}  // namespace

std::string FileRef::text() const {
  return version == 0 ? name : name + '@' + std::to_string(version);
}

void check_file_name(std::string_view name) {
  const auto invalid = [&](const std::string& rule) {
    return invalid_input("invalid file name " + quoted_value(name, 100) + ": " + rule);
  };
  if (name.empty() || name.size() > kFileNameBytesMax || has_controls(name)) {
    throw invalid(
        fmt::format("use 1 to {} bytes of UTF-8 without control characters", kFileNameBytesMax));
  }
  const std::string path = '/' + std::string(name) + '/';
  for (const char* const component : {"//", "/./", "/../"}) {
    if (path.contains(component)) {
      throw invalid("use a relative path without '..', '.' or empty components");
    }
  }
  if (!file_version_suffix(name).empty()) {
    throw invalid("remove the final '@' and digits, which denote a version");
  }
}

FileRef parse_file_ref(std::string_view text) {
  if (text.starts_with(kStoreScheme)) {
    text.remove_prefix(kStoreScheme.size());
  }
  std::int64_t version = 0;
  if (const std::string_view digits = file_version_suffix(text); !digits.empty()) {
    version = parse_integer<std::int64_t>(digits).value_or(0);
    if (version == 0) {
      throw invalid_input("invalid version in " + quoted_value(text, 100) +
                          ": versions count from 1");
    }
    text.remove_suffix(digits.size() + 1);
  }
  check_file_name(text);
  return {std::string(text), version};
}

}  // namespace gradmill
