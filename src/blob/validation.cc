#include "blob/validation.h"

#include <utility>

#include "base/plain_text.h"

namespace gradmill::blob {
namespace {

// A file name has at most 255 bytes, including the suffix of a temporary file.
constexpr std::size_t kKeyPartBytesMax = 200;

Error invalid_key(std::string_view key) {
  return invalid_input("invalid blob key " + quoted_value(key, kKeyPartBytesMax) +
                       ": expected NAMESPACE/NAME of lower-case letters, digits and '-'");
}

}  // namespace

bool is_key_part(std::string_view part) {
  return !part.empty() && part.size() <= kKeyPartBytesMax &&
         part.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

void check_key(std::string_view key) {
  const std::size_t slash = key.find('/');
  if (slash == std::string_view::npos || !is_key_part(key.substr(0, slash)) ||
      !is_key_part(key.substr(slash + 1))) {
    throw invalid_key(key);
  }
}

void check_namespace(std::string_view key_namespace) {
  if (!is_key_part(key_namespace)) {
    throw invalid_key(key_namespace);
  }
}

CorruptBlob corrupt_object(const std::string& key) {
  return CorruptBlob("blob " + key + " is corrupt: its content does not match its SHA-256 digest");
}

Blob verified_blob(const std::string& key, SharedBytes content, const BlobRef& expected) {
  if (content->size() != expected.bytes || sha256(*content) != expected.digest) {
    throw corrupt_object(key);
  }
  return {expected, std::move(content)};
}

}  // namespace gradmill::blob
