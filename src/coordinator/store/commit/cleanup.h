// Files of a state folder that a commit leaves without use.
#pragma once

#include <span>

#include "coordinator/core/record.h"
#include "coordinator/store/commit/commit_plan.h"
#include "coordinator/store/files/file_system.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/store_entry.h"
#include "coordinator/store/stray_jobs.h"

namespace gradmill::coordinator {

/// Removes what `plan`, which is committed, has made needless: generations of weights but the last
/// two, folders of jobs and files of aliases. A file that cannot be removed is garbage for later.
void drop_needless(const StatePaths& paths,
                   FileSystem& files,
                   const CommitPlan& plan,
                   StoreIndex& index);

/// Removes what failed commits left of the jobs that `records`, which are committed, add, end or
/// remove.
void drop_attempts(const StatePaths& paths,
                   FileSystem& files,
                   std::span<const Record> records,
                   StoreIndex& index);

/// Removes some files of the large folders that drop_needless() has left in `index.left_folders`.
void drop_some_of_jobs(FileSystem& files, StoreIndex& index);

/// Removes some needless fits of one of `index.left_fits`, and takes it out with the last: a search
/// may have a thousand when it ends.
void drop_some_fits(const StatePaths& paths, FileSystem& files, StoreIndex& index);

/// Removes the files of some of `index.left_models`, and takes these out: a model may have more
/// versions than can be removed while others wait.
void drop_some_models(const StatePaths& paths, FileSystem& files, StoreIndex& index);

/// Removes the files of some of `index.left_shards`, and takes these out: thousands of jobs may go
/// at once. A shard stays that was put ahead for a job to come, or that a job has which was moved
/// in, and so does a file of another size, which somebody else has put in its place.
void drop_some_shards(const StatePaths& paths,
                      FileSystem& files,
                      StrayJobs& strays,
                      StoreIndex& index);

/// Gives a file of aliases another name, which nothing ever removes, and logs that. Throws
/// std::system_error.
void move_aside(FileSystem& files, const std::string& path);

/// Makes room for the rounds and models in `records`: removes the weights of their jobs but the
/// last ones. False if there are none. Throws std::system_error.
[[nodiscard]] bool drop_spare_generations(const StatePaths& paths,
                                          FileSystem& files,
                                          std::span<const Record> records,
                                          StoreIndex& index);

}  // namespace gradmill::coordinator
