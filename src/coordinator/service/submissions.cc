#include "coordinator/service/submissions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "coordinator/service/job_intake.h"
#include "model/evaluation/trained_model.h"
#include "pipeline/predict/stored_output.h"
#include "pipeline/preparer.h"
#include "pipeline/read/item_set.h"
#include "protocol/model_name.h"
#include "protocol/node_status.h"
#include "protocol/not_durable.h"
#include "protocol/output_place.h"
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
  if (options.output != StoredOutput()) {
    require_input(specification.prediction() != nullptr,
                  "only a prediction job writes a stored file");
    pipeline::check_stored_output(options.output, specification.prediction()->model);
  }
  check_run_info(options.run);
  if (!is_valid(options.priority)) {
    throw invalid_input(
        fmt::format("the priority must be from -{0} to {0} and the weight from 1 to {1}",
                    kPriorityMax,
                    kWeightMax));
  }
}

/// Rejects an output that could not be written before the rows are predicted, instead of
/// afterwards.
void check_output_support(const StoredOutput& output,
                          const PredictionPlan& plan,
                          BlobRepository& blobs) {
  if (output.interval) {
    static_cast<void>(evaluation::PredictionIntervals(
        formats::decode_model(blobs.get(plan.model.file).bytes, "the model"), *output.interval));
  }
  try {
    if (!plan.source && !output.name.empty() &&
        pipeline::format_of_output(output.name) == pipeline::OutputFormat::kParquet) {
      table::check_parquet_support();
    }
  } catch (const Error& error) {
    throw with_context("the coordinator cannot write the output", error);
  }
}

/// Several table files can only have come from a directory, unlike images or arrays with labels.
void check_stored_output_place(const std::string& output, const std::vector<FileRef>& inputs) {
  if (!output.empty() && !is_s3_url(output)) {
    check_output_outside(
        output, inputs, std::ranges::all_of(inputs, pipeline::is_text_table_name, &FileRef::name));
  }
}

/// A prefix is still empty while another job is on its way to writing there.
void check_no_other_writer(const std::string& output, const Scheduler& scheduler) {
  if (!is_s3_url(output)) {
    return;
  }
  for (const Job* const job : scheduler.jobs()) {
    const std::string& other = job->options.output.name;
    if (is_s3_url(other) && (is_within(output, other) || is_within(other, output)) &&
        (!has_ended(job->state) || job->end.resumable)) {
      throw invalid_input(
          fmt::format("job '{}' writes to {}; choose another output, or cancel or delete that job",
                      job->id,
                      plain_line(other)));
    }
  }
}

void check_nodes_exist(const NodeFilter& filter, const Scheduler& scheduler) {
  const std::vector<const Node*> members = scheduler.nodes();
  for (const std::string& name : filter) {
    const auto matches = [&](const Node* node) {
      return allows_node({name}, node->hello.name, node->address);
    };
    if (name.empty() || std::none_of(members.begin(), members.end(), matches)) {
      throw unknown_node_error(name);
    }
  }
}

/// NodeHello::runtime or NodeHello::finetune_runtime.
using RuntimeField = std::string NodeHello::*;

/// Counts the live nodes that a job may use, by runtime.
std::map<std::string, int> count_runtimes(RuntimeField runtime,
                                          const NodeFilter& filter,
                                          const Scheduler& scheduler) {
  std::map<std::string, int> counts;
  for (const Node* const node : scheduler.nodes()) {
    if (node->state == NodeState::kAlive && allows_node(filter, node->hello.name, node->address)) {
      ++counts[node->hello.*runtime];
    }
  }
  return counts;
}

/// Returns the runtime that most of these nodes have. Throws if none has one.
std::string most_common_runtime(RuntimeField runtime,
                                const NodeFilter& filter,
                                const Scheduler& scheduler) {
  std::map<std::string, int> counts = count_runtimes(runtime, filter, scheduler);
  counts.erase("");
  const bool trains = runtime == &NodeHello::finetune_runtime;
  const auto may_become_usable = [&](const Node* node) {
    return node->state != NodeState::kLeft &&
           (!node->last_contact || !(node->hello.*runtime).empty()) &&
           allows_node(filter, node->hello.name, node->address);
  };
  if (counts.empty() && std::ranges::any_of(scheduler.nodes(), may_become_usable)) {
    // Clients retry this error. After a restart, they can be faster than the first heartbeats.
    throw Error(ErrorCode::kUnavailable,
                fmt::format("no node that can {} is responding; see gradmill node list",
                            trains ? "train image networks" : "run pretrained models"));
  }
  if (counts.empty() && trains) {
    throw no_finetune_node_error(!filter.empty());
  }
  if (counts.empty()) {
    throw Error(ErrorCode::kFailed,
                fmt::format("no {}node can run pretrained models; run {} on the nodes and restart "
                            "them (with autoscaling, set --min-nodes 1)",
                            filter.empty() ? "" : "selected ",
                            kInstallPretrained));
  }
  return std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; })
      ->first;
}

