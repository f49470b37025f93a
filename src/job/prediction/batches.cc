#include "job/prediction/batches.h"

#include <algorithm>
#include <cstring>
#include <numeric>
#include <optional>
#include <string>

#include <fmt/core.h>

#include "job/task_output.h"
#include "model/formats/item_shard.h"
#include "model/formats/shard_blob.h"
#include "protocol/items.h"
#include "protocol/row_mark.h"
#include "protocol/worker_faults.h"

namespace gradmill::job {
namespace {

RawRows input_rows(const JobSpecification& specification, std::string_view shard_bytes) {
  if (specification.runs_backbone()) {
    return formats::view_item_shard(shard_bytes).items;
  }
  const formats::ShardView shard = formats::view_shard(shard_bytes);
  return {.elements = shard.has_floats ? ElementType::kFloat : ElementType::kByte,
          .rows = shard.rows,
          .features = shard.features,
          .values = shard.values};
}

std::vector<std::uint16_t> input_labels(const JobSpecification& specification,
                                        std::string_view shard_bytes) {
  if (specification.runs_backbone()) {
    return formats::view_item_shard(shard_bytes).labels;
  }
  const formats::ShardView shard = formats::view_shard(shard_bytes);
  std::vector<std::uint16_t> labels(shard.rows);
  std::memcpy(labels.data(), shard.labels.data(), labels.size() * sizeof(std::uint16_t));
  return labels;
}

/// Applies the label or RowMark of the row `merged.rows` of `all`, and counts that row.
void merge_row(const PredictionPlan& plan,
               std::uint16_t label,
               Predictions& all,
               MergedBatches& merged) {
  const std::uint64_t row = merged.rows++;
  const auto is = [&](RowMark mark) { return label == label_of(mark, plan.model.labels.size()); };
  if (is(RowMark::kIncomplete) || is(RowMark::kIncompleteNoLabel)) {
    mark_incomplete(all, plan.model.layout, row);
  }
  if (is(RowMark::kNoLabel) || is(RowMark::kIncompleteNoLabel)) {
    ++merged.unlabelled;
  } else if (plan.labelled) {
    const std::optional<RowPrediction> prediction = all.view(plan.model.layout).at(row);
    merged.unlabelled += prediction ? 0U : 1U;  // As in an evaluation, it is not scored.
    merged.misclassified += prediction && prediction->index != label ? 1U : 0U;
  }
}

}  // namespace

std::string predictions_defect(const ServedModel& model,
                               std::uint32_t rows,
                               std::string_view bytes) {
  const std::uint64_t expected = rows * model.layout.row_bytes();
  if (bytes.size() != expected) {
    return fmt::format(
        "sent predictions of {} bytes; {} rows have {}", bytes.size(), rows, expected);
  }
  try {
    check_predictions(unpacked(bytes, model.layout), rows, model);
  } catch (const Error& error) {
    return fmt::format("sent invalid predictions: {}", error.what());
  }
  return "";
}

BatchCutter::BatchCutter(std::span<const std::uint64_t> shard_rows)
    : bounds_(shard_rows.size() + 1) {
  std::partial_sum(shard_rows.begin(), shard_rows.end(), bounds_.begin() + 1);
}

Batch BatchCutter::cut(std::uint64_t first_row, std::uint32_t rows_max) const {
  const auto end = std::upper_bound(bounds_.begin(), bounds_.end(), first_row);
  const auto shard = static_cast<std::uint32_t>(end - bounds_.begin() - 1);
  return {.first_row = first_row,
          .rows = static_cast<std::uint32_t>(std::min<std::uint64_t>(rows_max, *end - first_row)),
          .shard = shard,
          .offset = first_row - bounds_[shard]};
}

Task batch_task(const std::shared_ptr<const JobSpecification>& specification,
                TaskKey key,
                const Batch& batch) {
  const ServedModel& model = specification->prediction()->model;
  Task task = {
      .key = key,
      .input = {.operation = model.layout.embedding > 0 ? Operation::kEmbed : Operation::kPredict,
                .weights = {model.file, nullptr},
                .shard = specification->shards[batch.shard]},
      .rows = batch.rows,
      .output_bytes_max = batch.rows * model.layout.row_bytes()};
  task.prepare = [specification, offset = batch.offset, rows = batch.rows](TaskInput& input,
                                                                           const BlobLoader& load) {
    input.batch_owner = load(input.shard).bytes;
    input.batch = row_range(input_rows(*specification, *input.batch_owner), offset, rows);
  };
  task.verify = [specification, rows = batch.rows](const TaskResult& result) {
    return predictions_defect(specification->prediction()->model, rows, *result.output.bytes);
  };
  if (model.backbone) {
    task.items = prediction_retry(model.layout);
  }
  return task;
}

Task embedding_task(const SourcePlan& plan, std::vector<FileContent> items) {
  const auto rows = static_cast<std::uint32_t>(items.size());
  ServedModel model;
  model.layout = embedding_layout(plan.backbone_info.embedding);
  model.backbone = plan.backbone_info;
  Task task = {.key = {},
               .input = {.operation = Operation::kEmbed,
                         .weights = {plan.backbone.value(), nullptr},
                         .embeds_for_training = true},
               .rows = rows,
               .output_bytes_max = rows * model.layout.row_bytes(),
               .items = prediction_retry(model.layout)};
  task.prepare = [items = std::move(items)](TaskInput& input, const BlobLoader& load) {
    ExtentReader reader(load);
    ItemBatch batch;
    for (const FileContent& item : items) {
      batch.add({reader.read(item, kItemBytesMax + 1)});
    }
    input.batch_owner = share_bytes(std::move(batch.records));
    input.batch = {ElementType::kItem, batch.rows, 1, *input.batch_owner};
  };
  task.verify = [model, rows](const TaskResult& result) {
    return predictions_defect(model, rows, *result.output.bytes);
  };
  return task;
}

MergedBatches merge_batches(const JobSpecification& specification,
                            std::span<const Batch> batches,
                            const BlobLoader& load) {
  const PredictionPlan& plan = *specification.prediction();
  MergedBatches merged;
  Predictions all;
  BlobRef shard;
  std::vector<std::uint16_t> labels;
  for (const Batch& batch : batches) {
    const PredictionsView predictions =
        unpacked(verified_bytes(batch.predictions), plan.model.layout);
    all.classes += predictions.classes;
    all.values += predictions.values;
    if (shard != specification.shards[batch.shard]) {
      shard = specification.shards[batch.shard];
      labels = input_labels(specification, *load(shard).bytes);
    }
    for (std::uint64_t row = batch.offset; row < batch.offset + batch.rows; ++row) {
      merge_row(plan, labels[row], all, merged);
    }
  }
  merged.predictions = make_blob(packed(all));
  return merged;
}

ItemRetry prediction_retry(const PredictionLayout& layout) {
  return {[layout](std::string_view output) { return find_worker_fault(unpacked(output, layout)); },
          [layout](std::string_view earlier, std::string_view later) {
            return packed(merge_attempts(unpacked(earlier, layout), unpacked(later, layout)));
          }};
}

}  // namespace gradmill::job
