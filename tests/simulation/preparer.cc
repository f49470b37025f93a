#include "simulation/preparer.h"

#include "job/prediction/batches.h"
#include "job/stage.h"
#include "simulation/world.h"

namespace gradmill::simulation {
namespace {

class SimulatedPreparer final : public job::Preparer {
 public:
  explicit SimulatedPreparer(const std::map<std::string, Workload>& workloads)
      : workloads_(workloads) {}

  job::WorkflowStep advance(const JobSpecification& specification,
                            const job::DurableState& state,
                            const BlobLoader& load,
                            const std::stop_token& /*stop*/) override {
    const SourcePlan& plan = *specification.source();
    const Workload& workload = workloads_.at(plan.options.at("workload"));
    job::WorkflowStep step =
        plan.backbone ? embed(plan, workload, state, load) : read_partitions(workload, state, load);
    if (step.tasks.empty() && step.commit.outputs.empty()) {
      require_input(!workload.preparation->has_bad_data, "bad data");
      step.commit = job::initial_commit(workload.planned(), load);
      step.commit.summary.items = step.commit.summary.items_done = state.summary.items;
      step.commit.successor = job::Successor{workload.planned()};
    }
    return step;
  }

  std::shared_ptr<void> store(const Blob& /*blob*/) override { return nullptr; }

 private:
  static job::WorkflowStep read_partitions(const Workload& workload,
                                           const job::DurableState& state,
                                           const BlobLoader& load) {
    job::WorkflowStep step = {{state.summary}};
    for (std::uint32_t round = 1; round <= 2 && step.tasks.empty(); ++round) {
      for (TaskKey key = {round, 0}; key.index < workload.preparation->partitions; ++key.index) {
        const std::string request = std::to_string(job::output_key(key));
        if (const auto done = state.outputs.find(job::output_key(key));
            done != state.outputs.end()) {
          const BlobRef payload = state.outputs.at(job::output_key(key, job::kFirstPayloadPart));
          require(*load(done->second).bytes == request && *load(payload).bytes == request,
                  "identical_partitions",
                  workload.id);
        } else {
          step.tasks.push_back({key, job::stage_input("echo", request, {}), 1, request.size()});
        }
      }
    }
    return step;
  }

  /// The first step stores the items, and the second embeds each in a task.
  static job::WorkflowStep embed(const SourcePlan& plan,
                                 const Workload& workload,
                                 const job::DurableState& state,
                                 const BlobLoader& load) {
    const std::string& items = workload.preparation->items;
    const Blob chunk = make_blob(items);
    job::WorkflowStep step = {.commit = {state.summary}, .counted = &job::Summary::items_done};
    step.commit.summary.items = items.size();
    step.on_results = [](const job::TaskOutputs& /*outputs*/, const BlobLoader& /*load*/) {};
    if (!state.outputs.contains(job::output_key({1, 0}))) {
      step.commit.outputs[job::output_key({1, 0})] = chunk;
    }
    for (TaskKey key = {2, 0}; key.index < items.size(); ++key.index) {
      if (const auto done = state.outputs.find(job::output_key(key)); done != state.outputs.end()) {
        require(*load(done->second).bytes == embedding_output(items.substr(key.index, 1)),
                "identical_embeddings",
                workload.id);
      } else {
        const FileContent item = {FileExtent{chunk.ref, key.index, 1}};
        step.tasks.emplace_back(job::embedding_task(plan, {item})).key = key;
      }
    }
    return step;
  }

  const std::map<std::string, Workload>& workloads_;
};

}  // namespace

std::shared_ptr<job::Preparer> make_preparer(const std::map<std::string, Workload>& workloads) {
  return std::make_shared<SimulatedPreparer>(workloads);
}

}  // namespace gradmill::simulation
