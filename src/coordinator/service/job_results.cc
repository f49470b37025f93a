#include "coordinator/service/job_results.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/core/kinds/training.h"

namespace gradmill::coordinator {

Blob JobResults::get_blob(const BlobRef& ref) {
  if (std::optional<Blob> file = model_keeper_.file(ref)) {
    return *std::move(file);
  }
  return blobs_.get(ref);
}

bool JobResults::is_result(const BlobRef& ref) {
  if (model_keeper_.has_file(ref)) {
    return true;
  }
  const std::unique_lock lock = scheduler_.lock();
  return std::ranges::any_of(scheduler_->jobs().all(), [&](const std::string& id) {
    const TrainingWork* const training = training_of(scheduler_.job_at(id));
    return training != nullptr && training->durable().result().ref == ref;
  });
}

void JobResults::note_taken(const BlobRef& ref) {
  const std::unique_lock lock = scheduler_.lock();
  std::vector<std::string> owners;
  for (const std::string& id : scheduler_->jobs().all()) {
    const Job& job = scheduler_.job_at(id);
    const TrainingWork* const training = training_of(job);
    if (training != nullptr && has_ended(job.state) && training->durable().result().ref == ref) {
      owners.push_back(id);
    }
  }
  if (owners.size() == 1) {  // Otherwise it is unknown whose result was fetched.
    spend(owners.front());
  }
}

void JobResults::note_taken(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  spend(job);
}

void JobResults::spend(const std::string& job) {
  if (scheduler_->result_taken(job)) {
    journal_.add(0, ResultTaken{job});
  }
}

}  // namespace gradmill::coordinator
