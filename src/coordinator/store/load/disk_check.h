// Tells a disk that is not mounted from files that are lost, before a start forgets anything.
#pragma once

#include "coordinator/store/job_files.h"
#include "coordinator/store/sqlite/database.h"

namespace gradmill::coordinator {

/// Throws Error(kInvalidInput) if jobs/, models/ or shards/ has no mark that its files are gone,
/// and has none of those that `content` needs there. Likewise if it lacks any of them and is
/// another folder than note_disks() saw, unless the whole state folder is a copy: a mount point may
/// still hold what was there before the disk came.
void require_disks(const StatePaths& paths, const DatabaseContent& content);

/// Keeps for the next start which folders these are, and which jobs lack data that are marked as
/// gone. Within a transaction; throws as Database does.
void note_disks(const StatePaths& paths, const DatabaseContent& content, Database& database);

}  // namespace gradmill::coordinator
