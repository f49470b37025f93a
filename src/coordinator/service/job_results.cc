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
  const std::optional<Blob> weights = read_.find(ref, [&] { return store_.blob(ref); });
  if (!weights) {
    throw Error(ErrorCode::kNotFound, "the blob " + ref.digest.hex() + " was not found");
  }
  return *weights;
}

Blob JobResults::lend_blob(const BlobRef& ref, const std::string& caller) {
  // What goes in a piece or two is not held for long, and shall not wait for what is.
  constexpr std::uint64_t kSmall = 2U << 20U;
  if (ref.bytes <= kSmall || blobs_.find(ref.digest)) {
    return get_blob(ref);
  }
  return downloads_.lend(ref, caller, [&] { return get_blob(ref); });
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
