#include "coordinator/store/job_upgrade.h"

#include <string>

#include "base/json_text.h"
#include "base/utc_time.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/sql/schema.h"

namespace gradmill::coordinator::storage {
namespace {

constexpr const char* kJobFormat = "4";
constexpr const char* kJobFormatOf04 = "3";

/// Makes a specification readable. Returns the withdrawn feature that it used, if any.
std::string remove_withdrawn_feature(nlohmann::json& specification) {
  if (specification.contains("network")) {  // A SourcePlan has no result to fetch either.
    specification["source"] = {{"manifest", specification["network"].at("fit")}};
    specification.erase("network");
    return "cluster= of the MLP estimators";
  }
  if (specification.contains("rounds")) {
    nlohmann::json& plan = specification["rounds"];
    if (plan.at("server_optimizer") == "adam") {
      plan["server_optimizer"] = "momentum";
      return "the server optimiser adam, shown as momentum";
    }
    return plan.value("quorum", 0) > 0 ? "a quorum" : "";
  }
  const nlohmann::json plan = specification.value("ensemble", nlohmann::json::object());
  if (plan.value("search", 0) > 0) {
    return "the earlier form of --search";
  }
  const bool has_weights = !plan.value("initial_weights", nlohmann::json()).is_null();
  return has_weights && plan.value("runtime", "").empty() ? "--init-from" : "";
}

/// Returns whether a job's outputs are those of a workflow whose stages have changed. The parts
/// that version 0.4 has predicted may have imputed invalid values, and it has guessed at
/// separators.
bool runs_changed_workflow(const JobSpecification& specification, bool is_of_04) {
  const SourcePlan* const source = specification.source();
  const bool reads_images =
      source != nullptr && (source->trains_network ||
                            (source->backbone && source->backbone_info.input == InputKind::kImage));
  return (source != nullptr && !(is_of_04 && reads_images)) ||
         (specification.prediction() != nullptr && specification.prediction()->source);
}

/// Returns whether a job's fits would compute target statistics of their own, or grow by rules that
/// have changed.
bool has_earlier_recipe(const JobSpecification& specification) {
  const EnsemblePlan* const plan = specification.ensemble();
  return plan != nullptr &&
         (plan->portfolio.growth_steps > 0 ||
          std::ranges::any_of(plan->portfolio.candidates, [](const ml::LearnerPtr& learner) {
            return ml::InputLayout::from_text(learner->settings().value("inputs", ""))
                       .statistics_size() > 0;
          }));
}

void upgrade_job(SqlConnection& sql, const Document& row, bool is_of_04) try {
  nlohmann::json document = parse_json(row.content);
  const std::string feature =
      is_of_04 ? "" : remove_withdrawn_feature(document.at("specification"));
  const auto job = deserialize<JobAdded>(document.dump());
  const JobSpecification& specification = *job.definition.specification;
  if (feature.empty() && !runs_changed_workflow(specification, is_of_04) &&
      (is_of_04 || !has_earlier_recipe(specification))) {
    return;
  }
  auto progress = deserialize<JobProgress>(schema::kProgress.get(sql, row.name).value_or(""));
  if (!has_ended(progress.state)) {
    progress.state = JobState::kCancelled;
    progress.end = {"upgraded",
                    std::string(is_of_04 ? "gradmill 0.4" : "gradmill 0.3") +
                        " started this job, and this version cannot resume it; submit it again"};
    progress.ended_ms = wall_now_ms();
  }
  progress.end.resumable = false;
  if (!feature.empty()) {
    progress.end.message += "; it used a withdrawn feature: " + feature;
  }
  schema::kEntries.remove(sql, row.name);
  schema::kBlobRefs.remove(sql, owner::kEntry + row.name);
  schema::kJobs.put(sql, {row.name, row.number, serialize(job)});
  schema::kProgress.put(sql, {row.name, 0, serialize(progress)});
} catch (const nlohmann::json::exception&) {
  throw sql.name().corrupt("job " + row.name + " cannot be read");
}

}  // namespace

void upgrade_jobs(SqlConnection& sql) {
  const auto format = schema::kSettings.get(sql, "job_format");
  if (format == kJobFormat) {
    return;
  }
  for (const Document& row : schema::kJobs.select(sql, "", {})) {
    upgrade_job(sql, row, format == kJobFormatOf04);
  }
  schema::kSettings.put(sql, {"job_format", 0, kJobFormat});
}

}  // namespace gradmill::coordinator::storage
