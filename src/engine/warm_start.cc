#include "engine/warm_start.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/error.h"
#include "ml/parameter_bytes.h"
#include "model/exchange/model_format.h"
#include "model/formats/model_tensors.h"
#include "protocol/model_metadata.h"
#include "protocol/rule_names.h"

namespace gradmill::engine {

WarmStart::WarmStart(TrainingOptions& options)
    : path_(options.init_from),
      model_(exchange::read_model_file(path_)),
      signature_(model::Signature::of(model_, path_)) {
  if (model_.backbone) {
    throw_conflict("a pretrained network; use --backbone to train on top of it");
  }
  inherit_targets(options);
  inherit_architecture(options);
  if (options.rule.smooth_start > 0) {
    throw_conflict("trained weights, so --smooth-start cannot be used");
  }
  if (options.standardize == Standardize::kRequested &&
      !ml::changes_features(model_.standardization, model_.topology.features())) {
    throw invalid_input("--standardize cannot be used with --init-from " + path_ +
                        ": that model was trained without standardization");
  }
}

void WarmStart::throw_conflict(const std::string& has) const {
  throw invalid_input("--init-from: " + path_ + " has " + has);
}

void WarmStart::inherit_targets(TrainingOptions& options) const {
  const table::Task task =
      signature_.labels.empty() ? table::Task::kRegression : table::Task::kClassification;
  if (options.columns.task.value_or(task) != task) {
    throw_conflict("the objective " +
                   std::string(name_of(formats::objective_of(model_.metadata, path_))) +
                   ", but the job uses " + std::string(name_of(options.rule.objective)));
  }
  options.columns.task = task;
  if (options.columns.label.empty() && options.target_count == 0) {
    for (const std::string& target : signature_.encoder.header().targets) {
      options.columns.label += (options.columns.label.empty() ? "" : ",") + target;
    }
  }
}

void WarmStart::inherit_architecture(TrainingOptions& options) const {
  const std::vector<std::uint32_t> hidden(model_.topology.units.begin() + 1,
                                          model_.topology.units.end() - 1);
  if (!options.given.insert("hidden").second && options.hidden != hidden) {
    ml::Topology asked = {{model_.topology.features(), model_.topology.outputs()}};
    asked.units.insert(asked.units.begin() + 1, options.hidden.begin(), options.hidden.end());
    throw_conflict("the topology " + topology_text(model_.topology) + ", but the job uses " +
                   topology_text(asked));
  }
  options.hidden = hidden;
  const ml::Activation activation =
      formats::activation_of(model_, path_).value_or(options.rule.activation);
  if (options.given.contains("activation") && options.rule.activation != activation) {
    throw_conflict("the activation " + std::string(name_of(activation)) + ", but the job uses " +
                   std::string(name_of(options.rule.activation)));
  }
  options.rule.activation = activation;
  if (model_.members > 1 && options.uses_default_recipe() &&
      options.given.insert("members").second) {
    options.rule.members = model_.members;
  }
}

Blob WarmStart::weights(const ml::TrainingRule& rule) const {
  std::vector<double> all;
  if (model_.precision == ml::Precision::kDouble) {
    all = ml::parameters_from<double>(model_.parameters);
  } else {
    const std::vector<float> floats = ml::parameters_from<float>(model_.parameters);
    all.assign(floats.begin(), floats.end());
  }
  const std::size_t count = ml::parameter_count(model_.topology);
  const ml::LayerView last = ml::layer_views(model_.topology).back();
  const std::size_t added = rule.topology.outputs() - last.out;
  std::vector<double> grown;
  for (std::uint32_t member = 0; member < ml::network_count(rule); ++member) {
    const double* const own = &all[member % model_.members * count];
    grown.insert(grown.end(), own, own + last.bias);
    grown.insert(grown.end(), added * last.in, 0);
    grown.insert(grown.end(), own + last.bias, own + count);
    grown.insert(grown.end(), added, *std::min_element(own + last.bias, own + count));
  }
  return make_blob(rule.precision == ml::Precision::kDouble
                       ? ml::bytes_from<double>(grown)
                       : ml::bytes_from<float>(std::vector<float>(grown.begin(), grown.end())));
}

}  // namespace gradmill::engine
