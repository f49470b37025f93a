// Conversions of references to stored files.
#pragma once

#include <cstddef>
#include <vector>

#include <wire/files_types.h>

#include "base/buckets.h"
#include "protocol/file_name.h"

namespace gradmill::wire {

/// Throws Error(kInvalidInput) if `count` exceeds kFilesPerCallMax.
void check_file_count(std::size_t count);

[[nodiscard]] std::vector<FileRef> to_wire(const std::vector<gradmill::FileRef>& files);

/// Throws Error(kInvalidInput) for an invalid name or version.
[[nodiscard]] gradmill::FileRef file_ref_from(const FileRef& file);
/// Throws Error(kInvalidInput) for an invalid name or version, or for too many files.
[[nodiscard]] std::vector<gradmill::FileRef> file_refs_from(const std::vector<FileRef>& files);

[[nodiscard]] ObjectVersion to_wire(const gradmill::ObjectVersion& object);
[[nodiscard]] gradmill::ObjectVersion object_from(const ObjectVersion& object);

}  // namespace gradmill::wire
