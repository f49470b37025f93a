#include "coordinator/service/job_results.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/service/status_report.h"

namespace gradmill::coordinator {

Blob JobResults::get_blob(const BlobRef& ref) {
  if (std::optional<Blob> file = durable_registry_.file(ref)) {
    return *std::move(file);
  }
  return blobs_.get(ref);
}

bool JobResults::is_result(const BlobRef& ref) {
  if (durable_registry_.has_file(ref)) {
    return true;
  }
  const std::unique_lock lock = scheduler_.lock();
  return std::ranges::any_of(scheduler_->jobs(),
                             [&](const Job* job) { return result_weights(*job) == ref; });
}

void JobResults::note_taken(const BlobRef& ref) {
  const std::unique_lock lock = scheduler_.lock();
  std::vector<std::string> owners;
  for (const Job* const job : scheduler_->jobs()) {
    if (has_ended(job->state) && result_weights(*job) == ref) {
      owners.push_back(job->id);
    }
  }
  if (owners.size() == 1) {  // Otherwise it is unknown whose result was fetched.
    mark_fetched(owners.front());
  }
}

void JobResults::note_taken(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  mark_fetched(job);
}

void JobResults::mark_fetched(const std::string& job) {
  if (scheduler_->result_taken(job)) {
    journal_.add(0, ResultTaken{job});
  }
}

}  // namespace gradmill::coordinator
