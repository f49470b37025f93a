#include "protocol/submit_options.h"

#include <span>
#include <utility>

#include "base/error.h"

namespace gradmill {

void SubmitOptions::record_inputs(std::vector<FileRef> files, std::vector<Blob>& uploads) {
  if (files.size() > kFilesPerCallMax) {
    std::string lines;
    for (const FileRef& file : std::span(files).subspan(kFilesPerCallMax)) {
      // The scheme is explicit, because a name may itself start with it.
      lines.append(kStoreScheme).append(file.text()) += '\n';
    }
    more_inputs = uploads.emplace_back(make_blob(std::move(lines))).ref;
    files.resize(kFilesPerCallMax);
    files.shrink_to_fit();
  }
  inputs = std::move(files);
}

std::vector<BlobRef> SubmitOptions::with_own_blobs(std::vector<BlobRef> blobs) const {
  if (more_inputs) {
    blobs.push_back(*more_inputs);
  }
  return blobs;
}

std::vector<FileRef> parse_input_list(std::string_view lines) {
  std::vector<FileRef> files;
  while (!lines.empty()) {
    const std::size_t end = lines.find('\n');
    require_input(end != std::string_view::npos, "the list of the job's input files is truncated");
    files.push_back(parse_file_ref(lines.substr(0, end)));
    lines.remove_prefix(end + 1);
  }
  return files;
}

}  // namespace gradmill
