#include "job/assembly.h"

#include <algorithm>

#include "model/evaluation/measurement.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::job {
namespace {

formats::ModelFile with_backbone(formats::ModelFile head,
                                 const TableOrigin& table,
                                 const BlobLoader& load) {
  if (table.backbone) {
    formats::attach_backbone(head,
                             formats::decode_model(load(*table.backbone).bytes, "the backbone"),
                             table.text_columns);
  }
  return head;
}

}  // namespace

TrainingOutputs::TrainingOutputs(std::string id,
                                 const Definition& definition,
                                 const DurableState& state,
                                 std::span<const RoundReport> reports)
    : job(std::move(id)),
      specification(definition.specification),
      round(state.summary.best_round > 0 ? state.summary.best_round : state.summary.round) {
  for (const auto& [key, output] : state.outputs) {
    if (key != kModelOutput) {
      results.push_back(output);
    }
  }
  for (const RoundReport& report : reports) {
    if (report.validation_error) {
      errors[report.round] = *report.validation_error;
    }
  }
}

bool TrainingOutputs::has_model() const {
  const EnsemblePlan* const ensemble = specification->ensemble();
  return specification->is_training() &&
         round > (ensemble == nullptr ? 0 : ml::trial_count(ensemble->portfolio));
}

std::optional<double> TrainingOutputs::validation_error() const {
  return errors.contains(round) ? std::optional(errors.at(round)) : std::nullopt;
}

evaluation::TrainedMembers select_members(const TrainingOutputs& outputs, const BlobLoader& load) {
  if (!outputs.has_model()) {
    throw Error(ErrorCode::kNotFound,
                "job " + outputs.job + " has no model: " +
                    (outputs.round == 0 ? "no round was completed"
                                        : "the search ended before it produced a model"));
  }
  std::vector<Blob> results(outputs.results.size());
  std::ranges::transform(outputs.results, results.begin(), load);
  return evaluation::trained_members(*outputs.specification, results);
}

AssembledModel assemble_model(const TrainingOutputs& outputs,
                              const BlobLoader& load,
                              const std::stop_token& stop) {
  const JobSpecification& specification = *outputs.specification;
  const evaluation::TrainedMembers trained = select_members(outputs, load);
  evaluation::Measurement measured = evaluation::measure(specification, trained, load, stop);
  const evaluation::Outcome outcome = {outputs.job,
                                       outputs.round,
                                       outputs.validation_error(),
                                       measured.scores.metrics(),
                                       std::move(measured.sample)};
  std::vector<double> errors;
  errors.reserve(outputs.errors.size());
  for (const auto& [round, error] : outputs.errors) {
    errors.push_back(error);
  }
  return {with_backbone(evaluation::trained_model(specification, outcome, trained),
                        specification.training().table,
                        load),
          outcome.metrics,
          measured.scores.confusions(),
          evaluation::quality_warning(specification, measured.scores, outcome.metrics, errors)};
}

formats::ModelFile unevaluated_model(const TrainingOutputs& outputs, const BlobLoader& load) {
  const evaluation::TrainedMembers trained = select_members(outputs, load);
  const evaluation::Outcome outcome = {outputs.job, outputs.round, outputs.validation_error()};
  return with_backbone(evaluation::trained_model(*outputs.specification, outcome, trained),
                       outputs.specification->training().table,
                       load);
}

Commit model_commit(Summary summary, const AssembledModel& model, const Blob& file) {
  summary.parameters = ml::parameters_digest(model.file.members);
  summary.metrics = model.metrics;
  summary.quality_warning = model.quality_warning;
  return {.summary = std::move(summary), .outputs = {{kModelOutput, file}}};
}

}  // namespace gradmill::job
