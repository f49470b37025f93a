#include "engine/warm_start.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/error.h"
#include "exchange/model_format.h"
#include "formats/model_tensors.h"
#include "ml/parameter_bytes.h"
#include "protocol/model_metadata.h"
#include "protocol/rule_names.h"

namespace gradmill::engine {

WarmStart::WarmStart(TrainingWishes& wishes)
    : path_(wishes.init_from),
      model_(exchange::read_model_file(path_)),
      signature_(Signature::of(model_, path_)) {
  take_targets(wishes);
  take_network(wishes);
  if (wishes.rule.smooth_start > 0) {
    refuse("its weights already, which --smooth-start would spoil");
  }
  if (wishes.standardize == Standardize::kAsked &&
      !ml::changes_features(model_.standardization, model_.topology.features())) {
    throw invalid_input("--standardize does not go with --init-from " + path_ +
                        ": that model was trained without");
  }
}

void WarmStart::refuse(const std::string& has) const {
  throw invalid_input("--init-from: " + path_ + " has " + has);
}

void WarmStart::take_targets(TrainingWishes& wishes) const {
  const table::Task task =
      signature_.labels.empty() ? table::Task::kRegression : table::Task::kClassification;
  if (wishes.columns.task.value_or(task) != task) {
    refuse("the objective " + std::string(name_of(formats::objective_of(model_.metadata, path_))) +
           ", the job " + std::string(name_of(wishes.rule.objective)));
  }
  wishes.columns.task = task;
  if (wishes.columns.label.empty() && wishes.amounts == 0) {
    for (const std::string& target : signature_.encoder.header().targets) {
      wishes.columns.label += (wishes.columns.label.empty() ? "" : ",") + target;
    }
  }
}

void WarmStart::take_network(TrainingWishes& wishes) const {
  const std::vector<std::uint32_t> hidden(model_.topology.units.begin() + 1,
                                          model_.topology.units.end() - 1);
  if (!wishes.given.insert("hidden").second && wishes.hidden != hidden) {
    ml::Topology asked = {{model_.topology.features(), model_.topology.outputs()}};
    asked.units.insert(asked.units.begin() + 1, wishes.hidden.begin(), wishes.hidden.end());
    refuse("the topology " + topology_text(model_.topology) + ", the job " + topology_text(asked));
  }
  wishes.hidden = hidden;
  const ml::Activation activation =
      formats::activation_of(model_, path_).value_or(wishes.rule.activation);
  if (wishes.given.contains("activation") && wishes.rule.activation != activation) {
    refuse("the activation " + std::string(name_of(activation)) + ", the job " +
           std::string(name_of(wishes.rule.activation)));
  }
  wishes.rule.activation = activation;
  if (model_.members > 1 && wishes.follows_recipe() && wishes.given.insert("members").second) {
    wishes.rule.members = model_.members;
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
