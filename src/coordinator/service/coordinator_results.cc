// Blobs that clients fetch, and the results of jobs that they have taken.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/core/kinds/training.h"
#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {

Blob Coordinator::get_blob(const BlobRef& ref) {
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

bool Coordinator::is_result(const BlobRef& ref) {
  return model_keeper_.has_file(ref) || !job_with_result(ref).empty();
}

void Coordinator::note_taken(const BlobRef& ref) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> owners;
  for (const std::string& id : scheduler_.jobs().all()) {
    const Job& job = job_at(id);
    const TrainingWork* const training = training_of(job);
    if (training != nullptr && has_ended(job.state) && training->durable().result().ref == ref) {
      owners.push_back(id);
    }
  }
  if (owners.size() == 1) {  // Of several, who knows whose it was?
    spend(owners.front());
  }
}

void Coordinator::note_taken(const std::string& job) {
  const std::lock_guard lock(mutex_);
  spend(job);
}

void Coordinator::spend(const std::string& job) {
  if (scheduler_.result_taken(job)) {
    journal_.add(0, ResultTaken{job});
  }
}

std::string Coordinator::job_with_result(const BlobRef& ref) {
  const std::lock_guard lock(mutex_);
  const std::vector<std::string>& all = scheduler_.jobs().all();
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const std::string& id) {
    const TrainingWork* const training = training_of(job_at(id));
    return training != nullptr && training->durable().result().ref == ref;
  });
  return found == all.rend() ? "" : *found;
}

}  // namespace gradmill::coordinator
