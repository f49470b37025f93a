#include "coordinator/service/job_intake.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/training/initial_parameters.h"
#include "ml/training/server_optimizer.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/item_shard.h"
#include "model/formats/shard_blob.h"
#include "pipeline/preparer.h"
#include "protocol/row_mark.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

/// Validates a shard without copying its features. `what` names the shard in errors.
formats::ShardView validated_shard(const std::string& what, const Blob& content) {
  try {
    static_cast<void>(formats::borrow_shard(*content.bytes));
  } catch (const Error& error) {
    throw invalid_input(fmt::format("{}: {}", what, error.what()));
  }
  return formats::view_shard(*content.bytes);
}

/// Checks a shard against the problem and returns its row count. Its labels must be below
/// `labels`.
std::uint64_t checked_rows(const std::string& what,
                           const BlobRef& ref,
                           const ml::Problem& problem,
                           std::uint32_t labels,
                           const BlobLoader& load) {
  const Blob content = load(ref);
  const formats::ShardView shard = validated_shard(what, content);
  if (shard.features != problem.row_width) {
    throw invalid_input(
        fmt::format("{} has {} features; the job has {}", what, shard.features, problem.row_width));
  }
  if (const std::uint32_t targets = problem.target_count(); shard.target_count != targets) {
    throw invalid_input(fmt::format(
        "{} has {} regression targets per row; the job has {}", what, shard.target_count, targets));
  }
  if (ml::has_classes(problem.objective) && shard.classes > labels) {
    throw invalid_input(fmt::format(
        "{} has label {}; the job has {} classes", what, shard.classes - 1, problem.outputs));
  }
  return shard.rows;
}

/// Checks a shard of items and returns its row count.
std::uint64_t checked_item_rows(const std::string& what,
                                const Blob& content,
                                const PredictionPlan& plan) try {
  const formats::ItemShard shard = formats::view_item_shard(*content.bytes);
  if (std::ranges::max(shard.labels) >= label_of(RowMark::kEnd, plan.model.labels.size())) {
    throw invalid_input("a label is out of range");
  }
  check_batch_bytes(std::min(plan.batch_rows, shard.items.rows), plan.model.layout.output_bytes());
  return shard.items.rows;
} catch (const Error& error) {
  throw invalid_input(fmt::format("{}: {}", what, error.what()));
}

/// Checks a prediction job's shards and returns their row counts.
std::vector<std::uint64_t> checked_rows(const PredictionPlan& plan,
                                        const std::vector<BlobRef>& shards,
                                        const BlobLoader& load) {
  std::vector<std::uint64_t> rows;
  const auto labels = static_cast<std::uint32_t>(plan.model.labels.size());
  for (std::size_t n = 0; n < shards.size(); ++n) {
    const std::string what = fmt::format("shard {}", n + 1);
    const Blob content = load(shards[n]);
    if (plan.model.backbone) {
      rows.push_back(checked_item_rows(what, content, plan));
      continue;
    }
    const formats::ShardView shard = validated_shard(what, content);
    if (shard.features != plan.model.features) {
      throw invalid_input(fmt::format(
          "{} has {} features; the model has {}", what, shard.features, plan.model.features));
    }
    if (shard.target_count > 0) {
      throw invalid_input(
          what + " has regression targets, but a prediction job expects class labels or zeros");
    }
    if (shard.classes > label_of(RowMark::kEnd, labels)) {
      throw invalid_input(fmt::format(
          "{} has label {}; the model has {} classes", what, shard.classes - 1, labels));
    }
    const std::uint64_t element = shard.has_floats ? sizeof(float) : 1;
    check_batch_bytes(std::min(plan.batch_rows, shard.rows),
                      std::max(shard.features * element, plan.model.layout.output_bytes()));
    rows.push_back(shard.rows);
  }
  return rows;
}

/// Checks a training job's shards, including those for validation, and returns the row counts of
/// the training shards.
std::vector<std::uint64_t> checked_rows(const JobSpecification& specification,
                                        const BlobLoader& load) {
  const TrainingPlan& plan = specification.training();
  const ml::LearnerPtr learner = specification.learner();
  const std::uint32_t classes = learner->problem().outputs;
  std::vector<std::uint64_t> rows;
  rows.reserve(specification.shards.size());
  for (const BlobRef& shard : specification.shards) {
    rows.push_back(checked_rows(
        fmt::format("shard {}", rows.size() + 1), shard, learner->problem(), classes, load));
  }
  require_input(std::reduce(rows.begin(), rows.end()) >= learner->folds(),
                "an ensemble needs at least one row per member");
  for (std::size_t n = 0; n < plan.validation.size(); ++n) {
    // The extra label marks classes that do not occur in the training data.
    checked_rows(fmt::format("validation shard {}", n + 1),
                 plan.validation[n],
                 learner->problem(),
                 classes + 1,
                 load);
  }
  return rows;
}

/// Rejects a head that does not fit its backbone before it is trained, instead of afterwards.
void check_head_fits(const JobSpecification& specification, const BlobLoader& load) {
  const TrainingPlan& plan = specification.training();
  if (plan.table.backbone) {
    formats::ModelFile head = evaluation::untrained_model(specification);
    formats::attach_backbone(
        head,
        formats::decode_model(load(*plan.table.backbone).bytes, "the backbone"),
        plan.table.text_columns);
  }
}

}  // namespace

JobAdded admit_job(const std::string& id,
                   const std::shared_ptr<const JobSpecification>& specification,
                   const BlobLoader& load) {
  check_job_id(id);
  std::vector<std::uint64_t> rows;
  if (specification->is_training()) {
    check_head_fits(*specification, load);
    rows = checked_rows(*specification, load);
    if (const std::optional<BlobRef>& weights = specification->training().initial_weights) {
      require_input(specification->learner()->accepts(*load(*weights).bytes),
                    "the initial weights are not finite, or do not match the topology");
    }
  } else if (const PredictionPlan* const plan = specification->prediction();
             plan != nullptr && !plan->source) {
    rows = checked_rows(*plan, specification->shards, load);
  } else {
    pipeline::check_source(*specification, load);
  }
  JobAdded added{id, {specification, std::move(rows)}};
  added.initial = job::initial_commit(added.definition, load);
  added.digest = job_digest(*specification);
  return added;
}

void check_model_matches(const ServedModel& described, const ModelVersion& version) {
  if (version.backbone || described.backbone) {
    const ServedModel served = served_model_of(version);
    const ServedModel expected = described.layout.embedding > 0 ? as_embedder(served) : served;
    if (described.backbone != expected.backbone || described.layout != expected.layout) {
      throw invalid_input("the model's backbone or outputs do not match the job specification");
    }
    return;
  }
  if (version.row_width != described.features ||
      version.has_scales != described.layout.has_scales ||
      version.outputs != described.labels.size() + described.layout.target_count ||
      served_model_of(version).layout.target_count != described.layout.target_count) {
    throw invalid_input(fmt::format(
        "the model has {} features and {} outputs, which does not match the job specification",
        version.row_width,
        version.outputs));
  }
}

void check_batch_bytes(std::uint32_t rows, std::uint64_t row_bytes) {
  if (rows * row_bytes > kBatchBytesMax) {
    throw invalid_input(
        fmt::format("a batch of {} rows has {} bytes; at most {} rows of this size fit in a batch",
                    rows,
                    rows * row_bytes,
                    std::max<std::uint64_t>(1, kBatchBytesMax / row_bytes)));
  }
}

}  // namespace gradmill::coordinator
