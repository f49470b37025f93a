// The output of the `file` commands. In JSON, a list is an object with `files`, `count` and
// `bytes`.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include <wire/files_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints a table of file versions with their count and total size. `noun` is what they are counted
/// as: "file" or "version".
void write_file_list(std::ostream& to,
                     const std::vector<wire::FileInfo>& files,
                     const std::string& noun,
                     Format format);

/// Summarises a transfer. `paths` has the local path of each file, and `outcome` is a phrase such
/// as "stored".
void write_transfer(std::ostream& to,
                    const std::vector<wire::FileInfo>& files,
                    const std::vector<std::string>& paths,
                    const std::string& outcome,
                    Format format);

/// Prints how many files, versions and bytes were deleted.
void write_deleted_files(std::ostream& to, const wire::DeleteFilesResponse& deleted, Format format);

/// Prints the bucket or directory of a file, and its storage servers if they are known.
void write_file_location(std::ostream& to, const wire::FileLocation& location, Format format);

}  // namespace gradmill::client
