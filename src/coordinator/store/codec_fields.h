// The stored fields of each type. One list serves for both encoding and decoding.
#pragma once

#include <array>
#include <concepts>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

#include "coordinator/store/codec.h"
#include "ml/hyperparameters.h"
#include "protocol/rule_names.h"

namespace gradmill::coordinator::storage {

/// Matches U and const U.
template <class T, class U>
concept MaybeConst = std::same_as<std::remove_const_t<T>, U>;

// Enumerations are stored by name. enum_names() returns the names in order of value.

constexpr auto enum_names(ml::Objective /*tag*/) { return kObjectiveNames; }
constexpr auto enum_names(ml::Activation /*tag*/) { return kActivationNames; }
constexpr auto enum_names(ml::Precision /*tag*/) { return kPrecisionNames; }
constexpr auto enum_names(ml::Optimizer /*tag*/) { return kOptimizerNames; }
constexpr auto enum_names(ml::Schedule /*tag*/) { return kScheduleNames; }
constexpr auto enum_names(ml::ServerOptimizer /*tag*/) { return kServerOptimizerNames; }
constexpr auto enum_names(ml::Link /*tag*/) { return ml::kLinkNames; }
constexpr auto enum_names(AliasChange /*tag*/) { return kAliasChangeNames; }
constexpr std::array<std::string_view, 3> enum_names(NodeSource /*tag*/) {
  return {"listed", "joined", "added"};
}
constexpr std::array<std::string_view, 3> enum_names(InputKind /*tag*/) {
  return {"image", "text", "text_table"};
}
constexpr std::array<std::string_view, 7> enum_names(JobState /*tag*/) {
  return {"pending", "running", "recovering", "paused", "succeeded", "failed", "cancelled"};
}

// Small or numerous values are stored as JSON arrays. New elements go at the end.

auto as_tuple(MaybeConst<BlobRef> auto& ref) { return std::tie(ref.digest, ref.bytes); }
auto as_tuple(MaybeConst<Blob> auto& value) { return as_tuple(value.ref); }
auto as_tuple(MaybeConst<RoundError> auto& value) { return std::tie(value.round, value.error); }
auto as_tuple(MaybeConst<std::pair<std::string, std::string>> auto& pair) {
  return std::tie(pair.first, pair.second);
}
auto as_tuple(MaybeConst<FileRef> auto& file) { return std::tie(file.name, file.version); }
auto as_tuple(MaybeConst<FileVersion> auto& file) {
  return std::tie(file.name, file.version, file.bytes, file.created_ms);
}
auto as_tuple(MaybeConst<FileExtent> auto& extent) {
  return std::tie(extent.chunk, extent.offset, extent.bytes);
}
auto as_tuple(MaybeConst<NodeTally> auto& tally) {
  return std::tie(tally.tasks, tally.refused, tally.failed);
}
auto as_tuple(MaybeConst<ConfusionCount> auto& count) {
  return std::tie(count.label, count.predicted, count.rows);
}
auto as_tuple(MaybeConst<AliasMove> auto& move) {
  return std::tie(move.time_ms, move.alias, move.from, move.to, move.change);
}
auto as_tuple(MaybeConst<DurationStatistics> auto& time) {
  return std::tie(time.mean, time.sd, time.p50, time.p90, time.p95, time.p99);
}
auto as_tuple(MaybeConst<ml::EpochMetrics> auto& point) {
  return std::tie(point.epoch, point.training_loss, point.validation_error);
}
auto as_tuple(MaybeConst<TaskReport> auto& task) {
  return std::tie(task.shard,
                  task.node,
                  task.transfer,
                  task.compute,
                  task.wait,
                  task.epochs,
                  task.loss,
                  task.attempts,
                  task.curve,
                  task.candidate,
                  task.fold);
}

// All other values are stored as JSON objects. The keys must never change.

void visit_fields(MaybeConst<ml::TrainingConfig> auto& rule, const auto& field) {
  field("units", rule.topology.units);
  field("objective", rule.objective);
  field("activation", rule.activation);
  field("precision", rule.precision);
  field("optimizer", rule.optimizer);
  field("schedule", rule.schedule);
  field("seed", rule.seed);
  field("mean", rule.standardization.mean);
  field("deviation", rule.standardization.deviation);
  field("inputs", rule.inputs);
  field("link", rule.output.link);
  field("lowest", rule.output.lowest);
  field("highest", rule.output.highest);
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    std::visit([&](auto member) { field(parameter.name, rule.*member); }, parameter.field);
  }
}

