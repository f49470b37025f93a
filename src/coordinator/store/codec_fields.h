// The stored fields of each type. See base/fields.h. Keys must never change, and new
// elements of a tuple go at its end.
#pragma once

#include <array>
#include <concepts>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

#include "coordinator/store/codec.h"
#include "ml/config/config_fields.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "protocol/specification_codec.h"

namespace gradmill {

constexpr std::array<std::string_view, 3> enum_names(NodeSource /*tag*/) {
  return {"listed", "joined", "added"};
}

constexpr std::array<std::string_view, 7> enum_names(JobState /*tag*/) {
  return {"pending", "running", "recovering", "paused", "succeeded", "failed", "cancelled"};
}

auto as_tuple(MaybeConst<Blob> auto& value) { return as_tuple(value.ref); }

auto as_tuple(MaybeConst<FileRef> auto& file) { return std::tie(file.name, file.version); }

auto as_tuple(MaybeConst<DurationStatistics> auto& time) {
  return std::tie(time.mean, time.sd, time.p50, time.p90, time.p95, time.p99);
}

void visit_fields(MaybeConst<StoredOutput> auto& output, const auto& field) {
  field("name", output.name);
  field("top", output.top);
  field("interval", output.interval);
  field("threshold", output.threshold);
}

void visit_fields(MaybeConst<QueryStatistics> auto& statistics, const auto& field) {
  field("queries", statistics.queries);
  field("rows", statistics.rows);
  field("seconds", statistics.seconds);
  field("queue", statistics.queue);
  field("compute", statistics.compute);
  field("total", statistics.total);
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

}  // namespace gradmill

namespace gradmill::ml {

void visit_fields(MaybeConst<MemberGroup> auto& group, const auto& field) {
  field("learner", group.learner);
  field("topology", group.description.topology);
  field("properties", group.description.properties);
  field("count", group.count);
  field("weight", group.weight);
}

}  // namespace gradmill::ml

namespace gradmill::job {

auto as_tuple(MaybeConst<CandidateTotals> auto& totals) {
  return std::tie(totals.candidate, totals.fits, totals.kept_epochs, totals.seconds);
}

void visit_fields(MaybeConst<Summary> auto& summary, const auto& field) {
  field("kind", summary.kind);
  field("round", summary.round);
  field("rounds", summary.rounds);
  field("best_round", summary.best_round);
  field("validation_error", summary.validation_error);
  field("score", summary.score);
  field("rows", summary.rows);
  field("rows_done", summary.rows_done);
  field("wrong", summary.misclassified);
  field("unlabelled", summary.unlabelled);
  field("batch_rows", summary.batch_rows);
  field("parameters", summary.parameters);
  field("items", summary.items);
  field("items_done", summary.items_done);
  field("rows_left_out", summary.rows_left_out);
  field("metrics", summary.metrics);
  field("quality_warning", summary.quality_warning);
  field("candidates", summary.candidates);
  field("seconds_per_epoch", summary.seconds_per_epoch);
  field("progress", summary.progress);
  field("leaderboard", summary.leaderboard);
  field("warnings", summary.warnings);
}

void visit_fields(MaybeConst<Entry> auto& entry, const auto& field) {
  field("document", entry.document);
  field("blobs", entry.blobs);
  field("recomputable", entry.recomputable);
}

void visit_fields(MaybeConst<RoundReport> auto& report, const auto& field) {
  field("round", report.round);
  field("validation_error", report.validation_error);
  field("score", report.score);
  field("seconds", report.seconds);
  field("aggregate", report.aggregate);
  field("validate", report.validate);
}

}  // namespace gradmill::job

namespace gradmill::coordinator {

// Enumerations are stored by name. enum_names() returns the names in order of value.

constexpr auto enum_names(AliasChange /*tag*/) { return kAliasChangeNames; }

// Small or numerous values are stored as JSON arrays. New elements go at the end.

auto as_tuple(MaybeConst<RoundError> auto& value) { return std::tie(value.round, value.error); }
auto as_tuple(MaybeConst<FileVersion> auto& file) {
  return std::tie(file.name, file.version, file.bytes, file.created_ms);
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

// All other values are stored as JSON objects. The keys must never change.

void visit_fields(MaybeConst<JobAdded> auto& job, const auto& field) {
  field("job", job.job);
  field("specification", job.definition.specification);
  field("shard_rows", job.definition.shard_rows);
  field("submitted_ms", job.submitted_ms);
  field("digest", job.digest);
  field("priority", job.options.priority.level);
  field("weight", job.options.priority.weight);
  field("model", job.options.model);
  field("has_default_name", job.options.has_default_name);
  field("inputs", job.options.inputs);
  field("more_inputs", job.options.more_inputs);
  field("more_input_count", job.options.more_input_count);
  field("nodes", job.options.nodes);
  field("created_by", job.options.created_by);
  field("output", job.options.output);
  field("run", job.options.run);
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
  field("crosses", lineage.crosses);
  field("derived_columns", lineage.derived_columns);
  field("leaderboard", lineage.leaderboard);
  field("data", lineage.data);
  field("rows", lineage.rows);
  field("options", lineage.options);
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
  field("positive_class", version.positive_class);
  field("lineage", version.lineage);
  field("created_ms", version.created_ms);
  field("created_by", version.created_by);
  field("member_groups", version.members);
  field("has_encoder", version.has_encoder);
  field("backbone", version.backbone);
  field("has_scales", version.has_scales);
}

void visit_fields(MaybeConst<ModelAliases> auto& aliases, const auto& field) {
  field("model", aliases.model);
  field("last_version", aliases.last_version);
  field("history", aliases.history);
  field("targets", aliases.stations);
}

namespace storage {

void visit_fields(MaybeConst<JobProgress> auto& progress, const auto& field) {
  field("state", progress.state);
  field("reason", progress.end.reason);
  field("message", progress.end.message);
  field("resumable", progress.end.resumable);
  field("ended_ms", progress.ended_ms);
  field("summary", progress.summary);
  field("nodes", progress.tallies);
  field("statistics", progress.statistics);
  field("result_taken", progress.result_taken);
  field("saved_as", progress.saved_as);
  field("run", progress.run);
  field("is_named", progress.is_named);
}

}  // namespace storage
}  // namespace gradmill::coordinator
