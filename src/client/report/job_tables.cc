#include "client/report/job_tables.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <ostream>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/plain_text.h"
#include "client/report/candidate_table.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/prediction_report.h"
#include "client/report/progress.h"
#include "client/report/table.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "protocol/model_metadata.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/json.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

std::string yes_or_no(bool value) { return value ? "yes" : "no"; }

std::string done_of(std::int64_t done, std::int64_t all) {
  return std::to_string(done) + '/' + std::to_string(all);
}

std::string score_cell(const wire::JobSummary& job) {
  return named_score_text(job.prediction.__isset.accuracy
                              ? Metrics{{"accuracy", job.prediction.accuracy}}
                              : job.metric);
}

std::string done_cell(const wire::JobSummary& job) {
  return job.work_unit.empty() ? percent_done_text(job.progress)
                               : done_of(job.work_done, job.work_total);
}

/// Returns whether the job trains a backbone, in which case its member is only the last layer.
bool trains_backbone(const JobSpecification& job) {
  return job.ensemble() != nullptr && job.learner()->folds() == 1;
}

/// Formats a timestamp, or returns an empty string if it is unset (0).
std::string time_or_empty(std::int64_t ms) { return ms == 0 ? "" : local_time_text(ms); }

bool is_standardized(const ml::Problem& problem) {
  return ml::changes_features(problem.standardization, problem.row_width);
}

/// Lists the settings of a prediction job.
Properties properties_of(const PredictionPlan& plan, std::size_t shards) {
  return {{"model file", plan.model.file.digest.hex()},
          {"features", std::to_string(plan.model.features)},
          plan.model.layout.target_count > 0
              ? std::pair("targets", std::to_string(plan.model.layout.target_count))
              : std::pair("classes", std::to_string(plan.model.labels.size())),
          {"labelled", yes_or_no(plan.labelled)},
          {"input shards", std::to_string(shards)}};
}

/// Lists the settings of a job of any kind.
Properties properties_of(const JobSpecification& job) {
  if (job.prediction()) {
    return properties_of(*job.prediction(), job.shards.size());
  }
  if (job.source()) {
    return {job.source()->options.begin(), job.source()->options.end()};
  }
  const ml::LearnerPtr learner = job.learner();
  const ml::MemberDescription model = learner->member("", 1)->description();
  Properties all = {{"learner", std::string(learner->name())},
                    {"topology", model.topology},
                    {"seed", std::to_string(learner->seed())},
                    {"standardized", yes_or_no(is_standardized(learner->problem()))},
                    {"training shards", std::to_string(job.shards.size())},
                    {"validation shards", std::to_string(job.training().validation.size())},
                    {"initial weights",
                     job.training().initial_weights ? job.training().initial_weights->digest.hex()
                                                    : "random (from the seed)"}};
  all.insert(all.begin() + 2, model.properties.begin(), model.properties.end());
  if (trains_backbone(job)) {
    all = {all.front(),
           {"seed", std::to_string(learner->seed())},
           {"image shards", std::to_string(job.shards.size())}};
  }
  if (job.ensemble() != nullptr && job.ensemble()->portfolio.candidates.size() > 1) {
    all.emplace(all.begin(), "settings of", "the first candidate");
  }
  if (job.rounds()) {
    all.emplace_back("validate-every", std::to_string(job.rounds()->validate_every));
  }
  if (!job.training().table.split.empty()) {
    all.emplace_back("validation split", job.training().table.split);
  }
  for (const auto& [key, value] : hyperparameters(job)) {
    all.emplace_back(ml::option_name(key).substr(2), value);
  }
  return all;
}

std::string fit_text(const wire::FitStatus& fit, const std::string& metric) {
  return fmt::format("{:.0f} %{}{}",
                     100 * fit.fraction,
                     fit.node.empty() ? "" : " on " + fit.node,
                     latest_epoch_text(fit, metric));
}

