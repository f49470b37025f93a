#include "coordinator/service/job_intake.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "formats/model_file.h"
#include "formats/model_tensors.h"
#include "formats/shard_blob.h"
#include "ml/server_optimizer.h"
#include "ml/train_shard.h"
#include "protocol/row_mark.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

/// Validates a shard without copying its features. `what` names the shard in errors.
formats::ShardView validated_shard(const std::string& what, const Blob& content) {
  try {
    static_cast<void>(formats::borrow_shard(*content.bytes));
  } catch (const Error& error) {
    throw invalid_input(what + ": " + error.what());
  }
  return formats::view_shard(*content.bytes);
}

/// Loads a shard of the job and checks it against the topology; `what` names it. Its labels are
/// below `labels`.
std::uint64_t checked_rows(const std::string& what,
                           const BlobRef& ref,
                           const ml::TrainingRule& rule,
                           std::uint32_t labels,
                           const BlobLoader& load) {
  const Blob content = load(ref);
  const formats::ShardView shard = validated_shard(what, content);
  if (shard.features != rule.topology.features()) {
    throw invalid_input(what + " has " + std::to_string(shard.features) +
                        " features; the job has " + std::to_string(rule.topology.features()));
  }
  if (const std::uint32_t amounts = ml::regression_target_count(rule.objective, rule.topology);
      shard.target_count != amounts) {
    throw invalid_input(what + " has " + std::to_string(shard.target_count) +
                        " regression targets per row; the job has " + std::to_string(amounts));
  }
  if (ml::has_classes(rule.objective) && shard.classes > labels) {
    throw invalid_input(what + " has label " + std::to_string(shard.classes - 1) +
                        "; the job has " + std::to_string(rule.topology.classes()) + " classes");
  }
  return shard.rows;
}

/// Counts the rows of each shard, and checks that the model can take them.
std::vector<std::uint64_t> checked_rows(const PredictionPlan& plan,
                                        const std::vector<BlobRef>& shards,
                                        const BlobLoader& load) {
  std::vector<std::uint64_t> rows;
  const auto labels = static_cast<std::uint32_t>(plan.model.labels.size());
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const std::string what = "shard " + std::to_string(n + 1);
    const Blob content = load(shards[n]);
    const formats::ShardView shard = validated_shard(what, content);
    if (shard.features != plan.model.features) {
      throw invalid_input(what + " has " + std::to_string(shard.features) +
                          " features; the model has " + std::to_string(plan.model.features));
    }
    if (shard.target_count > 0) {
      throw invalid_input(
          what + " has regression targets, but a prediction job expects class labels or zeros");
    }
    if (shard.classes > label_of(RowMark::kEnd, labels)) {
      throw invalid_input(what + " has label " + std::to_string(shard.classes - 1) +
                          "; the model has " + std::to_string(labels) + " classes");
    }
    const std::uint64_t element = shard.has_floats ? sizeof(float) : 1;
    check_batch_bytes(std::min(plan.batch_rows, shard.rows),
                      std::max(shard.features * element, plan.model.layout.output_bytes()));
    rows.push_back(shard.rows);
  }
  return rows;
}

/// The model file, which must be what the plan says of it.
Blob checked_model(const PredictionPlan& plan, const Blob& file) {
  const formats::ModelFile model = formats::decode_model(*file.bytes, "the model");
  if (model.topology.features() != plan.model.features ||
      model.topology.outputs() != plan.model.labels.size() + plan.model.layout.amounts ||
      ml::regression_target_count(formats::objective_of(model.metadata, "the model"),
                                  model.topology) != plan.model.layout.amounts) {
    throw invalid_input("the model has " + std::to_string(model.topology.features()) +
                        " features and " + std::to_string(model.topology.outputs()) +
                        " outputs, which does not match the job specification");
  }
  return file;
}

Blob first_weights(const TrainingPlan& plan, const BlobLoader& load) {
  if (!plan.initial_weights) {
    return make_blob(ml::initial_parameter_bytes(plan.rule));
  }
  Blob weights = load(*plan.initial_weights);
  if (!ml::all_finite(*weights.bytes, plan.rule.precision)) {
    throw invalid_input("the initial weights are not finite");
  }
  return weights;
}

}  // namespace

JobSubmission admit_job(const std::string& id,
                        std::shared_ptr<const JobSpecification> specification,
                        const BlobLoader& load) {
  check_job_id(id);
  const TrainingPlan& plan = specification->training();
  JobSubmission submission;
  submission.id = id;
  const std::vector<BlobRef>& shards = specification->shards;
  const std::uint32_t classes = plan.rule.topology.classes();
  std::vector<std::uint64_t>& rows = submission.shard_rows;
  for (std::size_t n = 0; n < shards.size(); ++n) {
    rows.push_back(
        n > 0 && shards[n] == shards[n - 1]
            ? rows.back()
            : checked_rows("shard " + std::to_string(n + 1), shards[n], plan.rule, classes, load));
    if (rows.back() < plan.rule.members) {
      throw invalid_input("an ensemble needs at least one row per member");
    }
  }
  for (std::size_t n = 0; n < plan.validation.size(); ++n) {
    // One more label stands for those that no training row has.
    static_cast<void>(checked_rows("validation shard " + std::to_string(n + 1),
                                   plan.validation[n],
                                   plan.rule,
                                   classes + 1,
                                   load));
  }
  submission.weights = first_weights(plan, load);
  submission.specification = std::move(specification);
  return submission;
}

JobSubmission admit_prediction(const std::string& id,
                               std::shared_ptr<const JobSpecification> specification,
                               const Blob& model_file,
                               const BlobLoader& load) {
  check_job_id(id);
  const PredictionPlan& plan = *specification->prediction();
  JobSubmission submission;
  submission.id = id;
  submission.shard_rows = checked_rows(plan, specification->shards, load);
  submission.weights = checked_model(plan, model_file);
  submission.blobs.push_back(model_file);
  submission.specification = std::move(specification);
  return submission;
}

void check_batch_bytes(std::uint32_t rows, std::uint64_t row_bytes) {
  if (rows * row_bytes > kBatchBytesMax) {
    throw invalid_input("a batch of " + std::to_string(rows) + " rows has " +
                        std::to_string(rows * row_bytes) + " bytes; at most " +
                        std::to_string(std::max<std::uint64_t>(1, kBatchBytesMax / row_bytes)) +
                        " rows of this size fit in a batch");
  }
}

}  // namespace gradmill::coordinator
