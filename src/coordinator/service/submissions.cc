#include "coordinator/service/submissions.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "coordinator/service/job_intake.h"
#include "evaluation/trained_model.h"
#include "ml/server_optimizer.h"
#include "ml/topology.h"
#include "ml/training_rule.h"
#include "protocol/model_name.h"
#include "protocol/not_durable.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

// Small models may train beside each other however small the cache is.
constexpr std::uint64_t kRoomForWeightsMin = std::uint64_t{64} << 20U;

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

/// Returns the memory that a training job holds while it is not running: the current and best
/// weights, the server optimiser's state, and an ensemble's members that are not merged yet.
std::uint64_t checkpoint_memory(const JobSpecification& job) {
  if (job.prediction() != nullptr) {
    return 0;
  }
  const auto& [rule, server] = std::tie(job.training().rule, job.training().server);
  const std::uint64_t weight = ml::element_bytes(rule.precision);
  const std::uint64_t moments = server.optimizer == ml::ServerOptimizer::kAdam       ? 2
                                : server.optimizer == ml::ServerOptimizer::kMomentum ? 1
                                                                                     : 0;
  return ml::network_count(rule) * ml::parameter_count(rule.topology) *
         ((job.is_ensemble() ? 3 : 2) * weight + moments * sizeof(double));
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
  }
  data_.check_size(blobs);
  {
    const std::unique_lock lock = scheduler_.lock();
    check_room_for_a_job(specification, options.priority);
  }
  if (!options.model.empty() && !specification.prediction()) {
    model_keeper_.check_room(options.model);
  }
  calls_.check_store();
  std::vector<Digest> missing = data_.blobs().pin(blobs);
  if (!missing.empty()) {
    data_.prepare_room(blobs, options.priority);
    return missing;
  }
  std::shared_ptr<void> turn;
  SharedScheduler::Lock lock;
  try {
    turn = await_turn_to_check_model(specification, options.priority);
    JobSubmission submission = admit(id, shared);
    submission.model = options.model;
    submission.priority = options.priority;
    submission.blob_pin = data_.store_blobs(submission.blobs);
    lock = scheduler_.lock_running();
    if (submitted()) {
      data_.blobs().unpin(blobs);
    } else {
      check_room_for_a_job(specification, options.priority);
      data_.adopt(id);
      calls_.ask(call,
                 [&](TimePoint now) { return scheduler_->submit(std::move(submission), now); });
    }
  } catch (const std::exception&) {
    data_.blobs().unpin(blobs);
    collector_.request();  // Some of the blobs may have been stored.
    throw;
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
  if (!specification->prediction()) {
    return admit_job(id, specification, data_.blobs());
  }
  const BlobRef& ref = specification->prediction()->model.file;
  const std::optional<Blob> file = model_keeper_.file(ref);
  if (!file) {
    throw Error(ErrorCode::kNotFound,
                "the job's model, " + specification->prediction()->model.model + '@' +
                    std::to_string(specification->prediction()->model.version) + ", was not found");
  }
  return admit_prediction(id, specification, *file, data_.blobs());
}

void Submissions::check_room_for_a_job(const JobSpecification& specification,
                                       const JobPriority& priority) const {
  // There may be more than that: it may have been lowered at the last start.
  if (const std::size_t jobs = scheduler_->jobs().all().size() - scheduler_->jobs().ended().size();
      jobs >= jobs_max_) {
    throw Error(ErrorCode::kUnavailable,
                "the coordinator has reached its job limit: " + std::to_string(jobs) +
                    " are unfinished, and its --max-jobs is " + std::to_string(jobs_max_));
  }
  std::set<BlobRef> models;  // Prediction jobs share them.
  const auto more_bytes = [&](const JobSpecification& job) -> std::uint64_t {
    if (const PredictionPlan* const plan = job.prediction()) {
      return models.insert(plan->model.file).second ? plan->model.file.bytes : 0;
    }
    return checkpoint_memory(job);
  };
  std::uint64_t held = 0;
  bool is_most_urgent = true;
  for (const std::string& id : scheduler_->jobs().all()) {
    const Job& job = scheduler_.job_at(id);
    held += has_ended(job.state) ? 0 : more_bytes(*job.specification);
    is_most_urgent =
        is_most_urgent && (has_ended(job.state) || job.priority.level < priority.level);
  }
  const std::uint64_t room = std::max(data_.bytes_max(), kRoomForWeightsMin);
  const std::uint64_t more = more_bytes(specification);
  // A job alone is taken whatever its size, since no waiting would help it. Less urgent ones cannot
  // give their room back, so it is overdrawn for their betters, and for jobs within an even share.
  const bool may_overdraw =
      held == 0 || more <= room / jobs_max_ || (is_most_urgent && more <= room && held / 2 <= room);
  if (!may_overdraw && more > room - std::min(held, room)) {
    throw Error(ErrorCode::kUnavailable,
                "the coordinator has too little memory for the job's weights of " +
                    std::to_string(more) + " bytes: unfinished jobs use " + std::to_string(held) +
                    " of " + std::to_string(room) +
                    "; wait for jobs to finish, or raise its --cache-bytes");
  }
}

}  // namespace gradmill::coordinator
