#include "wire/job_convert.h"

#include "protocol/specification_check.h"
#include "wire/file_convert.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

std::vector<BlobRef> blobs_to_wire(const std::vector<gradmill::BlobRef>& blobs) {
  std::vector<BlobRef> to;
  to.reserve(blobs.size());
  for (const gradmill::BlobRef& blob : blobs) {
    to.push_back(to_wire(blob));
  }
  return to;
}

std::vector<gradmill::BlobRef> blobs_from(const std::vector<BlobRef>& blobs, const char* field) {
  std::vector<gradmill::BlobRef> to;
  to.reserve(blobs.size());
  for (const BlobRef& blob : blobs) {
    to.push_back(blob_from(blob, field));
  }
  return to;
}

constexpr EnumTable<ml::ServerOptimizer, ServerOptimizer::type, 3> kServerOptimizers = {{
    {ml::ServerOptimizer::kAverage, ServerOptimizer::AVERAGE},
    {ml::ServerOptimizer::kMomentum, ServerOptimizer::MOMENTUM},
    {ml::ServerOptimizer::kAdam, ServerOptimizer::ADAM},
}};

ServerRule server_rule_to_wire(const ml::ServerRule& rule) {
  ServerRule to;
  to.optimizer = to_wire(rule.optimizer, kServerOptimizers);
  to.learning_rate = rule.learning_rate;
  to.momentum = rule.momentum;
  return to;
}

ml::ServerRule server_rule_from(const ServerRule& rule) {
  ml::ServerRule to;
  to.optimizer = enum_from(rule.optimizer, kServerOptimizers, "the server optimizer");
  to.learning_rate = rule.learning_rate;
  to.momentum = rule.momentum;
  check_server_rule(to);
  return to;
}

Portfolio portfolio_to_wire(const ml::Portfolio& portfolio) {
  Portfolio to;
  for (const ml::TrainingConfig& rule : portfolio.alternatives) {
    to.alternatives.push_back(to_wire(rule));
  }
  to.pilot_folds = static_cast<std::int32_t>(portfolio.pilot_folds);
  to.may_grow = portfolio.may_grow;
  to.is_temporal = portfolio.is_temporal;
  return to;
}

ml::Portfolio portfolio_from(const Portfolio& portfolio) {
  ml::Portfolio to;
  for (const TrainingConfig& rule : portfolio.alternatives) {
    to.alternatives.push_back(rule_from(rule));
  }
  to.pilot_folds = unsigned_from<std::uint32_t>(portfolio.pilot_folds, "the number of pilot folds");
  to.may_grow = portfolio.may_grow;
  to.is_temporal = portfolio.is_temporal;
  return to;
}

TrainingPlan training_to_wire(const gradmill::TrainingPlan& plan) {
  TrainingPlan to;
  to.rule = to_wire(plan.rule);
  to.server = server_rule_to_wire(plan.server);
  to.rounds = static_cast<std::int32_t>(plan.rounds);
  to.early_stop = static_cast<std::int32_t>(plan.early_stop);
  to.validate_every = static_cast<std::int32_t>(plan.validate_every);
  to.quorum = static_cast<std::int32_t>(plan.quorum);
  to.round_deadline_ms = plan.round_deadline.count();
  to.validation = blobs_to_wire(plan.validation);
  to.keep_best = plan.keep_best;
  to.metric = plan.metric;
  to.encoder = plan.table.encoder;
  to.labels = plan.table.labels;
  if (plan.table.validation_rows != gradmill::Digest{}) {
    to.__set_validation_rows(to_wire(plan.table.validation_rows));
  }
  if (plan.table.outliers_removed) {
    to.__set_outliers_removed(true);
  }
  if (plan.table.backbone) {
    to.__set_backbone(to_wire(*plan.table.backbone));
  }
  to.text_columns = plan.table.text_columns;
  to.warnings = plan.table.warnings;
  to.suspects_leak = plan.table.suspects_leak;
  to.split = plan.table.split;
  to.table_fingerprint = plan.table.fingerprint;
  if (plan.records_fits) {
    to.__set_portfolio(portfolio_to_wire(plan.portfolio));
  }
  if (plan.initial_weights) {
    to.__set_initial_weights(to_wire(*plan.initial_weights));
  }
  return to;
}

