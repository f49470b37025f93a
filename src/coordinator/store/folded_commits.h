// Reduces a batch of records to one commit per job, so that superseded blobs are never written.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "coordinator/scheduler/record.h"
#include "coordinator/store/blob_catalog.h"

namespace gradmill::coordinator::storage {

/// The net effect of a batch on the summaries, entries and outputs of jobs.
struct FoldedCommits {
  std::map<std::string, job::Commit> by_job;  ///< Without reports. Every blob has its digest.
  std::vector<Blob> blobs;                    ///< The blobs of `by_job`.
  /// The batch's large blobs, which the caller may have stored in advance even if they are
  /// superseded.
  HexDigests large;
};

/// Folds the commits in `records`, and computes the digests that the surviving blobs lack.
[[nodiscard]] FoldedCommits fold_commits(std::span<const Record> records);

}  // namespace gradmill::coordinator::storage
