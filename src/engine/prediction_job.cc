#include "engine/prediction_job.h"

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
  return asked > 0 ? asked : std::min(kBatchRows, most);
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

}  // namespace

std::vector<std::string> label_warnings(const std::string& model,
                                        const model::Signature& signature,
                                        const table::Table& table,
                                        const model::Rows& labelled) {
  std::vector<std::string> lines;
  if (labelled.size() < table.rows()) {
    lines.push_back(
        fmt::format("rows without a label: {} of {}; they are excluded from the metrics",
                    table.rows() - labelled.size(),
                    table.rows()));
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
  const ServedModel& model = plan.model;
  const model::Rows places = model::rows_from(0, table.rows());
  ml::Shard all = signature.features(table, places);
  const bool is_bytes = std::holds_alternative<std::vector<std::uint8_t>>(all.values);
  plan.batch_rows =
      batch_rows_of(plan.batch_rows, is_bytes ? ElementType::kByte : ElementType::kFloat, model);
  PredictionJob job;
  JobSpecification& specification = job.specification;
  check_prediction_plan(plan);
  specification.plan = plan;
  all.labels.resize(all.rows);
  if (plan.labelled) {
    const model::Rows labelled = signature.labelled_rows(table);
    all.labels = signature.ground_truth(table, places).labels;
    for (const std::uint32_t row : places) {
      if (!std::binary_search(labelled.begin(), labelled.end(), row)) {
        all.labels[row] = label_for(RowMark::kNoLabel, row, model);
      }
    }
    job.notes =
        label_warnings(version_reference(model.model, model.version), signature, table, labelled);
  }
  for (const std::uint32_t row : incomplete) {
    const bool counts = all.labels[row] != label_of(RowMark::kNoLabel, model.labels.size());
    all.labels[row] =
        label_for(counts ? RowMark::kIncomplete : RowMark::kIncompleteNoLabel, row, model);
  }
  job.notes.insert(job.notes.end(), table.notes.begin(), table.notes.end());
  const std::uint64_t row_bytes = std::uint64_t{model.features} * (is_bytes ? 1 : sizeof(float));
  const std::uint32_t shard_rows = shard_rows_of(row_bytes, plan.batch_rows);
  for (std::size_t first = 0; first < all.rows; first += shard_rows) {
    const auto rows =
        static_cast<std::uint32_t>(std::min<std::size_t>(shard_rows, all.rows - first));
    Blob blob = make_blob(formats::encode_shard(part_of(all, first, rows)));
    specification.shards.push_back(blob.ref);
    job.blobs.push_back(std::move(blob));
  }
  check_specification(specification);
  return job;
}

}  // namespace gradmill::engine
