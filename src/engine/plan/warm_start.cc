#include "engine/plan/warm_start.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "engine/read/data_set.h"
#include "ml/config_names.h"
#include "ml/metrics/metric.h"
#include "ml/parameter_bytes.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::engine {
namespace {

/// Returns the group of alike, equally weighted networks that has the largest total weight.
std::vector<const ml::MlpMember*> heaviest_networks(std::span<const ml::WeightedMember> members) {
  std::vector<const ml::MlpMember*> heaviest;
  double heaviest_weight = 0;
  for (const auto& [member, weight] : members) {
    const auto* const network = dynamic_cast<const ml::MlpMember*>(member.get());
    std::vector<const ml::MlpMember*> alike;
    for (const ml::WeightedMember& weighted : members) {
      const auto* const other = dynamic_cast<const ml::MlpMember*>(weighted.member.get());
      if (network != nullptr && other != nullptr && weighted.weight == weight &&
          other->spec() == network->spec() && other->activation() == network->activation()) {
        alike.push_back(other);
      }
    }
    if (const double total = weight * static_cast<double>(alike.size()); total > heaviest_weight) {
      heaviest_weight = total;
      heaviest = std::move(alike);
    }
  }
  return heaviest;
}

std::vector<double> parameters_in_double(const ml::MlpMember& network) {
  if (network.precision() == ml::Precision::kDouble) {
    return ml::parameters_from<double>(network.parameters());
  }
  const std::vector<float> floats = ml::parameters_from<float>(network.parameters());
  return {floats.begin(), floats.end()};
}

/// Copies one unit's input weights between layouts that differ at most in the number of target
/// statistics. If they do, the statistics have a new meaning and their weights are left out.
void copy_input_weights(const ml::InputLayout& from,
                        const ml::InputLayout& to,
                        const double* source,
                        double* target) {
  for (const ml::InputField& field : from.fields) {
    if (from.inputs_of(field) == to.inputs_of(field)) {
      std::copy_n(source, from.inputs_of(field), target);
    }
    source += from.inputs_of(field);
    target += to.inputs_of(field);
  }
}

/// Copies a member's parameters to the zeroed `target`, which may have more classes. Tables of
/// target statistics stay zero, because training refits them.
void copy_member(const ml::MemberSpec& from,
                 const ml::MemberSpec& to,
                 const double* source,
                 double* target) {
  const std::vector<ml::LayerView> old_layers = ml::layer_views(from.topology);
  const std::vector<ml::LayerView> new_layers = ml::layer_views(to.topology);
  for (std::size_t n = 0; n < old_layers.size(); ++n) {
    const ml::LayerView& old = old_layers[n];
    const ml::LayerView& grown = new_layers[n];
    for (std::size_t unit = 0; unit < old.out; ++unit) {
      const double* const weights = source + old.weight + unit * old.in;
      if (double* const copy = target + grown.weight + unit * grown.in; old.in == grown.in) {
        std::copy_n(weights, old.in, copy);
      } else {
        copy_input_weights(from.inputs, to.inputs, weights, copy);
      }
    }
    const double* const biases = source + old.bias;
    std::fill_n(target + grown.bias, grown.out, *std::min_element(biases, biases + old.out));
    std::copy_n(biases, old.out, target + grown.bias);
  }
  source += ml::parameter_count(from.topology);
  target += ml::parameter_count(to.topology);
  for (std::size_t row = 0, rows = from.inputs.embedding_rows(); row < rows; ++row) {
    std::copy_n(
        source + row * old_layers[0].out, old_layers[0].out, target + row * new_layers[0].out);
  }
}

}  // namespace

WarmStart::WarmStart(const SharedBytes& file, TrainingOptions& options)
    : path_(options.init_from),
      model_(decode_initial_model(file, options)),
      signature_(model::Signature::of(model_, path_)),
      networks_(heaviest_networks(model_.members)) {
  if (model_.backbone) {
    throw_conflict("a pretrained network",
                   {.option = "backbone", .advice = "use {} to train on top of it"});
  }
  inherit_targets(options);
  inherit_metric(options);
  if (!has_networks()) {
    if (!options.uses_default_recipe() && options.hidden.empty()) {
      throw_conflict("no network to take the topology from",
                     {.option = "hidden", .advice = "add {}"});
    }
    return;
  }
  inherit_architecture(options);
  if (options.standardize == Standardize::kRequested && networks_.front()->spec().inputs.empty() &&
      !ml::changes_features(standardization(), model_.problem.row_width)) {
    throw invalid_option("standardize",
                         path_ + " was trained without standardization",
                         {.option = "init_from", .advice = "omit it or {}"});
  }
}

void WarmStart::throw_conflict(const std::string& has, const Remedy& remedy) const {
  throw invalid_option("init_from", path_ + " has " + has, remedy);
}

std::string WarmStart::positive_class() const {
  return signature_.labels.size() == 2 && model_.metadata.contains("positive_class")
             ? signature_.labels[signature_.decision.positive_class]
             : "";
}

