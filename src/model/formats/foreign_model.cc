#include "model/formats/foreign_model.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "base/formats/text.h"
#include "base/plain_text.h"
#include "ml/learners/mlp/mlp_member.h"

namespace gradmill::formats {
namespace {

/// Converts comma-separated labels.
void import_labels(StoredModel& stored) {
  const std::string text = stored.take("class_labels");
  if (text.empty() || stored.metadata.contains("labels")) {
    return;
  }
  std::vector<std::string> labels;
  for (std::size_t begin = 0; begin <= text.size() && labels.size() <= ml::kUnitsMax;
       begin += labels.back().size() + 1) {
    labels.push_back(text.substr(begin, text.find(',', begin) - begin));
    if (labels.back().empty() || !is_plain_text(labels.back())) {
      throw invalid_input("it has the class label " + in_quotes(labels.back()) +
                          ", which is empty or not plain text");
    }
  }
  stored.metadata["labels"] = nlohmann::json(labels).dump();
}

/// Replaces a single logit z, as scikit-learn has for two classes, with the outputs (0, z), whose
/// softmax gives the same probabilities.
void convert_logistic_to_softmax(StoredModel& stored, std::size_t last_layer) {
  for (ml::Tensor& tensor : stored.tensors) {
    if (tensor.name.starts_with("layers." + std::to_string(last_layer) + '.')) {
      tensor.data = stored.buffers.emplace_back(tensor.data.size(), '\0').append(tensor.data);
      tensor.shape.front() = 2;
    }
  }
}

}  // namespace

Manifest import_foreign_model(StoredModel& stored, const ImportOptions& options) {
  import_labels(stored);
  Manifest manifest;
  if (stored.tensors.empty()) {
    return manifest;
  }
  ml::MemberSettings settings;
  if (const std::string named = stored.take("activation");
      !named.empty() || !options.activation.empty()) {
    settings["activation"] = named.empty() ? options.activation : named;
  }
  manifest.add({ml::MlpMember::kLearner, settings});

  const ml::Topology topology = ml::topology_of(stored.tensors);
  ml::Problem& problem = manifest.problem;
  if (stored.metadata.contains("objective")) {
    problem.objective = parse_objective(stored.take("objective"));
  }
  problem.row_width = topology.features();
  problem.outputs = topology.outputs();
  if (problem.class_count() == 1) {
    convert_logistic_to_softmax(stored, topology.layers() - 1);
    problem.outputs = 2;
    if (options.on_logistic_output) {
      options.on_logistic_output();
    }
  }
  return manifest;
}

}  // namespace gradmill::formats
