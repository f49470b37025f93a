#include "client/commands/prediction_submission.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "client/commands/model_source.h"
#include "formats/shard_blob.h"
#include "protocol/model_name.h"
#include "protocol/row_mark.h"
#include "protocol/specification_check.h"

namespace gradmill::client {
namespace {

constexpr std::uint64_t kShardBytes = std::uint64_t{4} << 20U;
constexpr std::uint32_t kBatchRows = 4096;

std::uint32_t batch_rows_of(const PredictFileRequest& request,
                            ElementType elements,
                            const ServedModel& model) {
  const std::uint32_t most = batch_rows_max(elements, model);
  if (request.batch_rows.value_or(0) > most) {
    throw invalid_input("--batch-size: " + std::to_string(*request.batch_rows) + " rows of " +
                        std::to_string(model.features) + " features are too many; at most " +
                        std::to_string(most) + " fit in a task");
  }
  return request.batch_rows.value_or(std::min(kBatchRows, most));
}

/// Rows of a shard, whole batches; one batch at least.
std::uint32_t shard_rows_of(std::uint64_t row_bytes, std::uint32_t batch_rows) {
  const std::uint64_t batches = kShardBytes / (row_bytes * batch_rows);
  return static_cast<std::uint32_t>(std::max<std::uint64_t>(1, batches) * batch_rows);
}

/// `rows` rows from `first` on.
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
    throw invalid_input("row " + std::to_string(row + 1) +
                        " lacks a value; a job takes no such row for a model of " +
                        std::to_string(model.labels.size()) + " classes");
  }
  return static_cast<std::uint16_t>(label);
}

}  // namespace

Submission prepare(const PredictFileRequest& request,
                   const ServedModel& model,
                   const engine::Signature& signature) {
  engine::Rows incomplete;
  const table::Table table = read_rows_for(signature, {request.file}, &incomplete);
  const engine::Rows places = engine::rows_from(0, table.rows());
  ml::Shard all = signature.features(table, places);
  const bool is_bytes = std::holds_alternative<std::vector<std::uint8_t>>(all.values);
  const std::uint32_t batch_rows =
      batch_rows_of(request, is_bytes ? ElementType::kByte : ElementType::kFloat, model);
  Submission submission;
  submission.options.priority = request.priority;
  JobSpecification& specification = submission.specification;
  const PredictionPlan plan = {
      .model = model, .batch_rows = batch_rows, .labelled = request.labelled};
  check_prediction_plan(plan);
  specification.plan = plan;
  all.labels.resize(all.rows);
  std::vector<std::string> notes;
  if (request.labelled) {
    const engine::Rows labelled = signature.labelled_rows(table);
    all.labels = signature.truth(table, places).labels;
    for (const std::uint32_t row : places) {
      if (!std::binary_search(labelled.begin(), labelled.end(), row)) {
        all.labels[row] = label_for(RowMark::kNoLabel, row, model);
      }
    }
    notes = truth_notices(model, signature, table, labelled);
  } else {
    submission.notice = label_notice(signature, table);
  }
  for (const std::uint32_t row : incomplete) {
    const bool counts = all.labels[row] != label_of(RowMark::kNoLabel, model.labels.size());
    all.labels[row] =
        label_for(counts ? RowMark::kIncomplete : RowMark::kIncompleteNoLabel, row, model);
  }
  notes.insert(notes.end(), table.notes.begin(), table.notes.end());
  for (const std::string& note : notes) {
    submission.notice += (submission.notice.empty() ? "" : "; ") + note;
  }
  const std::uint64_t row_bytes = std::uint64_t{model.features} * (is_bytes ? 1 : sizeof(float));
  const std::uint32_t shard_rows = shard_rows_of(row_bytes, batch_rows);
  for (std::size_t first = 0; first < all.rows; first += shard_rows) {
    const auto rows =
        static_cast<std::uint32_t>(std::min<std::size_t>(shard_rows, all.rows - first));
    Blob blob = make_blob(formats::encode_shard(part_of(all, first, rows)));
    specification.shards.push_back(blob.ref);
    submission.blobs.push_back(std::move(blob));
  }
  check_specification(specification);
  return submission;
}

}  // namespace gradmill::client
