// A blob store in a local or shared directory.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "blob/blob_store.h"

namespace gradmill::blob {

/// A temporary file that has not been modified for this long was left by a crash. A younger file
/// may belong to a writer on another machine.
inline constexpr std::chrono::hours kAbandonedAfter{1};

/// Opens a store that keeps each object in the file `path`/KEY, readable by its owner only.
///
/// Processes on several machines may share the directory; the store relies only on atomic renames.
/// list() also deletes the abandoned temporary files of its namespace. Throws Error(kInvalidInput)
/// if the directory cannot be created or is not writable.
[[nodiscard]] std::unique_ptr<BlobStore> open_directory_store(const std::string& path);

/// Lets open_blob_store() open paths. Thread-safe and idempotent.
void register_directory_store();

}  // namespace gradmill::blob
