// Decides which blobs a finished job still needs.
#pragma once

#include <string>
#include <vector>

#include "coordinator/store/blob_catalog.h"

namespace gradmill::coordinator::storage {

/// Removes the references to the working data of a job that has just ended for good, in a write
/// transaction. Returns their digests.
[[nodiscard]] HexDigests release_working_data(SqlConnection& sql,
                                              const std::string& job,
                                              JobState state);

/// Implements JobStore::release_job_data().
void release_obsolete_data(Database& database, BlobCatalog& catalog);

/// Implements JobStore::jobs_with_deleted_content().
[[nodiscard]] std::vector<std::string> find_jobs_with_deleted_content(SqlConnection& sql,
                                                                      BlobCatalog& catalog,
                                                                      const Deletions& pending);

/// Returns the references that `pending` and then release_obsolete_data() would remove.
[[nodiscard]] References references_lost_by(SqlConnection& sql,
                                            BlobCatalog& catalog,
                                            const Deletions& pending);

/// Removes from `versions` those whose deletion would take unfetched predictions with it.
void spare_inputs_of_unfetched_jobs(SqlConnection& sql,
                                    BlobCatalog& catalog,
                                    std::vector<FileRef>& versions);

}  // namespace gradmill::coordinator::storage
