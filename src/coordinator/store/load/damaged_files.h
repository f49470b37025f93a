// Where a start puts what it cannot use.
#pragma once

#include <string>
#include <vector>

#include "coordinator/store/files/file_system.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// Moves the file or folder at `path` into damaged/, as `name` or the next name that is free. One
/// that is on another disk goes into a folder damaged/ beside it, and a note says so. Throws
/// std::system_error.
void keep_damaged(const StatePaths& paths,
                  FileSystem& files,
                  const std::string& path,
                  const std::string& name,
                  std::vector<std::string>& notes);

}  // namespace gradmill::coordinator