void WarmStart::inherit_metric(TrainingOptions& options) const {
  const ml::Objective objective = model_.problem.objective;
  const std::string stored = evaluation::stored_selection_metric(model_, objective);
  // Class weights imply a metric without tuning the decision. Naming it would turn tuning on.
  if (options.metric.empty() &&
      (signature_.decision.is_tuned() || !metric_by_name(stored, objective).tunes_decision)) {
    options.metric = stored;
  }
}

void WarmStart::inherit_targets(TrainingOptions& options) const {
  // Multi-label targets are recognised only if the task is not a regression.
  const bool is_multi_label = !signature_.encoder.header().target_classes.empty();
  const table::Task task = signature_.labels.empty() && !is_multi_label
                               ? table::Task::kRegression
                               : table::Task::kClassification;
  if (options.columns.task.value_or(task) != task) {
    throw_conflict("the objective " + std::string(name_of(model_.problem.objective)) +
                   ", but the job uses " + std::string(name_of(options.rule.objective)));
  }
  options.columns.task = task;
  if (options.columns.label.empty() && options.target_count == 0) {
    options.columns.label = join_list(signature_.encoder.header().targets);
  }
}

void WarmStart::inherit_architecture(TrainingOptions& options) const {
  const ml::Topology& topology = networks_.front()->spec().topology;
  const std::vector<std::uint32_t> hidden(topology.units.begin() + 1, topology.units.end() - 1);
  if (!options.given.insert("hidden").second && options.hidden != hidden) {
    ml::Topology asked = {options.hidden};
    asked.units.insert(asked.units.begin(), topology.features());
    asked.units.push_back(topology.outputs());
    throw_conflict("the topology " + topology_text(topology) + ", but the job uses " +
                   topology_text(asked));
  }
  options.hidden = hidden;
  const ml::Activation activation = networks_.front()->activation();
  if (options.given.contains("activation") && options.rule.activation != activation) {
    throw_conflict("the activation " + std::string(name_of(activation)) + ", but the job uses " +
                   std::string(name_of(options.rule.activation)));
  }
  options.rule.activation = activation;
  if (networks_.size() > 1 && options.uses_default_recipe() &&
      options.given.insert("members").second) {
    options.rule.members = static_cast<std::uint32_t>(networks_.size());
  }
}

void WarmStart::exclude_new_columns(table::Schema& schema) const {
  const std::set<std::string> known = signature_.used_columns();
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    table::ColumnSummary& column = schema.columns[n];
    if (schema.is_feature(n) && !known.contains(column.name)) {
      column.is_used = false;
      schema.warnings.push_back(
          {.code = "column_not_in_model",
           .column = column.name,
           .message = "column " + formats::in_quotes(column.name) + " is ignored: " + path_ +
                      " was trained without it",
           .remedy = {.option = "init_from", .advice = "omit {} to use the column"}});
    }
  }
}

void WarmStart::adopt(ml::TrainingConfig& rule) const {
  const ml::MemberSpec& spec = networks_.front()->spec();
  if (spec.inputs.statistics_size() > 0 && rule.members == 0) {
    throw_conflict("target statistics, which training in rounds cannot refit; train a new model");
  }
  if (!spec.inputs.empty() && rule.optimizer == ml::Optimizer::kGd) {
    throw_conflict("inputs that need mini-batches", {"optimizer", "adam"});
  }
  rule.output.link = spec.output.link;
  rule.inputs = spec.inputs;
  if (spec.inputs.statistics_size() > 0 &&
      rule.topology.outputs() > std::max(2U, spec.topology.outputs())) {
    rule.inputs.statistics = rule.topology.outputs() + 1;
  }
  rule.topology.units.front() =
      rule.inputs.empty() ? spec.topology.features() : rule.inputs.dense_inputs();
}

Blob WarmStart::weights(const ml::TrainingConfig& rule) const {
  const ml::MemberSpec to = ml::member_spec(rule);
  std::vector<double> grown(ml::network_count(rule) * to.parameter_size());
  for (std::uint32_t member = 0; member < ml::network_count(rule); ++member) {
    const ml::MlpMember& from = *networks_[member % networks_.size()];
    copy_member(
        from.spec(), to, parameters_in_double(from).data(), &grown[member * to.parameter_size()]);
  }
  return make_blob(rule.precision == ml::Precision::kDouble
                       ? ml::bytes_from<double>(grown)
                       : ml::bytes_from<float>(std::vector<float>(grown.begin(), grown.end())));
}

Diagnostic WarmStart::dropped_members_warning() const {
  if (!has_networks()) {
    return {.code = "trained_anew",
            .message = path_ +
                       " has only trees, which cannot be continued, so a new model with the same "
                       "columns and metric is trained on these rows alone",
            .remedy = {"learners",
                       "mlp",
                       "include the earlier rows, or use {} for a model that can be continued"}};
  }
  double share = 0;
  for (const ml::MemberGroup& group : ml::group_members(model_.members)) {
    share += group.learner == ml::MlpMember::kLearner ? 0 : group.weight;
  }
  if (share == 0) {
    return {};
  }
  return {
      .code = "trees_dropped",
      .message = fmt::format(
          "only networks can be continued, so the trees of {} ({:.0f}% of its weight) are dropped",
          path_,
          100 * share),
      .remedy = {.option = "init_from",
                 .advice = "training on all rows without {} may be more accurate"}};
}

}  // namespace gradmill::engine
