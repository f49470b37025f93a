#include "coordinator/service/model_building.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <future>
#include <map>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/model_file.h"
#include "protocol/model_metadata.h"
#include "protocol/model_name.h"
#include "protocol/rule_names.h"

namespace gradmill::coordinator {
namespace {

// A version must fit in one response: a larger confusion matrix is omitted, and a longer list of
// errors is subsampled.
constexpr std::size_t kCountsMax = 50'000;
constexpr std::size_t kErrorsMax = 10'000;

using Metadata = std::map<std::string, std::string>;

std::vector<RoundError> thinned(const std::vector<RoundError>& errors) {
  if (errors.size() <= kErrorsMax) {
    return errors;
  }
  const std::size_t stride = (errors.size() + kErrorsMax - 1) / kErrorsMax;
  std::vector<RoundError> kept;
  for (std::size_t n = (errors.size() - 1) % stride; n < errors.size(); n += stride) {
    kept.push_back(errors[n]);  // Always includes the last round.
  }
  return kept;
}

std::string metadata_value(const Metadata& metadata, const std::string& name) {
  const auto found = metadata.find(name);
  return found == metadata.end() ? "" : found->second;
}

Digest digest_of(const std::string& hex) {
  Digest digest;
  for (std::size_t n = 0; hex.size() == 2 * Digest::kBytes && n < Digest::kBytes; ++n) {
    const char* const first = hex.data() + 2 * n;
    const auto [end, error] = std::from_chars(first, first + 2, digest.bytes.at(n), 16);
    if (error != std::errc{} || end != first + 2) {
      return {};
    }
  }
  return digest;
}

void copy_data_warnings(const formats::ModelFile& file, ModelLineage& lineage) {
  lineage.warnings = evaluation::stored_warnings(file);
  lineage.suspects_leak = !evaluation::leak_warning(file).empty();
  lineage.split = evaluation::stored_split(file);
}

/// Identifies the validation of a job. Cross-validated scores also depend on the kind of split.
Digest validation_identity(const TrainingPlan& plan) {
  const TableOrigin& table = plan.table;
  return table.split.empty() || !plan.validation.empty()
             ? table.validation_rows
             : sha256(table.validation_rows.hex() + table.split);
}

ModelLineage lineage_of(const formats::ModelFile& file, ml::Objective objective) {
  const Metadata& metadata = file.metadata;
  ModelLineage lineage;
  lineage.data_digest = digest_of(metadata_value(metadata, "data_sha256"));
  lineage.seed = parse_integer<std::uint64_t>(metadata_value(metadata, "seed")).value_or(0);
  lineage.round = static_cast<std::uint32_t>(
      std::max(0, parse_integer<std::int32_t>(metadata_value(metadata, "round")).value_or(0)));
  lineage.rule = evaluation::stored_hyperparameters(file);
  lineage.metrics = evaluation::stored_metrics(file);
  lineage.metric = evaluation::stored_selection_metric(file, objective);
  lineage.warning = evaluation::leak_warning(file);
  copy_data_warnings(file, lineage);
  return lineage;
}

std::optional<Confusion> confusion_matrix(const evaluation::Measurement& measurement,
                                          const ml::Topology& topology) {
  const auto& counts = measurement.scores().confusions();
  if (counts.empty() || counts.size() > kCountsMax) {
    return std::nullopt;
  }
  Confusion confusion;
  confusion.classes = topology.classes();
  for (const auto& [key, rows] : counts) {
    confusion.counts.push_back({key.first, key.second, rows});
  }
  return confusion;
}

ModelLineage lineage_of(const TrainedJob& trained, const evaluation::Measurement& measurement) {
  const TrainingPlan& plan = trained.specification->training();
  ModelLineage lineage;
  lineage.job = trained.job;
  lineage.job_digest = job_digest(*trained.specification);
  lineage.data_digest = data_digest(*trained.specification);
  lineage.inputs = trained.inputs;
  lineage.rule = hyperparameters(plan);
  lineage.seed = plan.rule.seed;
  lineage.round = trained.round;
  lineage.errors = thinned(trained.errors);
  lineage.confusion = confusion_matrix(measurement, plan.rule.topology);
  lineage.metrics = measurement.scores().metrics();
  lineage.metric = plan.metric;
  lineage.validation_rows = validation_identity(plan);
  lineage.validation_error = value_of(metric_by_name("", plan.rule.objective), lineage.metrics);

  std::vector<double> errors;
  for (const RoundError& round : trained.errors) {
    errors.push_back(round.error);
    if (round.round == trained.round) {
      lineage.validation_error = round.error;  // Match the job's report to the last bit.
    }
  }
  lineage.warning =
      evaluation::quality_warning(plan, measurement.scores(), lineage.metrics, errors);
  return lineage;
}

Blob model_blob(const formats::ModelFile& model) {
  // Hashing a backbone and copying it both take long, so they run concurrently.
  auto digest = std::async(model.backbone ? std::launch::async : std::launch::deferred, [&model] {
    Sha256 hash;
    hash.add(formats::encode_model_header(model));
    for (const std::string_view part : formats::data_section(model)) {
      hash.add(part);
    }
    return hash.finish();
  });
  const SharedBytes bytes = formats::encode_model_file(model);
  return {{digest.get(), bytes->size()}, bytes};
}

/// Copies the description of a file's members to `version`.
void describe_members(const formats::ModelFile& file, ModelVersion& version) {
  const ml::Problem& problem = file.problem;
  version.parameters =
      file.members.empty() ? version.file.digest : ml::parameters_digest(file.members);
  version.objective = problem.objective;
  version.row_width = problem.row_width;
  version.outputs = problem.outputs;
  version.standardized = ml::changes_features(problem.standardization, problem.row_width);
  version.members = ml::group_members(file.members);
  version.has_encoder = file.metadata.contains("encoder");
}

}  // namespace

std::optional<ModelAdded> trained_version(const TrainedJob& trained,
                                          const job::BlobLoader& load,
                                          const std::stop_token& stop) {
  const Blob weights = load(trained.weights);
  evaluation::Measurement measurement(trained.specification, load, trained.round, weights);
  while (measurement.advance()) {
    if (stop.stop_requested()) {
      return std::nullopt;
    }
  }

  ModelAdded added;
  ModelVersion& version = added.version;
  version.lineage = lineage_of(trained, measurement);
  const TrainingPlan& plan = trained.specification->training();
  formats::ModelFile file = evaluation::trained_model(*trained.specification,
                                                      {trained.job,
                                                       trained.round,
                                                       version.lineage.validation_error,
                                                       version.lineage.metrics,
                                                       measurement.validation_residuals()},
                                                      *weights.bytes);
  copy_data_warnings(file, version.lineage);
  if (plan.table.backbone) {
    formats::attach_backbone(
        file,
        formats::decode_model(load(*plan.table.backbone).bytes, "the backbone"),
        plan.table.text_columns);
    version.backbone = file.backbone->info;
  }
  added.file = model_blob(file);

  version.model = trained.model;
  version.file = added.file.ref;
  version.labels = evaluation::labels_of(plan);
  describe_members(file, version);
  return added;
}

ModelAdded imported_version(const std::string& model, const Blob& given, std::int64_t now_ms) {
  bool is_converted = false;
  const formats::ModelFile decoded = formats::decode_model(
      given.bytes, "the model file", {.on_logistic_output = [&] { is_converted = true; }});
  const Blob file = is_converted ? model_blob(decoded) : given;
  ModelAdded added;
  ModelVersion& version = added.version;
  version.model = model;
  version.file = file.ref;
  describe_members(decoded, version);
  version.labels = formats::labels_of(decoded);
  if (decoded.backbone) {
    version.backbone = decoded.backbone->info;
    check_served_model(served_model_of(version));
  }
  check_length_of(version.labels);
  version.lineage = lineage_of(decoded, version.objective);
  version.created_ms = now_ms;
  added.file = file;
  return added;
}

}  // namespace gradmill::coordinator
