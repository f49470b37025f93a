#include "coordinator/service/file_stream.h"

#include <utility>

namespace gradmill::coordinator {

FileWriter::FileWriter(FileStore& store, const std::string& name) : store_(store) {
  check_file_name(name);
  file_.info.name = name;
}

void FileWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kFileChunkBytesMax - buffer_.size());
    bytes.remove_prefix(part.size());
    buffer_.reserve(kFileChunkBytesMax);
    buffer_ += part;
    if (buffer_.size() == kFileChunkBytesMax) {
      flush();
    }
  }
}

FileManifest FileWriter::finish() && {
  if (!buffer_.empty()) {
    flush();
  }
  return std::move(file_);
}

void FileWriter::flush() {
  const Blob chunk = make_blob(std::exchange(buffer_, {}));
  file_.pins.push_back(store_.put_chunk(chunk));
  file_.extents.push_back({chunk.ref, 0, chunk.ref.bytes});
  file_.info.bytes += chunk.ref.bytes;
}

FileReader::FileReader(FileStore& store, FileManifest file)
    : store_(store), file_(std::move(file)) {
  load_next_extent();
}

std::string_view FileReader::read(std::size_t bytes_max) {
  if (unread_.empty()) {
    load_next_extent();
  }
  const std::string_view part = unread_.substr(0, bytes_max);
  unread_.remove_prefix(part.size());
  return part;
}

void FileReader::load_next_extent() {
  if (next_extent_ == file_.extents.size()) {
    return;
  }
  const FileExtent& extent = file_.extents[next_extent_];
  if (chunk_.ref != extent.chunk) {
    chunk_ = {};  // Frees the memory first.
    chunk_ = store_.read_chunk(extent.chunk);
  }
  unread_ = chunk_.bytes->substr(extent.offset, extent.bytes);
  ++next_extent_;
}

}  // namespace gradmill::coordinator
