// Converts the jobs that versions 0.3 and 0.4 have stored.
#pragma once

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// Rewrites the jobs that used a withdrawn feature, within the caller's write transaction, and ends
/// those jobs that this version cannot continue. Does nothing the second time. Throws
/// Error(kFailed) for a corrupt document.
void upgrade_jobs(SqlConnection& sql);

}  // namespace gradmill::coordinator::storage
