// Tells image files from other files, without decoding them.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/diagnostic.h"

namespace gradmill::pipeline {

/// Returns whether a relative path has a component that starts with a dot.
[[nodiscard]] bool is_hidden_path(std::string_view relative);
/// Returns whether a path relative to a data directory has an image extension and is not hidden.
[[nodiscard]] bool is_image_name(std::string_view relative);

/// Describes files by their most frequent extensions, such as "7 .heic, 2 .txt".
[[nodiscard]] std::string count_by_extension(const std::vector<std::string>& paths);

/// Selects the images of a directory, and remembers the other files. Not thread-safe.
class ImageFilter {
 public:
  /// Returns whether a file is named like an image, or starts like one. `read_start` returns its
  /// first bytes; it is not called for the name of an image, a table or a text file.
  [[nodiscard]] bool accepts(const std::string& relative,
                             const std::function<std::string()>& read_start);

  /// Appends a warning if files were rejected, other than hidden, README and LICENSE files.
  void report(Diagnostics& warnings) const;

 private:
  std::vector<std::string> skipped_;
};

}  // namespace gradmill::pipeline
