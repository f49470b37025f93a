#include "model/evaluation/trained_members.h"

#include <algorithm>
#include <iterator>

#include "ml/crosses/cell_sums.h"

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

ml::CrossTablesPtr trained_crosses(const JobSpecification& specification,
                                   std::span<const ml::WeightedMember> members,
                                   const BlobLoader& load,
                                   std::optional<std::uint32_t> held_out) {
  const std::uint32_t inputs = ml::cross_inputs_of(members);
  if (inputs == 0) {
    return nullptr;
  }
  std::vector<Blob> blobs;
  std::vector<std::string_view> sums;
  for (const BlobRef& ref : specification.ensemble()->cell_sums) {
    sums.push_back(*blobs.emplace_back(load(ref)).bytes);
  }
  auto tables = std::make_shared<const ml::CrossTables>(ml::cross_tables(sums, inputs, held_out));
  for (const ml::CrossTable& table : tables->tables) {
    ml::check_keys(table.keys, specification.learner()->problem().row_width);
  }
  return tables;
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
