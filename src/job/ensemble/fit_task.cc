#include "job/ensemble/fit_task.h"

#include <cmath>
#include <string>

#include "ml/ensemble/resumable_fit.h"

namespace gradmill::job {
namespace {

std::string fit_result_defect(const ml::Learner& learner,
                              const ml::FitSpec& spec,
                              const TaskResult& result) {
  if (!std::isfinite(result.loss) || result.epochs > ml::kEpochsMax) {
    return "sent an invalid loss or number of epochs";
  }
  const std::string defect = ml::fit_record_defect(*result.output.bytes, learner, spec);
  return defect.empty() ? "" : "sent an invalid result: " + defect;
}

ml::FitRequest seeded_fit_request(const EnsemblePlan& plan, const ml::FitSpec& spec) {
  return {.spec = spec, .metric = ml::CurveMetric::named(plan.metric, plan.positive_class)};
}

}  // namespace

Task fit_task(const Definition& definition, TaskKey key, const ml::FitSpec& spec) {
  const EnsemblePlan& plan = *definition.specification->ensemble();
  const ml::LearnerPtr learner = plan.portfolio.candidate(spec.candidate);
  Task task = {
      .key = key,
      .input = {.operation = Operation::kFit,
                .learner = learner,
                .rounds = key.step,
                .weights = make_blob(ml::encode_fit_request(seeded_fit_request(plan, spec))),
                .shard = definition.specification->shards.front(),
                .attachments = fit_attachments(plan, *learner),
                .fold = spec.fold},
      .rows = definition.shard_rows.front(),
      .output_bytes_max = ml::fit_record_bytes_max(*learner)};
  task.verify = [learner, spec](const TaskResult& result) {
    return fit_result_defect(*learner, spec, result);
  };
  if (plan.initial_weights) {
    task.prepare = [spec, job = definition.specification](TaskInput& input,
                                                          const BlobLoader& load) {
      input.weights = make_blob(ml::encode_fit_request(fit_request(*job->ensemble(), spec, load)));
    };
  }
  return task;
}

std::vector<Blob> fit_attachments(const EnsemblePlan& plan, const ml::Learner& learner) {
  std::vector<Blob> attachments;
  for (std::size_t n = 0; n < plan.cell_sums.size() && learner.cross_inputs() > 0; ++n) {
    attachments.push_back({plan.cell_sums[n], nullptr});
  }
  return attachments;
}

ml::FitRequest fit_request(const EnsemblePlan& plan,
                           const ml::FitSpec& spec,
                           const BlobLoader& load) {
  ml::FitRequest request = seeded_fit_request(plan, spec);
  if (plan.initial_weights) {
    request.start = *load(*plan.initial_weights).bytes;
  }
  return request;
}

}  // namespace gradmill::job
