// Converts the jobs that version 0.2 has stored.
#pragma once

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// Rewrites the jobs of a 0.2 store or backup within the caller's write transaction, and cancels
/// the training jobs among them that have not ended. Does nothing the second time. Throws
/// Error(kFailed) for a corrupt document.
void upgrade_jobs(SqlConnection& sql);

}  // namespace gradmill::coordinator::storage
