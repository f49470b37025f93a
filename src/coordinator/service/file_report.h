// Listings and locations of stored files. thrift/files.thrift documents the requests.
//
// The functions are thread-safe. They throw Error(kInvalidInput) for an invalid request, and
// otherwise as FileStore does.
#pragma once

#include <wire/files_types.h>

#include "coordinator/ports/file_store.h"

namespace gradmill::coordinator {

[[nodiscard]] wire::FileInfo report_file(const FileVersion& file);

/// Returns one page of files. With a selective filter, the page ends after about a second.
[[nodiscard]] wire::FilePage list_files(FileStore& store, const wire::ListFilesRequest& request);

/// Returns one page of versions. Throws Error(kNotFound) if the file does not exist.
[[nodiscard]] wire::FilePage list_file_versions(FileStore& store,
                                                const wire::ListFileVersionsRequest& request);

/// Reports the servers, the bucket or the directory that hold a file version.
[[nodiscard]] wire::FileLocation locate_file(FileStore& store, const FileRef& file);

}  // namespace gradmill::coordinator