void visit_fields(MaybeConst<TrainingPlan> auto& plan, const auto& field) {
  field("rule", plan.rule);
  field("rounds", plan.rounds);
  field("validate_every", plan.validate_every);
  field("early_stop", plan.early_stop);
  field("quorum", plan.quorum);
  field("round_deadline_ms", plan.round_deadline);
  field("validation", plan.validation);
  field("initial_weights", plan.initial_weights);
  field("keep_best", plan.keep_best);
  field("metric", plan.metric);
  field("encoder", plan.table.encoder);
  field("labels", plan.table.labels);
  field("validation_rows", plan.table.validation_rows);
  field("lacks_far_rows", plan.table.outliers_removed);
  field("backbone", plan.table.backbone);
  field("text_columns", plan.table.text_columns);
  field("warnings", plan.table.warnings);
  field("suspects_leak", plan.table.suspects_leak);
  field("split", plan.table.split);
  field("table_fingerprint", plan.table.fingerprint);
  field("records_fits", plan.records_fits);
  field("alternatives", plan.portfolio.alternatives);
  field("pilot_folds", plan.portfolio.pilot_folds);
  field("may_grow", plan.portfolio.may_grow);
  field("is_temporal", plan.portfolio.is_temporal);
  field("server_optimizer", plan.server.optimizer);
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    field(parameter.name, plan.server.*parameter.field);
  }
}

void visit_fields(MaybeConst<BackboneInfo> auto& backbone, const auto& field) {
  field("input", backbone.input);
  field("source", backbone.source);
  field("revision", backbone.revision);
  field("embedding", backbone.embedding);
}

void visit_fields(MaybeConst<PredictionPlan> auto& plan, const auto& field) {
  field("model", plan.model.model);
  field("version", plan.model.version);
  field("file", plan.model.file);
  field("features", plan.model.features);
  field("labels", plan.model.labels);
  field("regression_targets", plan.model.layout.target_count);
  field("probabilities", plan.model.layout.probabilities);
  field("embedding", plan.model.layout.embedding);
  field("has_encoder", plan.model.has_encoder);
  field("backbone", plan.model.backbone);
  field("batch_rows", plan.batch_rows);
  field("labelled", plan.labelled);
  field("row_details", plan.row_details);
}

void visit_fields(MaybeConst<NetworkPlan> auto& plan, const auto& field) { field("fit", plan.fit); }

void visit_fields(MaybeConst<JobAdded> auto& job, const auto& field) {
  field("job", job.job);
  field("specification", job.definition.specification);
  field("shard_rows", job.definition.shard_rows);
  field("submitted_ms", job.submitted_ms);
  field("priority", job.options.priority.level);
  field("weight", job.options.priority.weight);
  field("model", job.options.model);
  field("inputs", job.options.inputs);
  field("nodes", job.options.nodes);
}

void visit_fields(MaybeConst<job::Summary> auto& summary, const auto& field) {
  field("kind", summary.kind);
  field("round", summary.round);
  field("rounds", summary.rounds);
  field("best_round", summary.best_round);
  field("validation_error", summary.validation_error);
  field("exact", summary.exact);
  field("rows", summary.rows);
  field("rows_done", summary.rows_done);
  field("wrong", summary.misclassified);
  field("unlabelled", summary.unlabelled);
  field("batch_rows", summary.batch_rows);
  field("parameters", summary.parameters);
}

void visit_fields(MaybeConst<job::Entry> auto& entry, const auto& field) {
  field("document", entry.document);
  field("blobs", entry.blobs);
  field("recomputable", entry.recomputable);
}

void visit_fields(MaybeConst<QueryStatistics> auto& statistics, const auto& field) {
  field("queries", statistics.queries);
  field("rows", statistics.rows);
  field("seconds", statistics.seconds);
  field("queue", statistics.queue);
  field("compute", statistics.compute);
  field("total", statistics.total);
}

