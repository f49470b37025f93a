// Command-line arguments that name stored files.
#pragma once

#include <string>
#include <string_view>

#include "base/buckets.h"
#include "base/error.h"
#include "protocol/file_name.h"

namespace gradmill::client {

/// Returns whether an input or output path refers to the file store.
[[nodiscard]] inline bool is_store_path(std::string_view path) {
  return path.starts_with(kStoreScheme);
}

/// Returns whether an output path refers to the file store or a bucket.
[[nodiscard]] inline bool is_remote_output(std::string_view path) {
  return is_store_path(path) || is_s3_url(path);
}

/// Returns the name of `file`. Throws Error(kInvalidInput) with `reason` if it has a version.
[[nodiscard]] inline std::string unversioned_name(const FileRef& file, const std::string& reason) {
  if (file.version != 0) {
    throw invalid_input(file.text() + ": " + reason + "; omit @" + std::to_string(file.version));
  }
  return file.name;
}

/// Parses `[store:]NAME` as a file to write. Throws Error(kInvalidInput) if it is invalid.
[[nodiscard]] inline std::string parse_store_destination(std::string_view path) {
  return unversioned_name(parse_file_ref(path), "the store numbers new versions itself");
}

}  // namespace gradmill::client
