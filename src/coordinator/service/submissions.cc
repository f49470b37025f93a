#include "coordinator/service/submissions.h"

#include <chrono>
#include <utility>

#include "base/error.h"
#include "coordinator/service/job_intake.h"
#include "evaluation/trained_model.h"
#include "protocol/model_name.h"
#include "protocol/not_durable.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

void check_submit_options(const SubmitOptions& options, const JobSpecification& specification) {
  if (const PredictionPlan* const plan = specification.prediction(); !options.model.empty()) {
    if (plan == nullptr) {
      check_model_name(options.model);
    } else if (parse_model_reference(options.model).model != plan->model.model) {
      throw invalid_input(
          "a prediction job does not register a model and can only name the model that it uses");
    }
  }
  if (!is_valid(options.priority)) {
    throw invalid_input("the priority must be from -" + std::to_string(kPriorityMax) + " to " +
                        std::to_string(kPriorityMax) + " and the weight from 1 to " +
                        std::to_string(kWeightMax));
  }
}

bool has_options(const Job& job, const SubmitOptions& options) {
  // The digest of a prediction job has its version, by whatever name that was asked for.
  const bool has_model = job.specification->prediction() != nullptr || job.model == options.model;
  return has_model && job.priority == options.priority;
}

}  // namespace

std::vector<Digest> Submissions::submit(const std::string& id,
                                        const JobSpecification& specification,
                                        const SubmitOptions& options,
                                        const std::string& call) {
  check_specification(specification);
  evaluation::check_model_fits_file(specification);
  check_submit_options(options, specification);
  const auto shared = std::make_shared<const JobSpecification>(specification);
  const std::vector<BlobRef> blobs = shared->blobs();
  const auto submitted = [&] { return calls_.made(call) || has_job(id, specification, options); };
  std::shared_ptr<void> own_try = await_earlier_tries(id);
  {
    std::unique_lock lock = scheduler_.lock();
    if (submitted()) {
      own_try.reset();
      calls_.await_durable(lock, id);
      calls_.count_as_made(call);
      return {};
    }
    check_job_limit();
  }
  if (!options.model.empty() && !specification.prediction()) {
    model_keeper_.check_room(options.model);
  }
  calls_.check_store();
  BlobPin pin = blobs_.pin(shared->stored_blobs());
  std::vector<Digest> missing = blobs_.missing(blobs);
  if (!missing.empty()) {
    return missing;
  }
  std::shared_ptr<void> turn;
  SharedScheduler::Lock lock;
  try {
    turn = await_turn_to_check_model(specification, options.priority);
    JobSubmission submission = admit(id, shared);
    submission.model = options.model;
    submission.inputs = options.inputs;
    submission.priority = options.priority;
    submission.blob_pin = std::move(pin);
    lock = scheduler_.lock_running();
    if (!submitted()) {
      check_job_limit();
      calls_.ask(call,
                 [&](TimePoint now) { return scheduler_->submit(std::move(submission), now); });
    }
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kNotFound) {
      missing = unreadable(blobs);
    }
    if (missing.empty()) {
      throw;
    }
    return missing;
  }
  own_try.reset();
  calls_.await_durable(lock, id);
  calls_.count_as_made(call);
  return {};
}

bool Submissions::has_taken(const std::string& id, const std::string& call) {
  std::unique_lock lock = scheduler_.lock();
  if (!calls_.made(call)) {
    return false;
  }
  calls_.await_durable(lock, id);
  return true;
}

bool Submissions::has_job(const std::string& id,
                          const JobSpecification& specification,
                          const SubmitOptions& options) const {
  const Job* const job = scheduler_->find(id);
  if (job != nullptr && job->digest != job_digest(specification)) {
    throw invalid_input("job '" + id +
                        "' already exists with a different specification; use another --id");
  }
  if (job != nullptr && !has_options(*job, options)) {
    throw invalid_input("job '" + id +
                        "' already exists with a different --model, --priority or --weight; " +
                        "use another --id");
  }
  return job != nullptr;
}

std::shared_ptr<void> Submissions::await_earlier_tries(const std::string& id) {
  constexpr std::chrono::seconds kPatience{3};
  std::shared_ptr<void> turn = tries_.await_turn(id, FairLine::Clock::now() + kPatience);
  if (turn == nullptr) {
    throw NotDurableYet("the data of job '" + id + "' is still being validated and saved");
  }
  return turn;
}

std::shared_ptr<void> Submissions::await_turn_to_check_model(const JobSpecification& specification,
                                                             const JobPriority& priority) {
  constexpr std::uint64_t kLargeModel = 1U << 20U;
  // Clients wait for 30 s, of which some go for the job to become durable.
  constexpr std::chrono::seconds kPatience{20};
  const PredictionPlan* const plan = specification.prediction();
  if (plan == nullptr || plan->model.file.bytes < kLargeModel) {
    return nullptr;
  }
  std::shared_ptr<void> turn = model_checks_.await_turn(
      plan->model.file.digest, FairLine::Clock::now() + kPatience, std::to_string(priority.level));
  if (turn == nullptr) {
    throw Error(ErrorCode::kUnavailable,
                "too many jobs for this model are being submitted; try again");
  }
  return turn;
}

JobSubmission Submissions::admit(const std::string& id,
                                 const std::shared_ptr<const JobSpecification>& specification) {
  const BlobLoader load = [this](const BlobRef& input) {
    static_cast<void>(scheduler_.lock_running());  // Reading gigabytes must not delay a shutdown.
    return blobs_.get(input);
  };
  if (!specification->prediction()) {
    return admit_job(id, specification, load);
  }
  const BlobRef& ref = specification->prediction()->model.file;
  const std::optional<Blob> file = model_keeper_.file(ref);
  if (!file) {
    throw Error(ErrorCode::kNotFound,
                "the job's model, " + specification->prediction()->model.model + '@' +
                    std::to_string(specification->prediction()->model.version) + ", was not found");
  }
  return admit_prediction(id, specification, *file, load);
}

std::vector<Digest> Submissions::unreadable(const std::vector<BlobRef>& refs) {
  std::vector<Digest> digests;
  for (const BlobRef& ref : refs) {
    if (!blobs_.find(ref)) {
      digests.push_back(ref.digest);
    }
  }
  return digests;
}

void Submissions::check_job_limit() const {
  // There may be more than that: it may have been lowered at the last start.
  if (const std::size_t jobs = scheduler_->jobs().all().size() - scheduler_->jobs().ended().size();
      jobs >= jobs_max_) {
    throw Error(ErrorCode::kUnavailable,
                "the coordinator has reached its job limit: " + std::to_string(jobs) +
                    " are unfinished, and its --max-jobs is " + std::to_string(jobs_max_));
  }
}

}  // namespace gradmill::coordinator