/// Lists the state and progress of a job.
Properties properties_of(const wire::JobStatus& job) {
  Properties all = {{"job", job.job_id}, {"kind", job.kind}, {"state", wire::enum_name(job.state)}};
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) {
      all.emplace_back(name, value);
    }
  };
  add("name", job.run.name == job.job_id ? "" : job.run.name);
  add("tags", fmt::to_string(fmt::join(job.run.tags, ", ")));
  std::string note = job.run.note;
  std::ranges::replace(note, '\n', ' ');
  add("note", note);
  add("data", job.run.data);
  if (job.state == wire::JobState::PENDING) {
    add("jobs ahead", std::to_string(job.ahead));
  }
  add("requested", job.pending_command);
  add("reason", job.reason);
  add("message", job.message);
  add("notice", job.notice);
  add("submitted", time_or_empty(job.submitted));
  add("created by", job.created_by);
  add("ended", time_or_empty(job.ended));
  add("progress",
      has_ended(job.state) ? "" : percent_done_text(job.progress) + time_left_text(job));
  if (job.__isset.prediction) {
    const wire::PredictionStatus& rows = job.prediction;
    add("rows", done_of(rows.rows_done, rows.rows));
    add("accuracy", rows.__isset.accuracy ? error_text(rows.accuracy) : "");
    add("batch size", std::to_string(rows.batch_size));
    add("model", model_text(rows));
    add("output", rows.output);
    for (const wire::Diagnostic& warning : job.warnings) {
      add("warning", wire::from_wire(warning).text());
    }
  } else {
    const FollowedJob followed{job, {}};
    add("stage", job.state == wire::JobState::SUCCEEDED ? "" : job.stage);
    add("embeddings", job.items == 0 ? "" : done_of(job.items_done, job.items));
    add(followed.step(), done_of(job.round, job.rounds));
    if (!has_ended(job.state) && job.work_unit == "rounds") {
      add("shards", done_of(job.shards_done, job.shards));
    }
    for (const wire::FitStatus& fit : job.fits) {
      all.emplace_back(fmt::format("{} {}", followed.step(), fit.fit),
                       fit_text(fit, job.metric_name));
    }
    add("time per epoch", job.__isset.seconds_per_epoch ? elapsed_text(job.seconds_per_epoch) : "");
    add("best round", job.__isset.best_round ? std::to_string(job.best_round) : "");
    if (job.__isset.parameters_sha256) {
      add("weights", wire::digest_from(job.parameters_sha256, "the weights").hex());
    }
    add("score", verdict_text(job.leaderboard));
    add("fine-tuning", fine_tuning_text(job.metrics));
    add("registered as", job.registered);
    add("warning", wire::from_wire(job.quality_warning).text());
  }
  for (const wire::NodeReport& node : job.nodes) {
    add("node",
        node.node + ": " + std::to_string(node.tasks) + " tasks, " + std::to_string(node.refused) +
            " refused, " + std::to_string(node.failed) + " failed");
  }
  return all;
}

ordered_json as_json(const JobSpecification& job) {
  if (job.prediction()) {
    return plan_to_json(job);
  }
  if (job.source()) {
    return {{"options", job.source()->options}};
  }
  const auto digests = [](const std::vector<BlobRef>& blobs) {
    auto list = ordered_json::array();
    for (const BlobRef& blob : blobs) {
      list.push_back(blob.digest.hex());
    }
    return list;
  };
  const ml::LearnerPtr learner = job.learner();
  const ml::MemberDescription model = learner->member("", 1)->description();
  ordered_json json = {{"learner", learner->name()}};
  if (!trains_backbone(job)) {
    json["topology"] = model.topology;
    json.update(model.properties);
  }
  json["seed"] = learner->seed();
  json["standardized"] = is_standardized(learner->problem());
  if (job.rounds()) {
    json["validate_every"] = job.rounds()->validate_every;
  }
  for (const auto& [key, value] : hyperparameters(job)) {
    // Hyperparameter values are strings; emit the numeric ones as JSON numbers.
    const ordered_json number = parse_ordered_json(value, OnMalformed::kDiscard);
    json[ml::api_name(key)] = number.is_number() ? number : ordered_json(value);
  }
  json["training_sha256"] = digests(job.shards);
  json["validation_sha256"] = digests(job.training().validation);
  json["initial_weights_sha256"] = job.training().initial_weights
                                       ? ordered_json(job.training().initial_weights->digest.hex())
                                       : ordered_json();
  return json;
}

/// Collects the distinct messages that explain why active jobs are blocked, with their jobs.
std::set<std::string> notices_of(const std::vector<wire::JobSummary>& jobs) {
  std::map<std::string, std::vector<std::string>> blocked;
  for (const wire::JobSummary& job : jobs) {
    if (!has_ended(job.state) && !job.message.empty()) {
      blocked[job.message].push_back(job.job_id);
    }
  }
  std::set<std::string> notices;
  for (const auto& [message, ids] : blocked) {
    notices.insert(fmt::format("job {}{}: {}",
                               ids.front(),
                               ids.size() == 1 ? "" : fmt::format(" and {} more", ids.size() - 1),
                               message));
  }
  return notices;
}