/// Sets SourcePlan::runtime. Throws if the job needs a runtime that its nodes lack.
void choose_runtime(JobSpecification& job, const NodeFilter& filter, const Scheduler& scheduler) {
  auto* const source = std::get_if<SourcePlan>(&job.plan);
  if (source != nullptr && source->trains_network) {
    source->runtime = most_common_runtime(&NodeHello::finetune_runtime, filter, scheduler);
  } else if (source != nullptr && source->backbone) {
    source->runtime = most_common_runtime(&NodeHello::runtime, filter, scheduler);
  } else if (job.runs_backbone() &&
             !count_runtimes(&NodeHello::runtime, filter, scheduler).empty()) {
    // A prediction job accepts any runtime, and may wait for a first node.
    most_common_runtime(&NodeHello::runtime, filter, scheduler);
  }
}

/// Returns the ID if a user has chosen it. Otherwise the name is that of the model, with a number
/// above those of the other jobs, as in churn-3.
std::string default_run_name(const JobAdded& added, const Scheduler& scheduler) {
  if (!added.job.starts_with("job-")) {
    return added.job;
  }
  constexpr std::size_t kModelBytesMax = 64;
  const PredictionPlan* const plan = added.definition.specification->prediction();
  const std::string& model = plan != nullptr ? plan->model.model : added.options.model;
  const std::string prefix = fmt::format("{}{}-",
                                         plan != nullptr ? "predict-" : "",
                                         model.empty() ? "fit" : model.substr(0, kModelBytesMax));
  std::uint64_t last = 0;
  for (const Job* const job : scheduler.jobs()) {
    if (const std::string_view name = job->options.run.name; name.starts_with(prefix)) {
      last = std::max<std::uint64_t>(
          last, parse_integer<std::uint32_t>(name.substr(prefix.size())).value_or(0));
    }
  }
  return prefix + std::to_string(last + 1);
}

bool has_options(const Job& job, const SubmitOptions& options) {
  // A prediction job's digest covers the model version, whichever alias selected it.
  const bool has_model =
      job.definition.specification->prediction() != nullptr || job.options.model == options.model;
  return has_model && job.options.priority == options.priority &&
         job.options.nodes == options.nodes && job.options.output == options.output;
}

/// The checks that need no state of the coordinator.
void check_submission(const JobSpecification& specification, const SubmitOptions& options) {
  check_specification(specification);
  evaluation::check_model_fits_file(specification);
  check_submit_options(options, specification);
}

}  // namespace

