#include "model/evaluation/trained_network.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "ml/mlp/mlp_member.h"

namespace gradmill::evaluation {
namespace {

TrainedNetwork network_from(const ml::TrainingConfig& rule, const ml::Ensemble& ensemble) {
  TrainedNetwork result;
  std::string_view rest = ensemble.parameters;
  for (const ml::MemberSpec& spec : ensemble.members) {
    std::string parameters(rest.substr(0, spec.parameter_size() * element_bytes(rule.precision)));
    rest.remove_prefix(parameters.size());
    result.members.push_back({std::make_shared<ml::MlpMember>(
                                  spec, rule.activation, rule.precision, std::move(parameters)),
                              spec.weight});
  }
  return result;
}

/// Reads weights that are plain parameters: those of one network, or of an ensemble job of release
/// 0.1, whose last rounds each filled in one member.
ml::Ensemble plain_members(const TrainingPlan& plan,
                           std::uint32_t round,
                           std::string_view weights) {
  const std::size_t bytes = ml::network_bytes(plan.rule);
  std::size_t members = plan.is_ensemble() ? weights.size() / bytes : 1;
  if (weights.size() != members * bytes) {
    throw Error(ErrorCode::kFailed, "the size of the weights does not match the job's topology");
  }
  if (plan.is_ensemble()) {
    members -= std::min<std::size_t>(members, plan.rounds - round);
  }
  return {std::vector(members, ml::member_spec(plan.rule)),
          std::string(weights.substr(0, members * bytes))};
}

}  // namespace

TrainedNetwork trained_network(const TrainingPlan& plan,
                               std::uint32_t round,
                               std::string_view weights) {
  if (!plan.records_fits) {
    return network_from(plan.rule, plain_members(plan, round, weights));
  }
  const std::vector<ml::FitRecord> fits = ml::decode_fit_records(weights);
  ml::Selection selection = ml::select_ensemble(plan.rule, plan.portfolio, fits);
  TrainedNetwork result =
      network_from(plan.rule, ml::assemble_ensemble(plan.rule, plan.portfolio, fits, selection));
  result.candidates = std::move(selection.candidates);
  result.out_of_fold = std::move(selection.out_of_fold);
  return result;
}

TrainedNetwork untrained_network(const TrainingPlan& plan) {
  std::vector specs(std::max(1U, plan.rule.members), ml::member_spec(plan.rule));
  for (const ml::TrainingConfig& rule : plan.portfolio.alternatives) {
    specs.insert(specs.end(), plan.rule.members, ml::member_spec(rule));
  }
  return network_from(plan.rule, {.members = std::move(specs)});
}

}  // namespace gradmill::evaluation
