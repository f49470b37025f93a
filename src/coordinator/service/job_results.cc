#include "coordinator/service/job_results.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/core/kinds/training.h"

namespace gradmill::coordinator {

Blob JobResults::get_blob(const BlobRef& ref) {
  if (const std::optional<Blob> blob = blobs_.find(ref.digest); blob && blob->ref == ref) {
    return *blob;
  }
  if (std::optional<Blob> file = model_keeper_.file(ref)) {
    return *std::move(file);
  }
  const std::string owner = job_with_result(ref);
  const std::optional<Blob> weights = owner.empty() ? store_.blob(ref) : store_.weights(owner);
  if (!weights || weights->ref != ref) {
    throw Error(ErrorCode::kNotFound,
                "the blob " + ref.digest.hex() + " is not (or no longer) here");
  }
  return *weights;
}

bool JobResults::is_result(const BlobRef& ref) {
  return model_keeper_.has_file(ref) || !job_with_result(ref).empty();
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
  if (owners.size() == 1) {  // Of several, who knows whose it was?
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

std::string JobResults::job_with_result(const BlobRef& ref) {
  const std::unique_lock lock = scheduler_.lock();
  const std::vector<std::string>& all = scheduler_->jobs().all();
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const std::string& id) {
    const TrainingWork* const training = training_of(scheduler_.job_at(id));
    return training != nullptr && training->durable().result().ref == ref;
  });
  return found == all.rend() ? "" : *found;
}

}  // namespace gradmill::coordinator
