// Keeps the output of a job in the file store or a bucket apart from its input.
#pragma once

#include <span>
#include <string>

#include "base/error.h"
#include "protocol/file_name.h"

namespace gradmill {

/// The Error(kInvalidInput) for an output inside the directory `input`.
[[nodiscard]] Error output_in_input_directory(const std::string& output, const std::string& input);

/// Throws Error(kInvalidInput) if `output` is any version of `input`, or lies below it. Both are
/// `store:` paths or `s3://` URLs; other paths are accepted.
void check_output_outside(const std::string& output, const std::string& input);

/// Like check_output_outside(), for the stored file `name` and the files that a job has read. If
/// `are_one_table`, several files stand for the deepest directory that has them all.
void check_output_outside(const std::string& name,
                          std::span<const FileRef> inputs,
                          bool are_one_table);

}  // namespace gradmill