void visit_fields(MaybeConst<JobProgress> auto& progress, const auto& field) {
  field("state", progress.state);
  field("reason", progress.end.reason);
  field("message", progress.end.message);
  field("ended_ms", progress.ended_ms);
  field("summary", progress.summary);
  field("nodes", progress.tallies);
  field("statistics", progress.statistics);
  field("result_taken", progress.result_taken);
}

void visit_fields(MaybeConst<RoundReport> auto& report, const auto& field) {
  field("round", report.round);
  field("validation_error", report.validation_error);
  field("seconds", report.seconds);
  field("aggregate", report.aggregate);
  field("validate", report.validate);
  field("missing", report.missing);
}

void visit_fields(MaybeConst<JobEvent> auto& event, const auto& field) {
  field("sequence", event.sequence);
  field("time_ms", event.time_ms);
  field("warning", event.warning);
  field("event", event.event);
  field("round", event.round);
  field("shard", event.shard);
  field("attempt", event.attempt);
  field("node", event.node);
  field("reason", event.reason);
  field("message", event.message);
}

void visit_fields(MaybeConst<StoredNode> auto& node, const auto& field) {
  field("host", node.address.host);
  field("port", node.address.port);
  field("source", node.source);
  field("removed", node.taken_out);
  field("incarnation", node.incarnation);
}

void visit_fields(MaybeConst<Confusion> auto& confusion, const auto& field) {
  field("classes", confusion.classes);
  field("counts", confusion.counts);
}

void visit_fields(MaybeConst<ModelLineage> auto& lineage, const auto& field) {
  field("job", lineage.job);
  field("job_digest", lineage.job_digest);
  field("data_digest", lineage.data_digest);
  field("rule", lineage.rule);
  field("seed", lineage.seed);
  field("round", lineage.round);
  field("errors", lineage.errors);
  field("validation_error", lineage.validation_error);
  field("confusion", lineage.confusion);
  field("metrics", lineage.metrics);
  field("metric", lineage.metric);
  field("validation_rows", lineage.validation_rows);
  field("warning", lineage.warning);
  field("inputs", lineage.inputs);
  field("warnings", lineage.warnings);
  field("suspects_leak", lineage.suspects_leak);
  field("split", lineage.split);
}

void visit_fields(MaybeConst<ml::MemberGroup> auto& group, const auto& field) {
  field("learner", group.learner);
  field("topology", group.description.topology);
  field("properties", group.description.properties);
  field("count", group.count);
  field("weight", group.weight);
}

void visit_fields(MaybeConst<ModelVersion> auto& version, const auto& field) {
  field("model", version.model);
  field("version", version.version);
  field("file", version.file);
  field("parameters", version.parameters);
  field("objective", version.objective);
  field("row_width", version.row_width);
  field("outputs", version.outputs);
  field("standardized", version.standardized);
  field("labels", version.labels);
  field("lineage", version.lineage);
  field("created_ms", version.created_ms);
  field("member_groups", version.members);
  field("has_encoder", version.has_encoder);
  field("backbone", version.backbone);
}

/// The fields that a ModelVersion of release 0.2 has instead of its shape and member groups. They
/// describe its first network.
struct LegacyNetworks {
  ml::Topology topology;
  std::string activation;
  std::string precision;
  std::uint32_t members = 1;
  std::uint32_t spec_row_width = 0;

  /// Does nothing if the record has no such fields.
  void upgrade(ModelVersion& version) const {
    if (!topology.units.empty()) {
      version.row_width = spec_row_width > 0 ? spec_row_width : topology.features();
      version.outputs = topology.outputs();
      const ml::MemberDescription description = {
          topology_text(topology), {{"activation", activation}, {"precision", precision}}};
      version.members = {{"mlp", description, members, 1}};
    }
  }
};

void visit_fields(LegacyNetworks& networks, const auto& field) {
  field("units", networks.topology.units);
  field("activation", networks.activation);
  field("precision", networks.precision);
  field("members", networks.members);
  field("spec_row_width", networks.spec_row_width);
}

void visit_fields(MaybeConst<ModelAliases> auto& aliases, const auto& field) {
  field("model", aliases.model);
  field("last_version", aliases.last_version);
  field("history", aliases.history);
  field("targets", aliases.stations);
}

}  // namespace gradmill::coordinator::storage
