#include "engine/predict/prediction_job.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "engine/encode/item_sharder.h"
#include "model/formats/shard_blob.h"
#include "protocol/model_name.h"
#include "protocol/row_mark.h"
#include "protocol/specification_check.h"

namespace gradmill::engine {
namespace {

constexpr std::uint64_t kBytesOfJobShard = std::uint64_t{4} << 20U;
constexpr std::uint32_t kBatchRows = 4096;

std::uint32_t batch_rows_of(std::uint32_t asked, ElementType elements, const ServedModel& model) {
  const std::uint32_t most = batch_rows_max(elements, model);
  if (asked > most) {
    throw invalid_input(
        fmt::format("--batch-size: {} rows of {} features are too many; at most {} fit in a task",
                    asked,
                    model.features,
                    most));
  }
  return asked > 0
             ? asked
             : std::min(model.backbone ? item_batch_rows(model.backbone->input) : kBatchRows, most);
}

/// Returns the number of rows per shard, which is a positive multiple of the batch size.
std::uint32_t shard_rows_of(std::uint64_t row_bytes, std::uint32_t batch_rows) {
  const std::uint64_t batches = kBytesOfJobShard / (row_bytes * batch_rows);
  return static_cast<std::uint32_t>(std::max<std::uint64_t>(1, batches) * batch_rows);
}

/// Copies `rows` consecutive rows, starting at `first`, into a new shard.
ml::Shard part_of(const ml::Shard& all, std::size_t first, std::uint32_t rows) {
  ml::Shard shard;
  shard.rows = rows;
  shard.features = all.features;
  shard.labels.assign(all.labels.data() + first, all.labels.data() + first + rows);
  shard.classes = std::uint32_t{*std::max_element(shard.labels.begin(), shard.labels.end())} + 1;
  std::visit(
      [&](const auto& values) {
        shard.values = std::vector(values.data() + first * all.features,
                                   values.data() + (first + rows) * all.features);
      },
      all.values);
  return shard;
}

std::uint16_t label_for(RowMark mark, std::size_t row, const ServedModel& model) {
  const std::size_t label = label_of(mark, model.labels.size());
  if (label >= formats::kClassesMax) {
    throw invalid_input(
        fmt::format("row {} has a missing value, which prediction jobs do not support for a model "
                    "with {} classes",
                    row + 1,
                    model.labels.size()));
  }
  return static_cast<std::uint16_t>(label);
}

/// Returns the class index or RowMark of each row, and appends warnings to `notes`.
std::vector<std::uint16_t> job_labels(const table::Table& table,
                                      const model::Rows& incomplete,
                                      const model::Signature& signature,
                                      const PredictionPlan& plan,
                                      std::vector<std::string>& notes) {
  const ServedModel& model = plan.model;
  std::vector<std::uint16_t> labels(table.rows());
  if (plan.labelled) {
    const model::Rows places = model::rows_from(0, table.rows());
    const model::Rows labelled = signature.labelled_rows(table);
    labels = signature.ground_truth(table, places).labels;
    for (const std::uint32_t row : places) {
      if (!std::binary_search(labelled.begin(), labelled.end(), row)) {
        labels[row] = label_for(RowMark::kNoLabel, row, model);
      }
    }
    const std::vector<std::string> warnings =
        label_warnings(version_reference(model.model, model.version), signature, table, labelled);
    notes.insert(notes.end(), warnings.begin(), warnings.end());
  }
  for (const std::uint32_t row : incomplete) {
    const bool counts = labels[row] != label_of(RowMark::kNoLabel, model.labels.size());
    labels[row] =
        label_for(counts ? RowMark::kIncomplete : RowMark::kIncompleteNoLabel, row, model);
  }
  return labels;
}

/// Chooses the batch size if the plan has none, and validates the plan.
void complete_plan(PredictionPlan& plan, ElementType elements) {
  plan.batch_rows = batch_rows_of(plan.batch_rows, elements, plan.model);
  check_prediction_plan(plan);
}

std::vector<Blob> feature_shards(const ml::Shard& all, std::uint32_t batch_rows) {
  const bool is_bytes = std::holds_alternative<std::vector<std::uint8_t>>(all.values);
  const std::uint32_t shard_rows =
      shard_rows_of(all.features * (is_bytes ? 1 : sizeof(float)), batch_rows);
  std::vector<Blob> shards;
  for (std::size_t first = 0; first < all.rows; first += shard_rows) {
    const auto rows =
        static_cast<std::uint32_t>(std::min<std::size_t>(shard_rows, all.rows - first));
    shards.push_back(make_blob(formats::encode_shard(part_of(all, first, rows))));
  }
  return shards;
}

std::vector<Blob> text_row_shards(const table::Table& table,
                                  const model::Signature& signature,
                                  const std::vector<std::uint16_t>& labels,
                                  std::uint32_t batch_rows) {
  const ItemBatch items = signature.items(table, model::rows_from(0, table.rows()));
  ItemSharder sharder(batch_rows);
  auto label = labels.begin();
  for (const ItemView& item : split_items(items.records)) {
    sharder.add(
        item, signature.takes_items() ? text_item(std::string(item.bytes)).name : "", *label++);
  }
  return sharder.finish();
}

std::string unlabelled_warning(std::size_t unlabelled, std::size_t rows) {
  return fmt::format(
      "rows without a label: {} of {}; they are excluded from the metrics", unlabelled, rows);
}

std::vector<std::string> item_job_warnings(std::span<const Item> items,
                                           const std::vector<std::uint16_t>& labels,
                                           const ServedModel& model) {
  std::vector<std::string> lines;
  const std::size_t classes = model.labels.size();
  if (const auto count = std::ranges::count(labels, label_of(RowMark::kNoLabel, classes));
      count > 0) {
    lines.push_back(unlabelled_warning(static_cast<std::size_t>(count), items.size()));
  }
  const auto unknown = std::ranges::find(labels, label_of(RowMark::kUnknownLabel, classes));
  if (unknown != labels.end()) {
    constexpr std::size_t kQuotedBytesMax = 60;
    const Item& example = items[static_cast<std::size_t>(unknown - labels.begin())];
    lines.push_back(
        fmt::format("rows with a label unknown to {}: {} of {}, such as {}; they count as wrong",
                    version_reference(model.model, model.version),
                    std::ranges::count(labels, *unknown),
                    items.size(),
                    quoted_value(example.label, kQuotedBytesMax)));
  }
  return lines;
}

JobSpecification prediction_specification(PredictionPlan plan, const std::vector<Blob>& shards) {
  JobSpecification specification = {std::move(plan), std::vector<BlobRef>(shards.size())};
  std::ranges::transform(shards, specification.shards.begin(), &Blob::ref);
  check_specification(specification);
  return specification;
}

}  // namespace

std::vector<std::string> label_warnings(const std::string& model,
                                        const model::Signature& signature,
                                        const table::Table& table,
                                        const model::Rows& labelled) {
  std::vector<std::string> lines;
  if (labelled.size() < table.rows()) {
    lines.push_back(unlabelled_warning(table.rows() - labelled.size(), table.rows()));
  }
  if (const std::string unknown = signature.unknown_labels(table, labelled); !unknown.empty()) {
    lines.push_back("rows with a label unknown to " + model + ": " + unknown);
  }
  return lines;
}

PredictionJob make_prediction_job(const table::Table& table,
                                  const model::Rows& incomplete,
                                  const model::Signature& signature,
                                  PredictionPlan plan) {
  PredictionJob job;
  if (!signature.text_columns.empty()) {
    complete_plan(plan, ElementType::kItem);
    job.blobs = text_row_shards(table,
                                signature,
                                job_labels(table, incomplete, signature, plan, job.notes),
                                plan.batch_rows);
  } else if (plan.model.backbone) {
    throw invalid_input(
        fmt::format("model '{}' takes images or texts, not table rows", plan.model.model));
  } else {
    ml::Shard all = signature.features(table, model::rows_from(0, table.rows()));
    complete_plan(plan, model::raw_rows(all).elements);
    all.labels = job_labels(table, incomplete, signature, plan, job.notes);
    job.blobs = feature_shards(all, plan.batch_rows);
  }
  job.notes.insert(job.notes.end(), table.notes.begin(), table.notes.end());
  job.specification = prediction_specification(std::move(plan), job.blobs);
  return job;
}

PredictionJob make_item_job(std::span<const Item> items, PredictionPlan plan) {
  const ServedModel& model = plan.model;
  if (!model.backbone || model.backbone->input == InputKind::kTextTable) {
    throw invalid_input(
        fmt::format("model '{}' takes table rows, not images or texts", model.model));
  }
  if (items.empty()) {
    throw invalid_input("there are no images or texts to predict");
  }
  complete_plan(plan, ElementType::kItem);
  PredictionJob job;
  std::vector<std::uint16_t> labels(items.size());
  if (plan.labelled) {
    std::ranges::transform(
        items, labels.begin(), [&](const Item& item) { return item_label(item, model.labels); });
    job.notes = item_job_warnings(items, labels, model);
  }
  ItemSharder sharder(plan.batch_rows);
  for (std::size_t row = 0; row < items.size(); ++row) {
    const std::string content = items[row].read();
    sharder.add({.bytes = content}, items[row].name, labels[row]);
  }
  job.blobs = sharder.finish();
  job.specification = prediction_specification(std::move(plan), job.blobs);
  return job;
}

PredictionPlan embedding_plan(ServedModel model) {
  return {.model = as_embedder(std::move(model))};
}

}  // namespace gradmill::engine
