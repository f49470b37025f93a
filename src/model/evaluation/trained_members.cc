#include "model/evaluation/trained_members.h"

#include <algorithm>
#include <iterator>

namespace gradmill::evaluation {

std::vector<ml::FitRecord> fit_records(std::span<const Blob> results) {
  std::vector<ml::FitRecord> records;
  for (const Blob& result : results) {
    records.push_back(ml::decode_fit_record(*result.bytes));
  }
  return records;
}

TrainedMembers trained_members(const JobSpecification& specification,
                               std::span<const Blob> results) {
  const EnsemblePlan* const plan = specification.ensemble();
  if (plan == nullptr) {
    return {{ml::WeightedMember{specification.learner()->member(*results.front().bytes, 1)}}};
  }
  const std::vector<ml::FitRecord> fits = fit_records(results);
  TrainedMembers trained = {.selection = ml::select_ensemble(plan->portfolio, fits)};
  trained.members = ml::assemble_ensemble(plan->portfolio, fits, trained.selection);
  return trained;
}

std::optional<ml::TrainedBackbone> trained_backbone(const JobSpecification& specification,
                                                    std::span<const Blob> results) {
  if (specification.ensemble() == nullptr || results.size() != 1) {
    return std::nullopt;
  }
  return specification.learner()->trained_backbone(fit_records(results).at(0).parameters);
}

TrainedMembers untrained_members(const JobSpecification& specification) {
  const EnsemblePlan* const plan = specification.ensemble();
  TrainedMembers untrained;
  for (const ml::LearnerPtr& learner :
       plan != nullptr ? plan->portfolio.candidates : std::vector{specification.learner()}) {
    untrained.members.insert(untrained.members.end(),
                             plan != nullptr ? plan->portfolio.members() : 1,
                             {learner->member("", 1)});
  }
  return untrained;
}

}  // namespace gradmill::evaluation
