#include "job/workflow/preparation_kind.h"

#include <utility>

#include <fmt/format.h>

#include "base/binary_codec.h"
#include "base/overload.h"
#include "job/planted.h"
#include "job/prediction/batches.h"
#include "job/workflow/reading_kind.h"
#include "protocol/items.h"

namespace gradmill::job {
namespace {

// An output below kWorkOutput holds the embeddings of that batch. Those above are the work's blobs.
constexpr std::uint64_t kWorkOutput = std::uint64_t{1} << 32U;

constexpr std::size_t kOpenBatchesMax = 1024;

std::size_t batches_per_cache_update(InputKind input) {
  return input == InputKind::kImage ? 128 : 16;
}

using WorkPtr = std::shared_ptr<const EmbeddingWork>;

Task embedding_task(const SourcePlan& plan, const WorkPtr& work, std::uint32_t batch) {
  const auto rows = static_cast<std::uint32_t>(work->batches[batch].size());
  ServedModel model;
  model.layout = embedding_layout(plan.backbone_info.embedding);
  model.backbone = plan.backbone_info;
  const auto gather = [work, batch](TaskInput& input, const BlobLoader& load) {
    ExtentReader reader(load);
    ItemBatch items;
    for (const PendingItem& item : work->batches[batch]) {
      items.add({reader.read(item.content, kItemBytesMax + 1)});
    }
    input.batch_owner = share_bytes(std::move(items.records));
    input.batch = {ElementType::kItem, items.rows, 1, *input.batch_owner};
  };
  return {
      .key = {1, batch},
      .input = {.operation = Operation::kEmbedWhole, .weights = {plan.backbone.value(), nullptr}},
      .rows = rows,
      .output_bytes_max = rows * model.layout.row_bytes(),
      .prepare = gather,
      .verify =
          [model, rows](const TaskResult& result) {
            return predictions_defect(model, rows, *result.output.bytes);
          },
      .items = prediction_retry(model.layout)};
}

class PreparationKind final : public ReadingKind {
 public:
  PreparationKind(const Definition& definition,
                  const DurableState& state,
                  std::shared_ptr<Preparer> preparer)
      : ReadingKind(state),
        plan_(definition.specification, definition.specification->source()),
        preparer_(std::move(preparer)) {
    for (const auto& [key, output] : state.outputs) {
      if (key == kWorkOutput) {
        saved_work_ = output;
      } else if (key < kWorkOutput && !planted("embeddings-forgotten")) {
        embedded_[static_cast<std::uint32_t>(key)] = output;
      }
    }
  }

  void handle(Event event, TimePoint /*now*/, Effects& effects) override {
    std::visit(Overload{[&](Started& first) { start(first, effects); },
                        [&](TaskFinished& task) { finished(task, effects); },
                        [&](TaskDiverged&) {
                          effects.outcome = Outcome{
                              false, "internal", "nodes reported that an embedding diverged"};
                        },
                        [&](Committed&) { acknowledged(effects); },
                        [](auto&) {}},
               event);
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("batch {} of the embeddings", key.shard + 1);
  }

 private:
  void start(const Started& event, Effects& effects) {
    started(event);
    if (saved_work_) {
      compute(
          effects,
          [this, ref = *saved_work_](Preparer& /*preparer*/, const StageContext& context) -> Step {
            const auto work = std::make_shared<const EmbeddingWork>(
                decode_binary<EmbeddingWork>(*context.load(ref).bytes));
            return [this, work](Effects& later) {
              work_ = work;
              embed(later);
            };
          });
    } else {
      count_start(effects, [this](Effects& later) { read(later); });
    }
  }

  void read(Effects& effects) {
    compute(effects, [this](Preparer& preparer, const StageContext& context) -> Step {
      std::vector<Blob> blobs;
      const auto work = std::make_shared<const EmbeddingWork>(preparer.read(context, blobs));
      blobs.insert(blobs.begin(), make_blob(encode_binary(*work)));
      return [this, work, blobs](Effects& later) {
        work_ = work;
        for (const std::vector<PendingItem>& batch : work->batches) {
          summary().items += batch.size();
        }
        Commit& change = commit(later, [this](Effects& last) { embed(last); });
        reset_starts(change);
        for (std::size_t n = 0; n < blobs.size(); ++n) {
          change.outputs[kWorkOutput + n] = blobs[n];
        }
      };
    });
  }

  /// Starts further tasks or, once all embeddings are durable, the last stage.
  void embed(Effects& effects) {
    for (; next_batch_ < work_->batches.size() && open_batches_ < kOpenBatchesMax; ++next_batch_) {
      if (!embedded_.contains(next_batch_)) {
        effects.tasks.push_back(embedding_task(*plan_, work_, next_batch_));
        ++open_batches_;
      }
    }
    if (open_batches_ == 0) {
      count_start(effects, [this](Effects& later) { plan(later); });
    } else if (uncached_.size() >= batches_per_cache_update(plan_->backbone_info.input)) {
      compute(effects,
              [work = work_, batches = std::exchange(uncached_, {})](
                  Preparer& preparer, const StageContext& context) -> Step {
                preparer.cache(context, *work, batches);
                return [](Effects& /*later*/) {};
              });
    }
  }

  void finished(const TaskFinished& task, Effects& effects) {
    const std::uint32_t batch = task.key.shard;
    const Blob output = make_blob(std::string(*task.result.output.bytes));
    summary().items_done += work_->batches[batch].size();
    const auto on_durable = [this, batch, ref = output.ref](Effects& later) {
      embedded_[batch] = uncached_[batch] = ref;
      --open_batches_;
      embed(later);
    };
    commit(effects, on_durable).outputs[batch] = output;
  }

  void plan(Effects& effects) {
    compute(effects,
            [work = work_, batches = embedded_, items = summary().items](
                Preparer& preparer, const StageContext& context) -> Step {
              Commit planned = preparer.plan(context, *work, batches);
              planned.summary.items = planned.summary.items_done = items;
              return [planned](Effects& later) { later.commits.push_back(planned); };
            });
  }

  void compute(Effects& effects,
               const std::function<Step(Preparer&, const StageContext&)>& stage) const {
    read_data(effects,
              [stage, source = plan_, preparer = preparer_](const BlobLoader& load,
                                                            const std::stop_token& stop) {
                return stage(*preparer, {*source, load, stop});
              });
  }

  const std::shared_ptr<const SourcePlan> plan_;
  const std::shared_ptr<Preparer> preparer_;
  std::optional<BlobRef> saved_work_;
  WorkPtr work_ = std::make_shared<const EmbeddingWork>();
  std::uint32_t next_batch_ = 0;
  std::size_t open_batches_ = 0;  // Started, but not durable.
  EmbeddedBatches embedded_;
  EmbeddedBatches uncached_;
};

}  // namespace

std::unique_ptr<Kind> make_preparation_kind(const Definition& definition,
                                            const DurableState& state,
                                            std::shared_ptr<Preparer> preparer) {
  return std::make_unique<PreparationKind>(definition, state, std::move(preparer));
}

}  // namespace gradmill::job
