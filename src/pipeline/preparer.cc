#include "pipeline/preparer.h"

#include <algorithm>

#include "base/stop.h"
#include "job/execution/kinds.h"
#include "model/formats/shard_blob.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/embed/head_training.h"
#include "pipeline/split/split.h"
#include "pipeline/vision/cnn_job.h"
#include "pipeline/vision/image_decoding.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "pipeline/workflow/table_workflow.h"
#include "table/profile/table_codec.h"

namespace gradmill::pipeline {
namespace {

class DataPreparer final : public job::Preparer {
 public:
  DataPreparer(EmbeddingCacheOptions cache, BlobSink store, std::shared_ptr<Buckets> buckets)
      : cache_(std::move(cache)), store_(std::move(store)), buckets_(std::move(buckets)) {}

  job::WorkflowStep advance(const JobSpecification& specification,
                            const job::DurableState& state,
                            const BlobLoader& load,
                            const std::stop_token& stop) override {
    return JobStageRunner::replay(state, load, buckets_.get(), stop, [&](JobStageRunner& runner) {
      if (const PredictionPlan* const prediction = specification.prediction()) {
        predict_partitions(*prediction, runner, runner.step());
        return;
      }
      const SourcePlan& plan = *specification.source();
      Manifest manifest = Manifest::decode(*runner.load(plan.manifest).bytes);
      add_objects(manifest, runner);
      TrainingOptions options = parse_training_options(plan.options, plan.precedent);
      options.feature_bytes_max = manifest.limits.feature_bytes;
      options.stop = stop;
      TrainingJob job = manifest.images.empty() ? prepare_table(plan, manifest, options, runner)
                                                : prepare_images(plan, manifest, options, runner);
      Digest& identity = job.specification.training().table.validation_rows;
      identity = manifest.validation_rows.value_or(identity);
      succeed_with(std::move(job), stop, runner.step().commit);
    });
  }

  std::shared_ptr<void> store(const Blob& blob) override { return store_(blob); }

 private:
  [[nodiscard]] TrainingJob prepare_table(const SourcePlan& plan,
                                          const Manifest& manifest,
                                          const TrainingOptions& options,
                                          JobStageRunner& runner) const {
    const BlobFiles files(manifest.contents, runner.loader(), manifest.limits.table_bytes);
    if (plan.backbone) {
      EncodedTable encoded = encode_table(
          {manifest, options, files, plan.backbone_info.embedding, plan.backbone}, runner);
      ItemEmbeddings embeddings =
          embed_items(plan, [&] { return table_texts(encoded); }, cache_, runner);
      return make_text_training_job(
          std::move(encoded), options, std::move(embeddings), runner.loader());
    }
    // The stages of a small table take less time than sending them to nodes would.
    LocalStageRunner here(1, options.stop, runner.loader());
    const auto has_many_ranges = [&](const std::vector<std::string>& paths) {
      return has_ranges(paths, manifest, kPartitionsOfLargeTable, runner.loader());
    };
    const bool is_large =
        has_many_ranges(manifest.files.training) || has_many_ranges(manifest.files.validation);
    return make_table_job({manifest, options, files},
                          is_large ? static_cast<StageRunner&>(runner) : here);
  }

  [[nodiscard]] TrainingJob prepare_images(const SourcePlan& plan,
                                           const Manifest& manifest,
                                           const TrainingOptions& options,
                                           JobStageRunner& runner) const {
    if (plan.trains_network) {
      runner.step().commit.summary.rows = manifest.images.size();
      runner.step().counted = &job::Summary::rows_done;
      return plan_cnn_job(plan, manifest, options, runner);
    }
    const auto list_images = [&] {
      std::vector<FileContent> images;
      std::ranges::transform(manifest.images, std::back_inserter(images), &ManifestImage::content);
      return images;
    };
    return make_image_training_job(
        manifest, options, embed_items(plan, list_images, cache_, runner));
  }

  /// Stores the inputs of a planned job, and replaces `commit` with the one that starts that job.
  void succeed_with(TrainingJob planned, const std::stop_token& stop, job::Commit& commit) const {
    planned.specification.training().table.schema =
        planned.blobs.emplace_back(make_blob(table::encode_schema(planned.schema))).ref;
    const BlobLoader load = loader_of(planned.blobs);
    job::Successor successor = {
        define_planned_job(std::move(planned.specification), load, planned.stored_rows)};
    for (const Blob& blob : planned.blobs) {
      throw_if_stopped(stop);
      successor.pins.push_back(store_(blob));
    }
    const std::uint64_t items = commit.summary.items;
    commit = job::initial_commit(successor.definition, load);
    commit.summary.items = commit.summary.items_done = items;
    commit.successor = std::move(successor);
  }

  const EmbeddingCacheOptions cache_;
  const BlobSink store_;
  const std::shared_ptr<Buckets> buckets_;
};

}  // namespace

std::shared_ptr<job::Preparer> make_preparer(EmbeddingCacheOptions cache,
                                             BlobSink store,
                                             std::shared_ptr<Buckets> buckets) {
  return std::make_shared<DataPreparer>(std::move(cache), std::move(store), std::move(buckets));
}

void check_source(const JobSpecification& specification, const BlobLoader& load) {
  if (const PredictionPlan* const prediction = specification.prediction()) {
    const auto source = PredictionSource::decode(*load(prediction->source.value()).bytes);
    require_input(source.input.blobs() == specification.shards && !prediction->model.backbone,
                  "the job's source does not match its shards or its model");
    return;
  }
  const auto& plan = std::get<SourcePlan>(specification.plan);
  const TrainingOptions options = parse_training_options(plan.options, plan.precedent);
  require_input(plan.trains_network == options.trains_image_network() &&
                    (!plan.trains_network || plan.backbone.has_value() == options.fine_tune),
                "the job's options do not match its plan");
  const Manifest manifest = Manifest::decode(*load(plan.manifest).bytes);
  if (manifest.blobs() != specification.shards) {
    throw invalid_input("the job's shards are not the blobs of its manifest");
  }
  if (plan.backbone ? describe_backbone(load(*plan.backbone)) != plan.backbone_info
                    : manifest.images.empty() == plan.trains_network) {
    throw invalid_input("the backbone does not match the job specification");
  }
}

BucketUse bucket_use(const JobSpecification& specification, const BlobLoader& load) {
  PredictionSource source;
  if (const PredictionPlan* const plan = specification.prediction();
      plan != nullptr && plan->source) {
    source = PredictionSource::decode(*load(*plan->source).bytes);
  } else if (specification.source() != nullptr) {
    source.input = Manifest::decode(*load(specification.source()->manifest).bytes);
  }
  return {source.input.sources, source.destination};
}

job::Definition define_planned_job(JobSpecification specification,
                                   const BlobLoader& load,
                                   const std::map<BlobRef, std::uint64_t>& known_rows) {
  job::Definition definition = {std::make_shared<const JobSpecification>(std::move(specification)),
                                {}};
  for (const BlobRef& shard : definition.specification->shards) {
    definition.shard_rows.push_back(known_rows.contains(shard)
                                        ? known_rows.at(shard)
                                        : formats::view_shard(*load(shard).bytes).rows);
  }
  return definition;
}

void register_data_stages() {
  register_table_stages();
  register_prediction_stages();
  register_image_stages();
}

}  // namespace gradmill::pipeline
