#include "coordinator/service/model_report.h"

#include <algorithm>
#include <bit>
#include <cstdint>

#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "model/evaluation/shareable_warning.h"
#include "protocol/model_name.h"
#include "wire/diagnostic_convert.h"
#include "wire/file_convert.h"
#include "wire/leaderboard_convert.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

using Model = ModelRegistry::Model;

std::vector<std::string> aliases_at(const Model& model, std::uint32_t version) {
  std::vector<std::string> names;
  for (const auto& [alias, stations] : model.aliases) {
    if (stations.back() == version) {
      names.push_back(alias);
    }
  }
  return names;
}

wire::ModelSummary summary_of(const Model& model, const ModelVersion& version) {
  const ModelLineage& lineage = version.lineage;
  wire::ModelSummary report;
  report.model = version.model;
  report.version = version.version;
  report.aliases = aliases_at(model, version.version);
  report.versions = static_cast<std::int32_t>(model.versions.size());
  for (const auto& [alias, stations] : model.aliases) {
    if (alias == kChampion && stations.back() == version.version && stations.size() > 1) {
      report.__set_previous_champion(stations[stations.size() - 2]);
    }
  }
  if (lineage.validation_error) {
    report.__set_validation_error(*lineage.validation_error);
  }
  report_metric(version, report);
  if (!version.members.empty()) {
    report.topology = std::ranges::max_element(version.members, {}, &ml::MemberGroup::weight)
                          ->description.topology;
  }
  if (version.backbone) {
    report.__set_backbone(wire::to_wire(*version.backbone));
  }
  const auto optimizer = std::find_if(lineage.rule.begin(),
                                      lineage.rule.end(),
                                      [](const auto& entry) { return entry.first == "optimizer"; });
  report.optimizer = optimizer == lineage.rule.end() ? "" : optimizer->second;
  report.job_id = lineage.job;
  report.created = version.created_ms;
  report.created_by = version.created_by;
  return report;
}

wire::Confusion report_confusion(const Confusion& confusion) {
  wire::Confusion report;
  report.classes = static_cast<std::int32_t>(confusion.classes);
  for (const ConfusionCount& count : confusion.counts) {
    wire::ConfusionCount& cell = report.counts.emplace_back();
    cell.label = static_cast<std::int32_t>(count.label);
    cell.predicted = static_cast<std::int32_t>(count.predicted);
    cell.rows = static_cast<std::int64_t>(count.rows);
  }
  return report;
}

void fill(wire::ModelDetails& report, const ModelLineage& lineage) {
  report.job_id = lineage.job;
  report.data = lineage.data;
  report.training_rows = static_cast<std::int64_t>(lineage.rows);
  report.options = lineage.options;
  if (lineage.job_digest != Digest{}) {
    report.__set_job_digest(wire::to_wire(lineage.job_digest));
  }
  if (lineage.validation_rows != Digest{}) {
    report.__set_validation_rows(wire::to_wire(lineage.validation_rows));
  }
  report.metrics = lineage.metrics;
  wire::set_leaderboard(report, decode_leaderboard(lineage.leaderboard));
  report.inputs = wire::to_wire(lineage.inputs);
  wire::set_quality_warning(report, lineage.warning);
  // The warnings of a version that an earlier release has registered quote cells.
  report.warnings = wire::decode_to_wire(evaluation::shareable_warnings(lineage.warnings));
  report.suspects_leak = lineage.suspects_leak;
  report.split = lineage.split;
  report.crosses = lineage.crosses;
  report.derived_columns = lineage.derived_columns;
  if (lineage.data_digest != Digest{}) {
    report.__set_data_sha256(wire::to_wire(lineage.data_digest));
  }
  report.round = static_cast<std::int32_t>(lineage.round);
  report.seed = std::bit_cast<std::int64_t>(lineage.seed);
  for (const auto& [name, value] : lineage.rule) {
    wire::NamedValue& setting = report.hyperparameters.emplace_back();
    setting.name = ml::api_name(name);
    setting.value = value;
  }
  for (const RoundError& error : lineage.errors) {
    wire::RoundError& point = report.errors.emplace_back();
    point.round = static_cast<std::int32_t>(error.round);
    point.validation_error = error.error;
  }
  if (lineage.validation_error) {
    report.__set_validation_error(*lineage.validation_error);
  }
  if (lineage.confusion) {
    report.__set_confusion(report_confusion(*lineage.confusion));
  }
}

}  // namespace

std::vector<wire::ModelSummary> report_models(const ModelRegistry& registry,
                                              const std::string& after,
                                              std::size_t limit) {
  std::vector<wire::ModelSummary> all;
  const ModelRegistry::Models& models = registry.models();
  auto next = std::partition_point(
      models.begin(), models.end(), [&](const auto& model) { return model->name <= after; });
  for (; next != models.end() && all.size() < limit; ++next) {
    const Model& model = **next;
    if (const ModelVersion* const version = registry.representative(model.name)) {
      all.push_back(summary_of(model, *version));
    }
  }
  return all;
}

std::vector<wire::ModelSummary> report_versions(const ModelRegistry& registry,
                                                const std::string& name) {
  const Model& model = registry.at(name);
  std::vector<wire::ModelSummary> all;
  for (auto version = model.versions.rbegin(); version != model.versions.rend(); ++version) {
    all.push_back(summary_of(model, *version->second));
  }
  return all;
}

wire::ModelDetails report_model(const ModelRegistry& registry, std::string_view reference) {
  const ModelVersion& version = registry.resolve(reference);
  const Model& model = registry.at(version.model);
  wire::ModelDetails report;
  report.model = version.model;
  report.version = version.version;
  report.aliases = aliases_at(model, version.version);
  report.created = version.created_ms;
  report.created_by = version.created_by;
  report.objective = name_of(version.objective);
  report.standardized = version.standardized;
  report.labels = version.labels;
  wire::fill_members(report, version.members);
  report.row_width = static_cast<std::int32_t>(version.row_width);
  report.outputs = static_cast<std::int32_t>(version.outputs);
  report.has_encoder = version.has_encoder;
  if (version.backbone) {
    report.__set_backbone(wire::to_wire(*version.backbone));
  }
  report.metric = metric_by_name(version.lineage.metric, version.objective).name;
  if (version.labels.size() == 2) {
    report.__set_positive_class(version.labels.at(version.positive_class));
  }
  report.file_sha256 = wire::to_wire(version.file.digest);
  report.file_bytes = static_cast<std::int64_t>(version.file.bytes);
  report.parameters_sha256 = wire::to_wire(version.parameters);
  fill(report, version.lineage);
  for (const AliasMove& move : model.history) {
    report.history.push_back(report_move(move));
  }
  return report;
}

wire::AliasMove report_move(const AliasMove& move) {
  wire::AliasMove report;
  report.time = move.time_ms;
  report.alias_name = move.alias;
  if (move.from > 0) {
    report.__set_from_version(move.from);
  }
  if (move.to > 0) {
    report.__set_to(move.to);
  }
  report.change = move.change_name();
  return report;
}

}  // namespace gradmill::coordinator
