#include "pipeline/preparer.h"

#include <algorithm>

#include "base/stop.h"
#include "job/kinds.h"
#include "ml/parameter_bytes.h"
#include "model/formats/shard_blob.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/embed/head_training.h"
#include "pipeline/vision/cnn_job.h"
#include "pipeline/vision/image_decoding.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "pipeline/workflow/partitioned_training.h"
#include "protocol/items.h"
#include "table/table_codec.h"

namespace gradmill::pipeline {
namespace {

/// What the stages of a job start from.
struct SourceData {
  explicit SourceData(const job::StageContext& context)
      : load([&context](const BlobRef& ref) {
          throw_if_stopped(context.stop);
          return context.load(ref);
        }),
        manifest(Manifest::decode(*load(context.plan.manifest).bytes)),
        options(parse_training_options(context.plan.options)) {
    options.feature_bytes_max = manifest.limits.feature_bytes;
    options.stop = context.stop;
    options.slots = manifest.limits.slots;
  }

  [[nodiscard]] DataSet read_tables() const { return manifest.read_tables(options, load); }

  BlobLoader load;
  Manifest manifest;
  TrainingOptions options;
};

std::vector<job::PendingItem> image_items(const SourceData& source) {
  ExtentReader reader(source.load);
  std::vector<job::PendingItem> items;
  for (const ManifestImage& image : source.manifest.images) {
    items.push_back({sha256(reader.read(image.content, kItemBytesMax + 1)), image.content});
  }
  return items;
}

/// Appends the chunks that hold the texts to `blobs`.
std::vector<job::PendingItem> text_items(const SourceData& source,
                                         std::uint32_t width,
                                         std::vector<Blob>& blobs) {
  std::set<std::string> values =
      preview_training_job(source.read_tables(), source.options, width).texts;
  values.emplace();
  ItemSet texts;
  std::ranges::transform(values, std::back_inserter(texts), text_item);
  const PackedItems packed = pack_items(texts);
  std::ranges::transform(packed.chunks, std::back_inserter(blobs), packed.load);
  std::vector<job::PendingItem> items;
  for (std::size_t n = 0; n < texts.size(); ++n) {
    items.push_back({sha256(texts[n].read()), packed.contents[n]});
  }
  return items;
}

std::vector<std::vector<job::PendingItem>> split_into_batches(std::vector<job::PendingItem> items,
                                                              InputKind input) {
  std::vector<std::vector<job::PendingItem>> batches;
  std::uint64_t batch_bytes = 0;
  for (job::PendingItem& item : items) {
    std::uint64_t bytes = kItemHeaderBytes;
    for (const FileExtent& extent : item.content) {
      bytes += extent.bytes;
    }
    if (batches.empty() ||
        batches.back().size() >= item_task_rows(input, batches.back().size(), batch_bytes) ||
        batch_bytes + bytes > kCallBytesMax) {
      batches.emplace_back();
      batch_bytes = 0;
    }
    batch_bytes += bytes;
    batches.back().push_back(std::move(item));
  }
  return batches;
}

class DataPreparer final : public job::Preparer {
 public:
  DataPreparer(EmbeddingCacheOptions cache, BlobSink store)
      : cache_(std::move(cache)), store_(std::move(store)) {}

  job::WorkflowStep advance(const JobSpecification& specification,
                            const job::DurableState& state,
                            const BlobLoader& load,
                            const std::stop_token& stop) override {
    return replay(state, load, stop, [&](StageRunner& runner, job::WorkflowStep& step) {
      if (const PredictionPlan* const prediction = specification.prediction()) {
        predict_partitions(*prediction, runner, step);
        return;
      }
      const job::StageContext context = {*specification.source(), load, stop};
      const SourceData source(context);
      if (context.plan.trains_network) {
        step.commit.summary.rows = source.manifest.images.size();
        step.counts_rows = true;
        step.commit = succeed_with(
            plan_cnn_job(context.plan, source.manifest, source.options, runner), source);
        return;
      }
      const auto read_whole = [&] { return plan_and_encode(source.read_tables(), source.options); };
      step.commit = succeed_with(
          plan_and_encode_partitions(source.manifest, source.options, runner, read_whole), source);
    });
  }

  std::shared_ptr<void> store(const Blob& blob) override { return store_(blob); }