gradmill::TrainingPlan training_from(const TrainingPlan& plan) {
  gradmill::TrainingPlan to;
  to.rule = rule_from(plan.rule);
  to.server = server_rule_from(plan.server);
  to.rounds = unsigned_from<std::uint32_t>(plan.rounds, "the number of rounds");
  to.validate_every = unsigned_from<std::uint32_t>(plan.validate_every, "the validation interval");
  to.early_stop = unsigned_from<std::uint32_t>(plan.early_stop, "the early stopping patience");
  to.quorum = unsigned_from<std::uint32_t>(plan.quorum, "the quorum");
  to.round_deadline = milliseconds_from(plan.round_deadline_ms, "the round deadline");
  to.validation = blobs_from(plan.validation, "a validation shard");
  to.keep_best = plan.keep_best;
  to.metric = plan.metric;
  to.table.encoder = plan.encoder;
  to.table.labels = plan.labels;
  to.table.outliers_removed = plan.outliers_removed;
  if (plan.__isset.validation_rows) {
    to.table.validation_rows = digest_from(plan.validation_rows, "the validation rows");
  }
  if (plan.__isset.backbone) {
    to.table.backbone = blob_from(plan.backbone, "the backbone");
  }
  to.table.text_columns = plan.text_columns;
  to.table.warnings = plan.warnings;
  to.table.suspects_leak = plan.suspects_leak;
  to.table.split = plan.split;
  to.table.fingerprint = plan.table_fingerprint;
  to.records_fits = plan.__isset.portfolio;
  if (to.records_fits) {
    to.portfolio = portfolio_from(plan.portfolio);
  }
  if (plan.__isset.initial_weights) {
    to.initial_weights = blob_from(plan.initial_weights, "the initial weights");
  }
  return to;
}

}  // namespace

JobSpecification to_wire(const gradmill::JobSpecification& specification) {
  JobSpecification to;
  if (const gradmill::PredictionPlan* const prediction = specification.prediction()) {
    to.__set_prediction(to_wire(*prediction));
  } else if (const gradmill::NetworkPlan* const network = specification.network()) {
    to.__isset.network = true;
    to.network.fit = to_wire(network->fit);
  } else {
    to.__set_training(training_to_wire(specification.training()));
  }
  to.shards = blobs_to_wire(specification.shards);
  return to;
}

gradmill::JobSpecification specification_from(const JobSpecification& specification) {
  const auto& has = specification.__isset;
  if (int{has.training} + int{has.prediction} + int{has.network} != 1) {
    throw invalid_input("a job must have exactly one plan: training, prediction or network");
  }
  gradmill::JobSpecification to;
  to.shards = blobs_from(specification.shards, "a shard");
  if (has.training) {
    to.plan = training_from(specification.training);
  } else if (has.network) {
    to.plan = gradmill::NetworkPlan{blob_from(specification.network.fit, "the fit")};
  } else {
    to.plan = plan_from(specification.prediction);
  }
  return to;
}

SubmitJobRequest to_wire(const std::string& id,
                         const gradmill::JobSpecification& specification,
                         const gradmill::SubmitOptions& options) {
  SubmitJobRequest to;
  to.job_id = id;
  to.specification = to_wire(specification);
  to.model = options.model;
  to.inputs = to_wire(options.inputs);
  to.nodes = options.nodes;
  to.priority = options.priority.level;
  to.weight = static_cast<std::int32_t>(options.priority.weight);
  return to;
}

gradmill::SubmitOptions submit_options_from(const SubmitJobRequest& request) {
  return {.model = request.model,
          .priority = {.level = request.priority,
                       .weight = unsigned_from<std::uint32_t>(request.weight, "the weight")},
          .inputs = file_refs_from(request.inputs),
          .nodes = request.nodes};
}

gradmill::BlobRef weights_ref(const JobStatus& status) {
  return {digest_from(status.__isset.fits_sha256 ? status.fits_sha256 : status.parameters_sha256,
                      "the weights"),
          unsigned_from<std::uint64_t>(status.parameters_bytes, "the size of the weights")};
}

}  // namespace gradmill::wire
