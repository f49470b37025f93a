// Tells a disk that is not mounted from files that are lost, before a start forgets anything.
#pragma once

#include <cstdint>

#include "coordinator/store/job_files.h"
#include "coordinator/store/sqlite/database.h"

namespace gradmill::coordinator {

/// Throws Error(kInvalidInput) if jobs/, models/ or shards/ has none of the files that `content`
/// needs there, and no mark that they are gone.
void require_some_files(const StatePaths& paths, const DatabaseContent& content);

/// Throws likewise if one of them lacks any listed file and is another folder than note_disks()
/// saw: a mount point may still hold what was there before the disk came. Not for a copy of a state
/// folder, of which all folders are others.
void require_same_disks(const StatePaths& paths, const DatabaseContent& content);

/// Keeps for the next start which folders these are, and whether the data of the jobs before
/// `next_number` are marked as gone. Within a transaction; throws as Database does.
void note_disks(const StatePaths& paths, std::uint64_t next_number, Database& database);

}  // namespace gradmill::coordinator