Table table_of_jobs(const std::vector<wire::JobSummary>& jobs) {
  Table table = {{"JOB"},
                 {"KIND"},
                 {"STATE"},
                 {"PRIORITY", Table::Align::kRight},
                 {"WEIGHT", Table::Align::kRight},
                 {"DONE", Table::Align::kRight},
                 {"SHARDS", Table::Align::kRight},
                 {"TASKS", Table::Align::kRight},
                 {"SCORE"},
                 {"MODEL"},
                 {"SUBMITTED"},
                 {"USER"},
                 {"ENDED"},
                 {"TIME", Table::Align::kRight},
                 {"ROWS/S", Table::Align::kRight},
                 {"LEFT", Table::Align::kRight},
                 {"REASON"},
                 {"NAME"},
                 {"TAGS"}};
  table.omit_if_too_wide({"ENDED",
                          "SHARDS",
                          "TASKS",
                          "WEIGHT",
                          "REASON",
                          "PRIORITY",
                          "SUBMITTED",
                          "KIND",
                          "TIME",
                          "USER",
                          "TAGS",
                          "MODEL",
                          "NAME"});
  for (const wire::JobSummary& job : jobs) {
    const bool predicts = job.__isset.prediction;
    const bool has_rate = job.rows_per_second > 0;  // A long task would look like a stall.
    table.add({job.job_id,
               job.kind,
               wire::enum_name(job.state),
               std::to_string(job.priority),
               std::to_string(job.weight),
               done_cell(job),
               predicts ? "" : std::to_string(job.shards),
               std::to_string(job.tasks),
               score_cell(job),
               predicts ? model_text(job.prediction) : job.registered,
               time_or_empty(job.submitted),
               job.created_by,
               time_or_empty(job.ended),
               job.__isset.seconds ? elapsed_text(job.seconds) : "",
               has_rate ? fmt::format("{:.1f}", job.rows_per_second) : "",
               job.__isset.seconds_left ? time_text(std::max(1.0, job.seconds_left)) : "",
               job.reason,
               job.run.name == job.job_id ? "" : job.run.name,
               fmt::to_string(fmt::join(job.run.tags, ","))});
  }
  return table;
}

}  // namespace

void write_jobs(std::ostream& to, const std::vector<wire::JobSummary>& jobs, Format format) {
  if (format == Format::kJson) {
    auto list = ordered_json::array();
    for (const wire::JobSummary& job : jobs) {
      list.push_back(job_to_json(wire::to_json(job)));
    }
    write_json(to, list);
    return;
  }
  table_of_jobs(jobs).write(to);
  if (!jobs.empty() && jobs.front().scheduling == wire::SchedulingMode::LOCAL) {
    to << "scheduling: local\n" << std::flush;
  }
  for (const std::string& notice : notices_of(jobs)) {
    to << plain_line(notice) << '\n' << std::flush;
  }
}

void write_details(std::ostream& to,
                   const wire::GetJobResponse& job,
                   Format format,
                   const std::vector<wire::RoundReport>& rounds) {
  const JobSpecification specification = decode_specification(job.specification);
  const FollowedJob followed = {job.status, rounds};
  if (format == Format::kJson) {
    ordered_json json = job_to_json(wire::to_json(job.status));
    if (!specification.prediction()) {
      json["model"] = job.model;
    }
    json["priority"] = job.priority;
    json["weight"] = job.weight;
    json["node_filter"] = job.nodes;
    json["specification"] = as_json(specification);
    if (!detailed_epochs(followed).empty()) {
      json["epochs"] = epochs_to_json(followed);
    }
    write_json(to, json);
    return;
  }
  Properties all = properties_of(job.status);
  if (!job.model.empty() && !specification.prediction()) {
    all.emplace_back("model", job.model);
  }
  all.emplace_back("priority", std::to_string(job.priority));
  all.emplace_back("weight", std::to_string(job.weight));
  if (!job.nodes.empty()) {
    all.emplace_back("node filter", fmt::format("{}", fmt::join(job.nodes, ",")));
  }
  for (auto& property : properties_of(specification)) {
    all.push_back(std::move(property));
  }
  for (const wire::EpochMetrics& point : detailed_epochs(followed)) {
    all.emplace_back(fmt::format("epoch {}", point.epoch),
                     epoch_scores_text(point, job.status.metric_name));
  }
  write_properties(to, all);
  if (job.status.__isset.leaderboard) {
    write_leaderboard(to << '\n', job.status.leaderboard);
  } else if (job.status.__isset.provisional_leaderboard) {
    write_leaderboard(to << "\ncandidates so far:\n", job.status.provisional_leaderboard);
  }
}

}  // namespace gradmill::client
