#include "protocol/output_place.h"

#include <algorithm>

#include "base/buckets.h"
#include "base/plain_text.h"

namespace gradmill {
namespace {

/// Returns a remote path without its version and final slash, or "" for a local path.
std::string remote_place(const std::string& path) {
  if (path.starts_with(kStoreScheme)) {
    return std::string(kStoreScheme) + parse_file_ref(without_final_slash(path)).name;
  }
  return is_s3_url(path) ? without_final_slash(path) : "";
}

}  // namespace

Error output_in_input_directory(const std::string& output, const std::string& input) {
  return invalid_input("the output " + plain_line(output) + " is inside the input directory " +
                       plain_line(input) +
                       ", where the next command would read it; write to another directory");
}

void check_output_outside(const std::string& output, const std::string& input) {
  const std::string written = remote_place(output);
  const std::string read = written.empty() ? "" : remote_place(input);
  if (read.empty() || !is_within(written, read)) {
    return;
  }
  throw written == read ? invalid_input("the output " + plain_line(output) +
                                        " would replace the input; write to another place")
                        : output_in_input_directory(output, input);
}

void check_output_outside(const std::string& name,
                          std::span<const FileRef> inputs,
                          bool are_one_table) {
  const std::string scheme(kStoreScheme);
  if (std::ranges::contains(inputs, name, &FileRef::name)) {
    check_output_outside(scheme + name, scheme + name);
  }
  if (!are_one_table || inputs.size() < 2) {
    return;
  }
  std::string_view common = inputs.front().name;
  for (const FileRef& file : inputs) {
    common = {common.begin(), std::ranges::mismatch(common, file.name).in1};
  }
  if (const std::size_t slash = common.rfind('/'); slash != std::string_view::npos) {
    check_output_outside(scheme + name, scheme + std::string(common.substr(0, slash)));
  }
}

}  // namespace gradmill
