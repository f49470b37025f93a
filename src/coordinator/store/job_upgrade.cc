#include "coordinator/store/job_upgrade.h"

#include <map>

#include "base/json_text.h"
#include "base/utc_time.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/sql/schema.h"
#include "ml/hyperparameters.h"

namespace gradmill::coordinator::storage {
namespace {

/// Gives the hyperparameters in an object their current names.
nlohmann::json with_api_names(const nlohmann::json& object) {
  nlohmann::json renamed;
  for (const auto& [key, value] : object.items()) {
    renamed[ml::api_name(key)] = value;
  }
  return renamed;
}

/// Version 0.2 had one plan for both strategies, and listed an ensemble's shard once per fit.
void split_training_plan(nlohmann::json& job) {
  nlohmann::json& specification = job.at("specification");
  nlohmann::json plan = with_api_names(specification.at("training"));
  specification.erase("training");
  plan["outliers_removed"] = plan.at("lacks_far_rows");
  if (plan.value("metric", "") == "f1") {
    plan["metric"] = "f1_macro";
  }
  const nlohmann::json first = plan["network"] = with_api_names(plan.at("rule"));
  if (first.at("members") == 0) {
    specification["rounds"] = std::move(plan);
    return;
  }
  plan["search"] = first.at("search");
  nlohmann::json networks = plan.at("alternatives");
  networks.insert(networks.begin(), first);
  for (nlohmann::json& network : networks) {
    network.update({{"seed", first.at("seed")}, {"search", 0}});
    plan["candidates"].push_back({{"learner", "mlp"}, {"settings", with_api_names(network)}});
  }
  specification["ensemble"] = std::move(plan);
  for (nlohmann::json* const list : {&specification.at("shards"), &job.at("shard_rows")}) {
    *list = nlohmann::json::array({list->at(0)});
  }
}

/// The registered versions by their job and its end time.
using VersionsByJob = std::map<std::pair<std::string, std::int64_t>, ModelVersion>;

void upgrade_job(SqlConnection& sql, const Document& row, const VersionsByJob& versions) try {
  nlohmann::json document = parse_json(row.content);
  if (document.contains("digest")) {
    return;
  }
  if (document.at("specification").contains("training")) {
    split_training_plan(document);
  }
  if (document.at("specification").contains("prediction")) {  // RPC dropped this field.
    nlohmann::json& plan = document["specification"]["prediction"];
    plan["has_encoder"] =
        plan.at("backbone").is_null() || plan["backbone"].at("input") == "text_table";
  }
  auto job = deserialize<JobAdded>(document.dump());
  auto progress = deserialize<JobProgress>(schema::kProgress.get(sql, row.name).value_or(""));
  job.digest = job_digest(*job.definition.specification);
  if (const auto found = versions.find({row.name, progress.ended_ms}); found != versions.end()) {
    const ModelVersion& version = found->second;
    job.digest = version.lineage.job_digest;
    progress.summary.metrics = version.lineage.metrics;
    progress.summary.quality_warning = version.lineage.warning;
    add_references(sql, owner::kOutput + row.name, {version.file}, job::kModelOutput);
    schema::kOutputs.put(sql, {row.name, job::kModelOutput, serialize(version.file)});
  }
  if (!has_ended(progress.state) && job.definition.specification->prediction() == nullptr) {
    progress.state = JobState::kCancelled;
    progress.end = {
        "upgraded",
        "gradmill 0.2 started this job, and this version cannot resume it; submit it again"};
    progress.ended_ms = wall_now_ms();
    schema::kEntries.remove(sql, row.name);
    schema::kBlobRefs.remove(sql, owner::kEntry + row.name);
  }
  schema::kJobs.put(sql, {row.name, row.number, serialize(job)});
  schema::kProgress.put(sql, {row.name, 0, serialize(progress)});
} catch (const nlohmann::json::exception&) {
  throw sql.name().corrupt("job " + row.name + " cannot be read");
}

}  // namespace

void upgrade_jobs(SqlConnection& sql) {
  if (schema::kSettings.get(sql, "job_format")) {
    return;
  }
  VersionsByJob versions;
  schema::kModels.scan(sql, [&](const Document& row) {
    const auto version = deserialize<ModelVersion>(row.content);
    versions[{version.lineage.job, version.created_ms}] = version;
  });
  for (const Document& row : schema::kJobs.select(sql, "", {})) {
    upgrade_job(sql, row, versions);
  }
  schema::kSettings.put(sql, {"job_format", 0, "2"});
}

}  // namespace gradmill::coordinator::storage
