#include "simulation/preparer.h"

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
                            const std::stop_token& stop) override {
    const job::StageContext context = {*specification.source(), load, stop};
    const Workload& workload = workload_of(context);
    job::WorkflowStep step = {{state.summary}};
    for (std::uint32_t round = 1; round <= 2 && step.tasks.empty(); ++round) {
      for (TaskKey key = {round, 0}; key.shard < workload.preparation->partitions; ++key.shard) {
        const std::string request = std::to_string(job::output_key(key));
        if (const auto done = state.outputs.find(job::output_key(key));
            done != state.outputs.end()) {
          require(*load(done->second).bytes == request, "identical_partitions", workload.id);
        } else {
          step.tasks.push_back({key, job::stage_input("echo", request, {}), 1, request.size()});
        }
      }
    }
    return step.tasks.empty() ? job::WorkflowStep{plan(context, {}, {})} : step;
  }

  std::shared_ptr<void> store(const Blob& /*blob*/) override { return nullptr; }

  job::EmbeddingWork read(const job::StageContext& context, std::vector<Blob>& blobs) override {
    const BlobRef chunk =
        blobs.emplace_back(make_blob(workload_of(context).preparation->items)).ref;
    job::EmbeddingWork work;
    for (std::uint64_t offset = 0; offset < chunk.bytes; ++offset) {
      work.batches.push_back({job::PendingItem{Digest(), {FileExtent{chunk, offset, 1}}}});
    }
    return work;
  }

  void cache(const job::StageContext& /*context*/,
             const job::EmbeddingWork& /*work*/,
             const job::EmbeddedBatches& /*batches*/) override {}

  job::Commit plan(const job::StageContext& context,
                   const job::EmbeddingWork& /*work*/,
                   const job::EmbeddedBatches& batches) override {
    const Workload& workload = workload_of(context);
    const std::string& items = workload.preparation->items;
    require(batches.size() == items.size(), "identical_embeddings", workload.id);
    for (const auto& [batch, output] : batches) {
      require(*context.load(output).bytes == embedding_output(items.substr(batch, 1)),
              "identical_embeddings",
              workload.id);
    }
    require_input(!workload.preparation->has_bad_data, "bad data");
    job::Commit commit = job::initial_commit(workload.planned(), context.load);
    commit.successor = job::Successor{workload.planned()};
    return commit;
  }

 private:
  [[nodiscard]] const Workload& workload_of(const job::StageContext& context) const {
    return workloads_.at(context.plan.options.at("workload"));
  }

  const std::map<std::string, Workload>& workloads_;
};

}  // namespace

std::shared_ptr<job::Preparer> make_preparer(const std::map<std::string, Workload>& workloads) {
  return std::make_shared<SimulatedPreparer>(workloads);
}

}  // namespace gradmill::simulation
