// Whether a folder is ours to use, and for our user alone.
#pragma once

#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// Throws Error(kInvalidInput), with one line that names the culprit and what to do, unless the
/// folder has something that a coordinator wrote, or nothing but what the first start leaves
/// wherever it is killed; and if something in it that has a name of ours is a link or of another
/// type. Changes nothing.
void require_own_folder(const StatePaths& paths);

/// Takes all rights on the folder, and on what the store wrote in it, from everybody but the owner.
void make_private(const StatePaths& paths);

}  // namespace gradmill::coordinator
