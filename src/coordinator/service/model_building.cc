#include "coordinator/service/model_building.h"

#include <algorithm>
#include <cstddef>
#include <future>
#include <map>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "ml/config/config_names.h"
#include "model/evaluation/difficulty.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/trained_model.h"
#include "model/evaluation/training_summary.h"
#include "model/formats/model_file.h"
#include "protocol/model_metadata.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

// A version must fit in one response: a larger confusion matrix is omitted, and a longer list of
// errors is subsampled.
constexpr std::size_t kCountsMax = 50'000;
constexpr std::size_t kErrorsMax = 10'000;

using Metadata = std::map<std::string, std::string>;

std::vector<RoundError> thinned(const std::map<std::uint32_t, double>& errors) {
  const std::size_t stride = (errors.size() + kErrorsMax - 1) / kErrorsMax;
  std::vector<RoundError> kept;
  for (std::size_t left = errors.size(); const auto& [round, error] : errors) {
    if (--left % stride == 0) {  // Always includes the last round.
      kept.push_back({round, error});
    }
  }
  return kept;
}

std::string metadata_value(const Metadata& metadata, const std::string& name) {
  const auto found = metadata.find(name);
  return found == metadata.end() ? "" : found->second;
}

void copy_data_warnings(const formats::ModelFile& file, ModelLineage& lineage) {
  lineage.warnings = evaluation::stored_warnings(file);
  lineage.suspects_leak = !evaluation::leak_warning(file).empty();
  lineage.split = evaluation::stored_split(file);
  lineage.crosses = evaluation::stored_crosses(file);
  lineage.derived_columns = evaluation::stored_derived_columns(file);
}

ModelLineage lineage_of(const formats::ModelFile& file, ml::Objective objective) {
  const Metadata& metadata = file.metadata;
  ModelLineage lineage;
  lineage.data_digest = parse_digest(metadata_value(metadata, "data_sha256")).value_or(Digest());
  lineage.validation_rows =
      parse_digest(metadata_value(metadata, "validation_sha256")).value_or(Digest());
  lineage.seed = parse_integer<std::uint64_t>(metadata_value(metadata, "seed")).value_or(0);
  lineage.round = static_cast<std::uint32_t>(
      std::max(0, parse_integer<std::int32_t>(metadata_value(metadata, "round")).value_or(0)));
  lineage.rule = evaluation::stored_hyperparameters(file);
  lineage.leaderboard = encode_leaderboard(evaluation::stored_leaderboard(file));
  lineage.metrics = evaluation::stored_metrics(file);
  lineage.metric = evaluation::stored_selection_metric(file, objective);
  lineage.warning = evaluation::leak_warning(file);
  lineage.rows = evaluation::stored_training_rows(file);
  lineage.options = evaluation::stored_options(file);
  copy_data_warnings(file, lineage);
  return lineage;
}

std::optional<Confusion> confusion_matrix(const ml::Scores::Confusions& counts,
                                          std::uint32_t classes) {
  if (counts.empty() || counts.size() > kCountsMax) {
    return std::nullopt;
  }
  Confusion confusion;
  confusion.classes = classes;
  for (const auto& [key, rows] : counts) {
    confusion.counts.push_back({key.first, key.second, rows});
  }
  return confusion;
}

/// Returns the version that a model file describes. `blob` is the serialised `file`.
ModelAdded version_of(const std::string& model, const formats::ModelFile& file, const Blob& blob) {
  ModelVersion version;
  version.model = model;
  version.file = blob.ref;
  const ml::Problem& problem = file.problem;
  version.parameters =
      file.members.empty() ? version.file.digest : formats::parameters_digest(file);
  version.objective = problem.objective;
  version.row_width = problem.row_width;
  version.outputs = problem.outputs;
  version.standardized = ml::changes_features(problem.standardization, problem.row_width);
  version.members = ml::group_members(file.members);
  version.has_encoder = file.metadata.contains("encoder");
  version.has_scales = evaluation::Difficulty::of(file).has_value();
  version.labels = formats::labels_of(file);
  version.positive_class = formats::decision_of(file).positive_class;
  if (file.backbone) {
    version.backbone = file.backbone->info;
  }
  version.lineage = lineage_of(file, problem.objective);
  version.lineage.confusion =
      confusion_matrix(evaluation::stored_plots(file).confusions, problem.outputs);
  return {std::move(version), blob};
}

}  // namespace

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

ModelAdded trained_version(const job::TrainingOutputs& outputs,
                           const job::AssembledModel& model,
                           const SubmitOptions& options,
                           const Digest& job_digest) {
  ModelAdded added = version_of(options.model, model.file, model_blob(model.file));
  added.has_default_name = options.has_default_name;
  added.version.created_by = options.created_by;
  ModelLineage& lineage = added.version.lineage;
  lineage.job = outputs.job;
  lineage.job_digest = job_digest;
  lineage.inputs = options.inputs;
  lineage.data = options.run.data;
  lineage.options.insert(options.run.options.begin(), options.run.options.end());
  lineage.errors = thinned(outputs.errors);
  lineage.validation_error = outputs.validation_error();
  lineage.confusion = confusion_matrix(model.confusions, model.file.problem.outputs);
  lineage.leaderboard = model.leaderboard;
  lineage.metrics = model.metrics;
  lineage.warning = model.quality_warning;
  return added;
}

std::optional<model::ModelTarget> target_of(const BlobRef& file, const BlobLoader& load) try {
  return model::ModelTarget::of(formats::decode_model(load(file).bytes, "the model file"));
} catch (const Error&) {
  return std::nullopt;
}

ModelAdded imported_version(const std::string& model, const Blob& given, std::int64_t now_ms) {
  bool is_converted = false;
  const formats::ModelFile decoded = formats::decode_model(
      given.bytes, "the model file", {.on_logistic_output = [&] { is_converted = true; }});
  ModelAdded added = version_of(model, decoded, is_converted ? model_blob(decoded) : given);
  if (decoded.backbone) {
    check_served_model(served_model_of(added.version));
  }
  check_length_of(added.version.labels);
  added.version.created_ms = now_ms;
  return added;
}

}  // namespace gradmill::coordinator