  job::EmbeddingWork read(const job::StageContext& context, std::vector<Blob>& blobs) override {
    const SourceData source(context);
    const BackboneInfo& backbone = context.plan.backbone_info;
    std::vector<job::PendingItem> items = source.manifest.images.empty()
                                              ? text_items(source, backbone.embedding, blobs)
                                              : image_items(source);
    job::EmbeddingWork work;
    std::ranges::transform(items, std::back_inserter(work.keys), &job::PendingItem::key);
    std::set<Digest> unseen(work.keys.begin(), work.keys.end());
    // The job keeps a copy, because the cache may evict them, and a new leader has another cache.
    const Embeddings cached = EmbeddingCache(cache_, context.plan).find(unseen);
    for (const Blob& segment : encode_segments(cached)) {
      work.cached.push_back(blobs.emplace_back(segment).ref);
    }
    std::erase_if(items, [&](const job::PendingItem& item) {
      return unseen.erase(item.key) == 0 || cached.contains(item.key);
    });
    work.batches = split_into_batches(std::move(items), backbone.input);
    return work;
  }

  void cache(const job::StageContext& context,
             const job::EmbeddingWork& work,
             const job::EmbeddedBatches& batches) override {
    static_cast<void>(load_and_cache(context, work, batches));
  }

  job::Commit plan(const job::StageContext& context,
                   const job::EmbeddingWork& work,
                   const job::EmbeddedBatches& batches) override {
    const SourceData source(context);
    ItemEmbeddings embeddings = load_and_cache(context, work, batches);
    embeddings.keys = work.keys;
    const std::set<Digest> keys(work.keys.begin(), work.keys.end());
    for (const BlobRef& segment : work.cached) {
      embeddings.cached.merge(find_in_segment(*source.load(segment).bytes, keys, embeddings.width));
    }
    return succeed_with(
        source.manifest.images.empty()
            ? make_text_training_job(source.read_tables(), source.options, std::move(embeddings))
            : make_image_training_job(source.manifest, source.options, embeddings),
        source);
  }

 private:
  [[nodiscard]] ItemEmbeddings load_and_cache(const job::StageContext& context,
                                              const job::EmbeddingWork& work,
                                              const job::EmbeddedBatches& batches) const {
    ItemEmbeddings all = {context.plan.backbone.value(), context.plan.backbone_info.embedding};
    for (const auto& [batch, ref] : batches) {
      throw_if_stopped(context.stop);
      const Blob output = context.load(ref);
      const PredictionsView rows = unpacked(*output.bytes, embedding_layout(all.width));
      for (std::size_t n = 0; n < rows.rows(); ++n) {
        const Digest& key = work.batches.at(batch).at(n).key;
        if (const std::optional<RowError> error = rows.error_at(n)) {
          all.errors[key] = *error;
        } else {
          all.computed[key] = ml::parameters_from<float>(rows.part(n, 1).values);
        }
      }
    }
    try {
      EmbeddingCache(cache_, context.plan).add(all.computed);
    } catch (const Error& error) {
      all.cache_failure = error.what();
    }
    return all;
  }

  [[nodiscard]] job::Commit succeed_with(TrainingJob planned, const SourceData& source) const {
    TableOrigin& origin = planned.specification.training().table;
    origin.validation_rows = source.manifest.validation_rows.value_or(origin.validation_rows);
    origin.schema = planned.blobs.emplace_back(make_blob(table::encode_schema(planned.schema))).ref;
    const BlobLoader load = loader_of(planned.blobs);
    job::Successor successor = {define_planned_job(std::move(planned.specification), load)};
    for (const Blob& blob : planned.blobs) {
      throw_if_stopped(source.options.stop);
      successor.pins.push_back(store_(blob));
    }
    job::Commit commit = job::initial_commit(successor.definition, load);
    commit.successor = std::move(successor);
    return commit;
  }

  const EmbeddingCacheOptions cache_;
  const BlobSink store_;
};

}  // namespace

std::shared_ptr<job::Preparer> make_preparer(EmbeddingCacheOptions cache, BlobSink store) {
  register_data_stages();
  return std::make_shared<DataPreparer>(std::move(cache), std::move(store));
}

void check_source(const JobSpecification& specification, const BlobLoader& load) {
  if (const PredictionPlan* const prediction = specification.prediction()) {
    const auto source = PredictionSource::decode(*load(prediction->source.value()).bytes);
    require_input(source.input.blobs() == specification.shards && !prediction->model.backbone,
                  "the job's source does not match its shards or its model");
    return;
  }
  const auto& plan = std::get<SourcePlan>(specification.plan);
  const TrainingOptions options = parse_training_options(plan.options);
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

job::Definition define_planned_job(JobSpecification specification, const BlobLoader& load) {
  job::Definition definition = {std::make_shared<const JobSpecification>(std::move(specification)),
                                {}};
  for (const BlobRef& shard : definition.specification->shards) {
    definition.shard_rows.push_back(formats::view_shard(*load(shard).bytes).rows);
  }
  return definition;
}

void register_data_stages() {
  register_training_stages();
  register_prediction_stages();
  register_image_stages();
}

}  // namespace gradmill::pipeline
