#include "wire/file_convert.h"

#include "base/error.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {

void check_file_count(std::size_t count) {
  if (count > kFilesPerCallMax) {
    throw invalid_input("a request can name at most " + std::to_string(kFilesPerCallMax) +
                        " stored files");
  }
}

std::vector<FileRef> to_wire(const std::vector<gradmill::FileRef>& files) {
  std::vector<FileRef> converted;
  for (const gradmill::FileRef& file : files) {
    FileRef& ref = converted.emplace_back();
    ref.name = file.name;
    ref.version = file.version;
  }
  return converted;
}

gradmill::FileRef file_ref_from(const FileRef& file) {
  check_file_name(file.name);
  if (file.version < 0) {
    throw invalid_input("invalid file version: versions count from 1");
  }
  return {file.name, file.version};
}

std::vector<gradmill::FileRef> file_refs_from(const std::vector<FileRef>& files) {
  check_file_count(files.size());
  std::vector<gradmill::FileRef> converted;
  converted.reserve(files.size());
  for (const FileRef& file : files) {
    converted.push_back(file_ref_from(file));
  }
  return converted;
}

ObjectVersion to_wire(const gradmill::ObjectVersion& object) {
  ObjectVersion to;
  to.url = object.url;
  to.bytes = static_cast<std::int64_t>(object.bytes);
  to.etag = object.etag;
  return to;
}

gradmill::ObjectVersion object_from(const ObjectVersion& object) {
  return {
      object.url, unsigned_from<std::uint64_t>(object.bytes, "the size of an object"), object.etag};
}

}  // namespace gradmill::wire
