#include "pipeline/embed/item_embedding.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "job/prediction/batches.h"
#include "ml/parameter_bytes.h"
#include "protocol/items.h"

namespace gradmill::pipeline {
namespace {

/// The items of one task. It fits in one call.
struct PendingBatch {
  std::vector<Digest> keys{};
  std::vector<FileContent> contents{};
};

struct EmbeddingWork {
  std::vector<Digest> keys{};           ///< Of all items.
  std::vector<BlobRef> cached{};        ///< Segments with the embeddings that were in the cache.
  std::vector<PendingBatch> batches{};  ///< The others, without duplicates.
};

auto as_tuple(MaybeConst<PendingBatch> auto& batch) { return std::tie(batch.keys, batch.contents); }
auto as_tuple(MaybeConst<EmbeddingWork> auto& work) {
  return std::tie(work.keys, work.cached, work.batches);
}

EmbeddingWork find_work(std::vector<FileContent> items,
                        InputKind input,
                        const EmbeddingCache& cache,
                        StageRunner& runner) {
  EmbeddingWork work;
  ExtentReader reader(runner.loader());
  for (const FileContent& item : items) {
    work.keys.push_back(sha256(reader.read(item, kItemBytesMax + 1)));
  }
  std::set<Digest> unseen(work.keys.begin(), work.keys.end());
  // The job keeps a copy, because the cache may evict them, and a new leader has another cache.
  const Embeddings cached = cache.find(unseen);
  for (const Blob& segment : encode_segments(cached)) {
    work.cached.push_back(runner.keep(std::string(*segment.bytes)));
  }
  std::uint64_t batch_bytes = 0;
  for (std::size_t n = 0; n < items.size(); ++n) {
    if (unseen.erase(work.keys[n]) == 0 || cached.contains(work.keys[n])) {
      continue;
    }
    const std::uint64_t bytes = kItemHeaderBytes + content_size(items[n]);
    const std::size_t rows = work.batches.empty() ? 0 : work.batches.back().keys.size();
    if (rows == 0 || rows >= item_task_rows(input, rows, batch_bytes) ||
        batch_bytes + bytes > kCallBytesMax) {
      work.batches.emplace_back();
      batch_bytes = 0;
    }
    batch_bytes += bytes;
    work.batches.back().keys.push_back(work.keys[n]);
    work.batches.back().contents.push_back(std::move(items[n]));
  }
  return work;
}

/// Reads the `outputs` of tasks, and adds their embeddings to the cache.
ItemEmbeddings load_and_cache(const EmbeddingWork& work,
                              std::uint32_t width,
                              const job::TaskOutputs& outputs,
                              const BlobLoader& load,
                              const EmbeddingCache& cache) {
  ItemEmbeddings all = {.width = width};
  for (const auto& [batch, ref] : outputs) {
    const Blob output = load(ref);
    const PredictionsView rows = unpacked(*output.bytes, embedding_layout(width));
    for (std::size_t n = 0; n < rows.rows(); ++n) {
      const Digest& key = work.batches.at(batch).keys.at(n);
      if (const std::optional<RowError> error = rows.error_at(n)) {
        all.errors[key] = *error;
      } else {
        all.computed[key] = ml::parameters_from<float>(rows.part(n, 1).values);
      }
    }
  }
  try {
    cache.add(all.computed);
  } catch (const Error& error) {
    all.cache_failure = error.what();
  }
  return all;
}

}  // namespace

ItemEmbeddings embed_items(const SourcePlan& plan,
                           const std::function<std::vector<FileContent>()>& list_items,
                           const EmbeddingCacheOptions& cache_options,
                           JobStageRunner& runner) {
  const EmbeddingCache cache(cache_options, plan);
  const InputKind input = plan.backbone_info.input;
  const std::uint32_t width = plan.backbone_info.embedding;
  const auto work = std::make_shared<const EmbeddingWork>(decode_binary<EmbeddingWork>(
      runner.once([&] { return encode_binary(find_work(list_items(), input, cache, runner)); })));

  job::WorkflowStep& step = runner.step();
  step.commit.summary.items = 0;
  for (const PendingBatch& batch : work->batches) {
    step.commit.summary.items += batch.keys.size();
  }
  step.counted = &job::Summary::items_done;
  step.results_per_call = input == InputKind::kImage ? 128 : 16;
  step.on_results = [work, width, cache](const job::TaskOutputs& outputs, const BlobLoader& load) {
    static_cast<void>(load_and_cache(*work, width, outputs, load, cache));
  };
  const auto make_task = [&](std::uint32_t n) {
    return job::embedding_task(plan, work->batches[n].contents);
  };
  job::TaskOutputs outputs;
  for (const BlobRef& output : runner.await(work->batches.size(), make_task)) {
    outputs.emplace(outputs.size(), output);
  }

  ItemEmbeddings all = load_and_cache(*work, width, outputs, runner.loader(), cache);
  all.backbone = plan.backbone;
  all.keys = work->keys;
  const std::set<Digest> keys(all.keys.begin(), all.keys.end());
  for (const BlobRef& segment : work->cached) {
    all.cached.merge(find_in_segment(*runner.load(segment).bytes, keys, width));
  }
  return all;
}

}  // namespace gradmill::pipeline
