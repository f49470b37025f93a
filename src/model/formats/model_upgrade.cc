#include "model/formats/model_upgrade.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "ml/metrics/metric.h"
#include "ml/mlp/mlp_member.h"

namespace gradmill::formats {
namespace {

void upgrade_labels(StoredModel& stored) {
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

/// Renames `f1` to `f1_macro`, as a score and as the selection metric.
void upgrade_scores(StoredModel& stored, std::size_t classes) try {
  if (const auto rule = stored.metadata.find("hyperparameters"); rule != stored.metadata.end()) {
    constexpr std::string_view kOld = "metric f1,";
    if (const std::size_t at = (rule->second + ',').find(kOld); at != std::string::npos) {
      rule->second.insert(at + kOld.size() - 1, "_macro");
    }
  }
  if (const auto scores = stored.metadata.find("metrics"); scores != stored.metadata.end()) {
    auto metrics = parse_strict_json(scores->second, "metrics").get<Metrics>();
    upgrade_metrics(metrics, classes);
    scores->second = nlohmann::json(metrics).dump();
  }
} catch (const std::exception&) {
  return;  // Malformed scores do not prevent predictions.
}

/// Adds the members of `member_specs`. The first member defines the problem.
void upgrade_member_specs(StoredModel& stored, ml::MemberSettings settings, Manifest& manifest) {
  std::map<std::string, std::string> layouts;
  while (auto entry = stored.metadata.extract("input_layout." + std::to_string(layouts.size()))) {
    layouts.insert(std::move(entry));
  }
  for (const auto& spec : parse_metadata_list(stored.take("member_specs"), "its list of members")) {
    const auto layout = layouts.find("input_layout." + spec.at("layout").dump());
    if (layout == layouts.end()) {
      throw invalid_input("a member has an invalid layout");
    }
    settings["inputs"] = layout->second;
    settings["link"] = spec.at("link").get<std::string>();
    settings["lowest"] = number_text(spec.at("lowest").get<double>());
    settings["highest"] = number_text(spec.at("highest").get<double>());
    if (manifest.members.empty()) {
      manifest.problem = {.row_width = ml::InputLayout::from_text(layout->second).row_width(),
                          .is_multi_label = settings["link"] == "logit",
                          .target_min = spec.at("lowest")};
    }
    manifest.add({ml::MlpMember::kLearner, settings, spec.at("weight")});
  }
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

Manifest upgrade_model(const std::string& format,
                       StoredModel& stored,
                       const ImportOptions& options) {
  const bool is_foreign = !format.starts_with("gradmill ");
  if (!is_foreign && format != "gradmill 1" && format != "gradmill 3" && format != "gradmill 4" &&
      format != "gradmill 5") {
    throw invalid_input("its format is " + in_quotes(format) +
                        ", which this release cannot read; use the release that wrote it");
  }
  upgrade_labels(stored);
  Manifest manifest;
  if (stored.tensors.empty()) {
    return manifest;
  }
  stored.metadata.erase("topology");
  if (!is_foreign && !stored.metadata.contains("encoder")) {
    stored.metadata["legacy_cells"] = "true";  // An encoder records this itself.
  }
  ml::MemberSettings settings;
  if (const std::string named = stored.take("activation");
      !named.empty() || !options.activation.empty()) {
    settings["activation"] = named.empty() ? options.activation : named;
  }
  if (format == "gradmill 5" || stored.metadata.contains("member_specs")) {
    upgrade_member_specs(stored, settings, manifest);
  } else {
    const auto networks = std::ranges::count_if(stored.tensors, [](const ml::Tensor& tensor) {
      return tensor.name.ends_with("layers.0.weight");
    });
    for (std::ptrdiff_t n = 0; n < std::max<std::ptrdiff_t>(networks, 1); ++n) {
      manifest.add({ml::MlpMember::kLearner, settings});
    }
  }

  const ml::Topology first =
      ml::topology_of(tensors_by_member(stored.tensors, manifest.members.size()).front());
  ml::Problem& problem = manifest.problem;
  if (stored.metadata.contains("objective")) {
    problem.objective = parse_objective(stored.take("objective"));
  }
  problem.row_width = problem.row_width > 0 ? problem.row_width : first.features();
  problem.outputs = first.outputs();
  if (!is_foreign) {
    upgrade_scores(stored, problem.class_count());
  }
  if (is_foreign && problem.class_count() == 1 && manifest.members.size() == 1) {
    convert_logistic_to_softmax(stored, first.layers() - 1);
    problem.outputs = 2;
    if (options.on_logistic_output) {
      options.on_logistic_output();
    }
  }
  return manifest;
}

}  // namespace gradmill::formats
