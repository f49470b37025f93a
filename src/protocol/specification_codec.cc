#include "protocol/specification_codec.h"

#include "base/json_codec.h"
#include "base/overload.h"
#include "ml/config/config_fields.h"
#include "protocol/specification_check.h"

namespace gradmill {

// Stores hold these keys, so changing one needs a migration. Adding one does not.

void visit_fields(MaybeConst<SourcePlan> auto& plan, const auto& field) {
  field("options", plan.options);
  field("manifest", plan.manifest);
  field("backbone", plan.backbone);
  field("backbone_info", plan.backbone_info);
  field("runtime", plan.runtime);
  field("trains_network", plan.trains_network);
  field("precedent", plan.precedent);
}

void visit_training_fields(auto& plan, const auto& field) {
  field("validation", plan.validation);
  field("initial_weights", plan.initial_weights);
  field("metric", plan.metric);
  field("positive_class", plan.positive_class);
  field("tunes_decision", plan.tunes_decision);
  field("has_sample_weights", plan.has_sample_weights);
  field("class_weights", plan.class_weights);
  field("encoder", plan.table.encoder);
  field("labels", plan.table.labels);
  field("validation_rows", plan.table.validation_rows);
  field("outliers_removed", plan.table.outliers_removed);
  field("backbone", plan.table.backbone);
  field("whole_images", plan.table.whole_images);
  field("text_columns", plan.table.text_columns);
  field("warnings", plan.table.warnings);
  field("suspects_leak", plan.table.suspects_leak);
  field("split", plan.table.split);
  field("schema", plan.table.schema);
  field("profile", plan.table.profile);
  field("fingerprint", plan.table.fingerprint);
  field("group", plan.table.group);
  field("unrepeated_rows", plan.table.unrepeated_rows);
}

void visit_fields(MaybeConst<RoundsPlan> auto& plan, const auto& field) {
  visit_training_fields(plan, field);
  field("network", plan.rule);
  field("rounds", plan.rounds);
  field("validate_every", plan.validate_every);
  field("early_stop", plan.early_stop);
  field("keep_best", plan.keep_best);
  field("server_optimizer", plan.server.optimizer);
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    field(ml::api_name(parameter.name), plan.server.*parameter.field);
  }
}

void visit_fields(MaybeConst<EnsemblePlan> auto& plan, const auto& field) {
  visit_training_fields(plan, field);
  field("candidates", plan.portfolio.candidates);
  field("further", plan.portfolio.further);
  field("pilot_folds", plan.portfolio.pilot_folds);
  field("may_grow", plan.portfolio.may_grow);
  field("is_temporal", plan.portfolio.is_temporal);
  field("growth_steps", plan.portfolio.growth_steps);
  field("members_max", plan.portfolio.members_max);
  field("latency_max", plan.portfolio.latency_max);
  field("selection_metric", plan.portfolio.goal.metric);
  field("selection_class", plan.portfolio.goal.positive_class);
  field("spans_magnitudes", plan.portfolio.goal.spans_magnitudes);
  field("cell_sums", plan.cell_sums);
  field("cross_names", plan.cross_names);
  field("derived_names", plan.derived_names);
  field("target_means", plan.target_means);
  field("recipe", plan.recipe);
  field("candidate_recipes", plan.candidate_recipes);
  field("runtime", plan.runtime);
}

void visit_fields(MaybeConst<PredictionPlan> auto& plan, const auto& field) {
  field("model", plan.model.model);
  field("version", plan.model.version);
  field("file", plan.model.file);
  field("features", plan.model.features);
  field("labels", plan.model.labels);
  field("positive_class", plan.model.positive_class);
  field("regression_targets", plan.model.layout.target_count);
  field("probabilities", plan.model.layout.probabilities);
  field("embedding", plan.model.layout.embedding);
  field("has_warnings", plan.model.layout.has_warnings);
  field("has_scales", plan.model.layout.has_scales);
  field("has_encoder", plan.model.has_encoder);
  field("backbone", plan.model.backbone);
  field("batch_rows", plan.batch_rows);
  field("labelled", plan.labelled);
  field("row_details", plan.row_details);
  field("source", plan.source);
}

namespace {

/// In the order of the alternatives of JobSpecification::plan.
constexpr std::array kPlanKeys = {"rounds", "ensemble", "source", "prediction"};

template <std::size_t kIndex = 0>
void read_plan(const nlohmann::json& source, JobSpecification& specification) {
  if constexpr (kIndex == kPlanKeys.size()) {
    throw invalid_input("the job has no plan");
  } else if (source.contains(kPlanKeys[kIndex])) {
    JsonMapping::read(source.at(kPlanKeys[kIndex]), specification.plan.emplace<kIndex>());
  } else {
    read_plan<kIndex + 1>(source, specification);
  }
}

}  // namespace

nlohmann::json write_json(const JobSpecification& specification) {
  const auto write = [](const auto& plan) { return JsonMapping::write(plan); };
  return {{"shards", write(specification.shards)},
          {kPlanKeys.at(specification.plan.index()), std::visit(write, specification.plan)}};
}

void read_json(const nlohmann::json& source, JobSpecification& specification) {
  JsonMapping::read(source.at("shards"), specification.shards);
  if (source.size() != 2) {
    throw invalid_input("a job must have exactly one plan");
  }
  read_plan(source, specification);
  check_plan(specification);
}

nlohmann::json write_json(const std::shared_ptr<const JobSpecification>& specification) {
  return write_json(*specification);
}

void read_json(const nlohmann::json& source,
               std::shared_ptr<const JobSpecification>& specification) {
  const auto parsed = std::make_shared<JobSpecification>();
  read_json(source, *parsed);
  check_specification(*parsed);
  specification = parsed;
}

std::string encode_specification(const JobSpecification& specification) {
  return encode_json(specification);
}

JobSpecification decode_plan(std::string_view text) { return decode_json<JobSpecification>(text); }

JobSpecification decode_specification(std::string_view text) {
  JobSpecification specification = decode_plan(text);
  check_specification(specification);
  return specification;
}

Digest job_digest(JobSpecification specification) {
  // These fields do not affect the result, and may differ when the same job is submitted again.
  std::visit(
      Overload{[](TrainingPlan& plan) {
                 plan.table.warnings.clear();
                 plan.table.validation_rows = {};
               },
               [](SourcePlan& plan) {
                 plan.runtime.clear();
                 plan.precedent.positive_class.clear();  // The first submission may have set it.
               },
               [](PredictionPlan& plan) {
                 plan.batch_rows = 0;
                 plan.model.model.clear();
                 plan.model.version = 0;
               }},
      specification.plan);
  if (RoundsPlan* const plan = specification.rounds(); plan != nullptr && !plan->keep_best) {
    plan->validate_every = 1;
  }
  if (EnsemblePlan* const plan = specification.ensemble()) {
    plan->runtime.clear();
    plan->recipe.clear();
  }
  return sha256(encode_specification(specification));
}

}  // namespace gradmill