std::vector<Digest> Submissions::submit(const std::string& id,
                                        const JobSpecification& specification,
                                        const SubmitOptions& options,
                                        const std::string& call) {
  check_submission(specification, options);
  const auto shared = std::make_shared<JobSpecification>(specification);
  const std::vector<BlobRef> blobs = options.with_own_blobs(shared->blobs());
  const auto submitted = [&] {
    return calls_.accepted_at(call) || has_job(id, specification, options);
  };
  std::shared_ptr<void> id_guard = lock_id(id);
  {
    std::unique_lock lock = scheduler_.lock();
    if (submitted()) {
      id_guard.reset();
      calls_.await_durable(lock, id);
      calls_.store_key(call);
      return {};
    }
    check_nodes_exist(options.nodes, *scheduler_);
    choose_runtime(*shared, options.nodes, *scheduler_);
    check_job_limit();
  }
  if (!options.model.empty() && !specification.prediction()) {
    durable_registry_.check_capacity(options.model);
  }
  calls_.check_store();
  blobs_.store().check_space();
  BlobPin pin = blobs_.pin(options.with_own_blobs(shared->stored_blobs()));
  if (const SourcePlan* const plan = specification.source(); plan != nullptr && plan->backbone) {
    // The client has no copy of a registered backbone, so report its corruption by name.
    static_cast<void>(durable_registry_.file(*plan->backbone));
  }
  std::vector<Digest> missing = blobs_.missing(blobs);
  if (!missing.empty()) {
    return missing;
  }
  SharedScheduler::Lock lock;
  try {
    JobAdded submission = admit(id, shared);
    check_inputs_and_output(specification, options.output);
    submission.options = options;
    submission.is_named = !options.run.name.empty();
    std::vector<FileRef> inputs = options.inputs;
    if (options.more_inputs) {
      inputs.append_range(parse_input_list(*blobs_.get(*options.more_inputs).bytes));
      submission.options.more_input_count = inputs.size() - options.inputs.size();
    }
    check_stored_output_place(options.output.name, inputs);
    submission.blob_pin = std::move(pin);
    lock = scheduler_.lock_running();
    if (!submitted()) {
      check_job_limit();
      check_no_other_writer(options.output.name, *scheduler_);
      if (options.run.name.empty()) {
        submission.options.run.name = default_run_name(submission, *scheduler_);
      }
      calls_.apply(call,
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
  id_guard.reset();
  calls_.await_durable(lock, id);
  calls_.store_key(call);
  return {};
}

void Submissions::check_inputs_and_output(const JobSpecification& specification,
                                          const StoredOutput& output) {
  const pipeline::BucketUse use =
      pipeline::bucket_use(specification, std::bind_front(&BlobRepository::get, &blobs_));
  for (const std::string& url : use.read) {
    buckets_.check_read(url);
  }
  const std::string written = is_s3_url(output.name) ? output.name : "";
  const PredictionPlan* const plan = specification.prediction();
  require_input(plan == nullptr || !plan->source || use.written == written,
                "the job's source does not match its output");
  if (!written.empty()) {
    buckets_.check_write(written);
    for (const std::string& url : use.read) {
      check_output_outside(written, url);
    }
    check_empty_prefix(buckets_, written);
  }
  if (plan != nullptr) {
    check_output_support(output, *plan, blobs_);
  }
}

std::string Submissions::bucket_use_text(const JobSpecification& specification,
                                         const SubmitOptions& options) {
  std::string text;
  try {
    for (const std::string& url :
         pipeline::bucket_use(specification, std::bind_front(&BlobRepository::get, &blobs_)).read) {
      text += " reads " + url;
    }
  } catch (const Error& error) {  // The job was submitted before, and has released its inputs.
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
  }
  return is_s3_url(options.output.name) ? text + " writes " + options.output.name : text;
}

void Submissions::check_runtime() {
  const std::unique_lock lock = scheduler_.lock();
  most_common_runtime(&NodeHello::runtime, {}, *scheduler_);
}

bool Submissions::has_taken(const std::string& id, const std::string& call) {
  std::unique_lock lock = scheduler_.lock();
  if (!calls_.accepted_at(call)) {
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
    throw invalid_input(fmt::format(
        "job '{}' already exists with a different specification; use another --id", id));
  }
  if (job != nullptr && !has_options(*job, options)) {
    throw invalid_input(
        fmt::format("job '{}' already exists with a different --model, --node, --priority, "
                    "--share or stored output; use another --id",
                    id));
  }
  return job != nullptr;
}

std::shared_ptr<void> Submissions::lock_id(const std::string& id) {
  constexpr std::chrono::seconds kLockTimeout{3};
  std::shared_ptr<void> guard = ids_.lock(id, TimePoint::clock::now() + kLockTimeout);
  if (guard == nullptr) {
    throw NotDurableYet(fmt::format("the data of job '{}' is still being validated and saved", id));
  }
  return guard;
}

JobAdded Submissions::admit(const std::string& id,
                            const std::shared_ptr<const JobSpecification>& specification) {
  if (const PredictionPlan* const plan = specification->prediction()) {
    const std::shared_ptr<const ModelRegistry> registry = durable_registry_.registry();
    const std::vector<const ModelVersion*> versions = registry->with_file(plan->model.file);
    // Reading the file reports corruption now instead of failing the job later.
    if (versions.empty() || !durable_registry_.file(plan->model.file)) {
      throw Error(
          ErrorCode::kNotFound,
          fmt::format(
              "the job's model, {}@{}, was not found", plan->model.model, plan->model.version));
    }
    check_model_matches(plan->model, *versions.front());
  }
  return admit_job(id, specification, [this](const BlobRef& input) {
    static_cast<void>(scheduler_.lock_running());  // Reading gigabytes must not delay a shutdown.
    return blobs_.get(input);
  });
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
  if (const std::size_t jobs = scheduler_->unfinished_jobs(); jobs >= limits_.unfinished) {
    throw Error(ErrorCode::kUnavailable,
                fmt::format("the coordinator has reached its job limit: {} are unfinished, and its "
                            "--max-jobs is {}",
                            jobs,
                            limits_.unfinished));
  }
  if (const std::size_t jobs = scheduler_->unfetched_jobs(TimePoint::clock::now());
      jobs >= limits_.unfetched) {
    // Like an exceeded quota, this lasts until a user acts, so clients must not retry.
    throw Error(ErrorCode::kNotAllowed,
                fmt::format("the coordinator keeps {} unfetched results, and its --max-unfetched "
                            "is {}; fetch them with gradmill job output, delete the jobs whose "
                            "results were downloaded over HTTP, or run gradmill gc "
                            "--discard-unfetched TIME",
                            jobs,
                            limits_.unfetched));
  }
}

}  // namespace gradmill::coordinator
