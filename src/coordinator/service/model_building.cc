#include "coordinator/service/model_building.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "evaluation/trained_model.h"
#include "formats/model_file.h"
#include "formats/model_tensors.h"
#include "formats/text.h"
#include "protocol/model_metadata.h"
#include "protocol/model_name.h"
#include "protocol/rule_names.h"

namespace gradmill::coordinator {
namespace {

// Beyond these a version has no matrix, or every so manyth error: an answer must hold them.
constexpr std::size_t kCountsMax = 50'000;
constexpr std::size_t kErrorsMax = 10'000;

// To copy and hash so many takes about a millisecond.
constexpr std::size_t kBytesOfStep = std::size_t{1} << 20U;

using Metadata = std::map<std::string, std::string>;

std::vector<RoundError> thinned(const std::vector<RoundError>& errors) {
  if (errors.size() <= kErrorsMax) {
    return errors;
  }
  const std::size_t stride = (errors.size() + kErrorsMax - 1) / kErrorsMax;
  std::vector<RoundError> kept;
  for (std::size_t n = (errors.size() - 1) % stride; n < errors.size(); n += stride) {
    kept.push_back(errors[n]);  // The last one is always among them.
  }
  return kept;
}

std::string said_in(const Metadata& metadata, const std::string& name) {
  const auto found = metadata.find(name);
  return found == metadata.end() ? "" : found->second;
}

/// 0 unless the text is a number.
template <class Number>
Number number_said(const std::string& text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? number : 0;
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

ml::Activation activation_of(const Metadata& metadata, const ml::Topology& topology) {
  const std::string text = said_in(metadata, "activation");
  if (text.empty()) {
    throw invalid_input("the model file does not specify its activation");
  }
  const auto found = std::find(kActivationNames.begin(), kActivationNames.end(), text);
  if (found == kActivationNames.end()) {
    throw invalid_input("the model file has the unknown activation " + formats::in_quotes(text));
  }
  const auto activation = static_cast<ml::Activation>(found - kActivationNames.begin());
  if (activation == ml::Activation::kMlPy && topology.layers() != 2) {
    throw invalid_input("activation ml-py requires exactly one hidden layer");
  }
  return activation;
}

/// Throws if the metadata speak of another model than the tensors.
void check_agreement(const Metadata& metadata, const ml::Topology& topology) {
  const std::string said = said_in(metadata, "topology");
  if (!said.empty() && said != topology_text(topology)) {
    throw invalid_input("the model file declares the topology " + formats::in_quotes(said) +
                        ", but its tensors have the topology " + topology_text(topology));
  }
}

ModelLineage lineage_of(const formats::ModelFile& file, ml::Objective objective) {
  const Metadata& metadata = file.metadata;
  ModelLineage lineage;
  lineage.data_digest = digest_of(said_in(metadata, "data_sha256"));
  lineage.seed = number_said<std::uint64_t>(said_in(metadata, "seed"));
  lineage.round = static_cast<std::uint32_t>(
      std::max(0, number_said<std::int32_t>(said_in(metadata, "round"))));
  lineage.rule = evaluation::stored_hyperparameters(file);
  lineage.metrics = evaluation::stored_metrics(file);
  lineage.metric = evaluation::stored_selection_metric(file, objective);
  return lineage;
}

}  // namespace

VersionBuilder::VersionBuilder(TrainedJob job,
                               const std::shared_ptr<evaluation::ValidationRows>& rows)
    : job_(std::move(job)), measurement_(rows->measurement(job_.round, job_.weights)) {}

bool VersionBuilder::advance() {
  if (measurement_.advance()) {
    return true;
  }
  if (file_.empty()) {
    begin_file();
  }
  const std::string_view weights = *job_.weights.bytes;
  const std::size_t done = weights.size() - (file_size_ - file_.size());
  const std::string_view next = weights.substr(done, kBytesOfStep);
  file_ += next;
  digest_.add(next);
  return file_.size() < file_size_;
}

void VersionBuilder::begin_file() {
  metrics_ = measurement_.scores().metrics();
  const std::string header = formats::encode_model_header(evaluation::model_without_weights(
      *job_.specification, {job_.job, job_.round, validation_error(), metrics_}));
  file_size_ = header.size() + job_.weights.bytes->size();
  file_.reserve(file_size_);
  file_ += header;
  digest_.add(header);
}

std::optional<double> VersionBuilder::validation_error() const {
  std::optional<double> found;
  for (const RoundError& error : job_.errors) {
    if (error.round == job_.round) {
      found = error.error;
    }
  }
  const ml::Objective objective = job_.specification->training().rule.objective;
  return found ? found : value_of(metric_called("", objective), metrics_);
}

std::optional<Confusion> VersionBuilder::confusion() const {
  const auto& counts = measurement_.scores().confusions();
  if (counts.empty() || counts.size() > kCountsMax) {
    return std::nullopt;
  }
  Confusion confusion;
  confusion.classes = job_.specification->training().rule.topology.classes();
  for (const auto& [key, rows] : counts) {
    confusion.counts.push_back({key.first, key.second, rows});
  }
  return confusion;
}

ModelAdded VersionBuilder::take() {
  const JobSpecification& specification = *job_.specification;
  const TrainingPlan& plan = specification.training();
  const ml::TrainingRule& rule = plan.rule;
  ModelAdded added;
  added.file.ref = {digest_.finish(), file_.size()};
  added.file.bytes = share_bytes(std::move(file_));
  ModelVersion& version = added.version;
  version.model = job_.model;
  version.file = added.file.ref;
  version.parameters = job_.weights.ref.digest;
  version.topology = rule.topology;
  version.objective = rule.objective;
  version.activation = rule.activation;
  version.precision = rule.precision;
  version.standardized = ml::changes_features(rule.standardization, rule.topology.features());
  version.labels = evaluation::labels_of(plan);
  version.members = ml::network_count(rule);
  version.has_encoder = !plan.table.encoder.empty();
  version.created_ms = job_.ended_ms;
  ModelLineage& lineage = version.lineage;
  lineage.job = job_.job;
  lineage.job_digest = job_digest(specification);
  lineage.data_digest = data_digest(specification);
  lineage.rule = hyperparameters(specification.training());
  lineage.seed = rule.seed;
  lineage.round = job_.round;
  lineage.validation_error = validation_error();
  lineage.errors = thinned(job_.errors);
  lineage.confusion = confusion();
  lineage.metrics = metrics_;
  lineage.metric = plan.metric;
  lineage.validation_rows = plan.table.validation_rows;
  std::vector<double> errors;
  for (const RoundError& round : job_.errors) {
    errors.push_back(round.error);
  }
  lineage.inputs = job_.inputs;
  lineage.doubt = evaluation::quality_warning(plan, measurement_.scores(), metrics_, errors);
  return added;
}

ModelAdded imported_version(const std::string& model, const Blob& given, std::int64_t now_ms) {
  formats::ModelFile decoded = formats::decode_model(*given.bytes, "the model file");
  const Blob file = formats::convert_logistic_to_softmax(decoded, "the model file")
                        ? make_blob(formats::encode_model_header(decoded) + decoded.parameters)
                        : given;
  check_agreement(decoded.metadata, decoded.topology);
  ModelAdded added;
  ModelVersion& version = added.version;
  version.model = model;
  version.file = file.ref;
  version.parameters = sha256(decoded.parameters);
  version.topology = decoded.topology;
  version.objective = formats::objective_of(decoded.metadata, "the model file");
  version.activation = activation_of(decoded.metadata, decoded.topology);
  version.precision = decoded.precision;
  version.standardized = ml::changes_features(decoded.standardization, decoded.topology.features());
  version.labels = formats::labels_of(decoded);
  version.members = decoded.members;
  version.has_encoder = decoded.metadata.contains("encoder");
  check_length_of(version.labels);
  version.lineage = lineage_of(decoded, version.objective);
  version.created_ms = now_ms;
  added.file = file;
  return added;
}

}  // namespace gradmill::coordinator
