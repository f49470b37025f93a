// Validating and buffering output files.
#pragma once

#include <string>

namespace gradmill::client {

/// Checks that `path` is writable, so that a command can fail before doing any work. An empty path
/// or a valid `store:NAME` is accepted. Throws Error(kInvalidInput) naming the path.
void check_writable(const std::string& option, const std::string& path);

/// Returns whether the --output of predictions names a file, rather than standard output.
[[nodiscard]] inline bool names_file(const std::string& output) {
  return !output.empty() && output != "-";
}

/// Returns whether two paths refer to the same file, following links. False if either is empty.
[[nodiscard]] bool is_same_file(const std::string& file, const std::string& other);

/// Throws Error(kInvalidInput) if the output `path`, given by `option`, is the same file as
/// `other`. `what` describes `other` in the message. Empty paths are accepted.
void check_distinct_file(const std::string& option,
                         const std::string& path,
                         const std::string& other,
                         const std::string& what);

/// Throws Error(kInvalidInput) if `input` is a local directory, and the output `path` lies in it.
void check_outside_directory(const std::string& path, const std::string& input);

/// Throws Error(kInvalidInput) if the output `path` would overwrite part of the input `table`: the
/// file itself, redirected stdin, a data file in the directory, an array's label file or a .gz
/// copy. Also throws like check_outside_directory().
void check_not_input_file(const std::string& option,
                          const std::string& path,
                          const std::string& table);

}  // namespace gradmill::client
