#include "coordinator/api/job_submission.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "protocol/model_name.h"
#include "protocol/not_durable.h"
#include "table/read/formats/file_format.h"
#include "wire/diagnostic_convert.h"
#include "wire/schema_convert.h"

namespace gradmill::coordinator::web {

void submit_job(Coordinator& coordinator,
                const Submission& submission,
                const JobSpecification& specification,
                std::span<const Blob> blobs,
                const BlobLoader& deferred_blobs) {
  const std::vector<BlobRef> refs = submission.options.with_own_blobs(specification.blobs());
  const BlobPin pin = coordinator.blobs().pin(refs);
  for (bool has_uploaded = false;;) {
    try {
      const std::vector<Digest> missing = coordinator.submissions().submit(
          submission.id, specification, submission.options, submission.call_id);
      if (missing.empty()) {
        return;
      }
      if (std::exchange(has_uploaded, true)) {
        throw Error(ErrorCode::kUnavailable,
                    "the job's data cannot be read back from the store; try again");
      }
      for (const BlobRef& ref : refs) {
        if (!std::ranges::contains(missing, ref.digest)) {
          continue;
        }
        if (const auto input = std::ranges::find(blobs, ref, &Blob::ref); input != blobs.end()) {
          coordinator.blobs().put(*input);
        } else if (deferred_blobs) {
          coordinator.blobs().put(deferred_blobs(ref));
        }
      }
    } catch (const NotDurableYet&) {
      if (submission.is_retryable) {
        throw;
      }
      if (submission.reservation != nullptr) {
        submission.reservation->release();
      }
    }
  }
}

std::vector<std::string> names_in(const table::Table& table) {
  std::vector<std::string> names;
  names.reserve(table.columns.size());
  for (const table::Column& column : table.columns) {
    names.push_back(column.name);
  }
  return names;
}

}  // namespace gradmill::coordinator::web
