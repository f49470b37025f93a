// Local copies of `s3://` and `https://` URLs, for code that works on local files.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "base/buckets.h"
#include "base/staging_directory.h"

namespace gradmill::pipeline {

[[nodiscard]] inline bool is_url(std::string_view path) {
  return is_s3_url(path) || is_web_url(path);
}

/// Returns a URL as messages may show it: without a query or a password, or a final slash.
[[nodiscard]] std::string url_label(const std::string& url);

/// Returns the path below `directory` for a copy of the file `name`, and creates its parent.
///
/// The copy keeps its base name, which determines file formats and default model names, and its
/// partition directories, which hold values.
[[nodiscard]] std::filesystem::path staged_path(const std::filesystem::path& directory,
                                                const std::string& name);

struct UrlCopyOptions {
  std::stop_token stop{};
  /// Receives the bytes copied so far and in total. Calls do not overlap. May be empty.
  std::function<void(std::uint64_t done, std::uint64_t total)> on_progress{};
};

/// Copies a web page, an object, or the objects below a prefix except hidden ones, below
/// `directory`. Returns the path of the copy. Throws like list_objects(), Buckets::read() and
/// blob::download_url(), and Error(kFailed) if the copy cannot be written.
[[nodiscard]] std::string copy_url(const std::string& url,
                                   Buckets& buckets,
                                   const std::filesystem::path& directory,
                                   const UrlCopyOptions& options);

/// Calls `write` with `path` or, if that is an `s3://` URL, with a temporary file that then becomes
/// the object. Throws like Buckets::write().
void write_file_or_object(const std::string& path,
                          const std::function<void(const std::string& local)>& write);

/// A path that is readable for as long as this object exists.
class LocalInput {
 public:
  /// Copies a URL, with this process's AWS settings. Throws like copy_url().
  explicit LocalInput(const std::string& path, const std::stop_token& stop = {});

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::optional<StagingDirectory> staging_;
  std::string path_;
};

}  // namespace gradmill::pipeline
