#include "pipeline/predict/prediction_job.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "model/formats/shard_blob.h"
#include "pipeline/predict/evaluation.h"
#include "pipeline/predict/item_sharder.h"
#include "protocol/model_name.h"
#include "protocol/row_mark.h"
#include "protocol/specification_check.h"

namespace gradmill::pipeline {
namespace {

constexpr std::uint64_t kBytesOfJobShard = std::uint64_t{4} << 20U;
constexpr std::uint32_t kBatchRows = 4096;

std::uint32_t batch_rows_of(std::uint32_t asked,
                            std::uint32_t preferred,
                            ElementType elements,
                            const ServedModel& model) {
  const std::uint32_t most = batch_rows_max(elements, model);
  if (asked > most) {
    throw invalid_option(
        "batch_size",
        fmt::format("{} rows of {} features are too many; at most {} fit in a task",
                    asked,
                    model.features,
                    most));
  }
  return asked > 0 ? asked : std::min(preferred, most);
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

/// Returns the class index or RowMark of each of `rows` rows, and appends the label warnings to
/// `job`. Calls truth_of(model name) only if the plan is labelled.
std::vector<std::uint16_t> job_labels(std::size_t rows,
                                      const model::Rows& incomplete,
                                      const PredictionPlan& plan,
                                      const auto& truth_of,
                                      PredictionJob& job) {
  const ServedModel& model = plan.model;
  std::vector<std::uint16_t> labels(rows);
  if (plan.labelled) {
    const GroundTruth truth = truth_of(version_reference(model.model, model.version));
    for (std::size_t row = 0, n = 0; row < rows; ++row) {
      labels[row] = n < truth.rows.size() && truth.rows[n] == row
                        ? truth.values.labels.at(n++)
                        : label_for(RowMark::kNoLabel, row, model);
    }
    job.warnings.insert(job.warnings.end(), truth.warnings.begin(), truth.warnings.end());
  }
  for (const std::uint32_t row : incomplete) {
    const bool counts = labels[row] != label_of(RowMark::kNoLabel, model.labels.size());
    labels[row] =
        label_for(counts ? RowMark::kIncomplete : RowMark::kIncompleteNoLabel, row, model);
  }
  return labels;
}

/// Chooses the batch size if the plan has none, and validates the plan.
void complete_plan(PredictionPlan& plan, ElementType elements, std::uint32_t preferred_rows) {
  plan.batch_rows = batch_rows_of(plan.batch_rows, preferred_rows, elements, plan.model);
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

std::vector<Blob> text_row_shards(const ItemBatch& items,
                                  const model::Signature& signature,
                                  const std::vector<std::uint16_t>& labels,
                                  std::uint32_t batch_rows) {
  ItemSharder sharder(batch_rows);
  auto label = labels.begin();
  for (const ItemView& item : split_items(items.records)) {
    sharder.add(
        item, signature.takes_items() ? text_item(std::string(item.bytes)).name : "", *label++);
  }
  return sharder.finish();
}

JobSpecification prediction_specification(PredictionPlan plan, const std::vector<Blob>& shards) {
  JobSpecification specification = {std::move(plan), std::vector<BlobRef>(shards.size())};
  std::ranges::transform(shards, specification.shards.begin(), &Blob::ref);
  check_specification(specification);
  return specification;
}

}  // namespace

PredictionJob make_prediction_job(const PredictionInput& input,
                                  const model::Signature& signature,
                                  PredictionPlan plan) {
  if (!input.is_table()) {
    PredictionJob job = make_item_job(input.items, std::move(plan));
    job.warnings.insert(job.warnings.begin(), input.warnings.begin(), input.warnings.end());
    return job;
  }
  PredictionJob job;
  job.warnings = input.warnings;
  if (const std::string& weight = signature.encoder.header().weight;
      plan.labelled && !weight.empty()) {
    job.warnings.push_back(
        {.code = "unweighted_validation",
         .column = weight,
         .message = "a prediction job counts rows, so its accuracy ignores sample weights"});
  }
  const auto truth_of = [&](const std::string& name) {
    return ground_truth(input, signature, name);
  };
  const auto labels = [&] {
    return job_labels(input.rows(), input.incomplete, plan, truth_of, job);
  };
  if (signature.backbone) {
    const ItemBatch items = signature.items(input.table, model::rows_from(0, input.rows()));
    complete_plan(plan,
                  ElementType::kItem,
                  item_task_rows(signature.backbone->input, items.rows, items.records.size()));
    job.blobs = text_row_shards(items, signature, labels(), plan.batch_rows);
  } else {
    ml::Shard all = signature.features(input.table, model::rows_from(0, input.rows()));
    complete_plan(plan, model::raw_rows(all).elements, kBatchRows);
    all.labels = labels();
    job.blobs = feature_shards(all, plan.batch_rows);
  }
  const SharedBytes& details = input.details.bytes();
  if (details) {
    plan.row_details = BlobRef{sha256(*details), details->size()};
  }
  job.specification = prediction_specification(plan, job.blobs);
  if (plan.row_details) {
    job.blobs.push_back({*plan.row_details, details});
  }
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
  std::uint64_t text_bytes = 0;
  for (const Item& item : items) {
    text_bytes += model.backbone->input == InputKind::kText ? item.read().size() : 0;
  }
  complete_plan(
      plan, ElementType::kItem, item_task_rows(model.backbone->input, items.size(), text_bytes));
  PredictionJob job;
  const auto truth_of = [&](const std::string& name) {
    return ground_truth(items, model.labels, name);
  };
  const std::vector<std::uint16_t> labels = job_labels(items.size(), {}, plan, truth_of, job);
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

}  // namespace gradmill::pipeline
