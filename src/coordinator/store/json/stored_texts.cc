#include "coordinator/store/json/stored_texts.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>
#include <variant>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "coordinator/store/json/exact_values.h"
#include "coordinator/store/json/json_values.h"
#include "coordinator/store/json/prediction_texts.h"
#include "coordinator/store/json/statistics_texts.h"
#include "ml/hyperparameters.h"
#include "protocol/model_name.h"
#include "protocol/rule_names.h"
#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

using nlohmann::json;

json refs_json(const std::vector<BlobRef>& refs) {
  json list = json::array();
  std::transform(refs.begin(), refs.end(), std::back_inserter(list), ref_json);
  return list;
}

std::vector<BlobRef> refs_of(const json& list) {
  std::vector<BlobRef> refs;
  std::transform(list.begin(), list.end(), std::back_inserter(refs), ref_of);
  return refs;
}

/// As a text calls a hyper-parameter: with '_' for '-'.
std::string field_key_of(std::string_view name) {
  std::string key(name);
  std::replace(key.begin(), key.end(), '-', '_');
  return key;
}

json rule_json(const ml::TrainingRule& rule) {
  json object = {{"units", rule.topology.units},
                 {"objective", name_of(rule.objective)},
                 {"activation", name_of(rule.activation)},
                 {"precision", gradmill::name_of(rule.precision)},
                 {"optimizer", gradmill::name_of(rule.optimizer)},
                 {"schedule", gradmill::name_of(rule.schedule)},
                 {"seed", rule.seed},
                 {"mean", rule.standardization.mean},
                 {"deviation", rule.standardization.deviation}};
  for (const ml::Hyperparameter& one : ml::hyperparameters()) {
    std::visit([&](auto member) { object[field_key_of(one.name)] = rule.*member; }, one.field);
  }
  return object;
}

ml::TrainingRule training_rule_of(const json& object) {
  ml::TrainingRule rule;
  get(object, "units", rule.topology.units);
  if (object.contains("objective")) {  // Older folders know classes alone.
    get_named(object, "objective", kObjectiveNames, rule.objective);
  }
  get_named(object, "activation", kActivationNames, rule.activation);
  get_named(object, "precision", kPrecisionNames, rule.precision);
  get_named(object, "optimizer", kOptimizerNames, rule.optimizer);
  get_named(object, "schedule", kScheduleNames, rule.schedule);
  get(object, "seed", rule.seed);
  get(object, "mean", rule.standardization.mean);
  get(object, "deviation", rule.standardization.deviation);
  for (const ml::Hyperparameter& one : ml::hyperparameters()) {
    // Older folders lack the newer ones.
    if (const auto found = object.find(field_key_of(one.name)); found != object.end()) {
      std::visit([&](auto member) { get_exactly(*found, rule.*member); }, one.field);
    }
  }
  return rule;
}

json specification_json(const JobSpecification& specification) {
  if (const PredictionPlan* const plan = specification.prediction()) {
    return {{"prediction", json_of(*plan)}, {"shards", refs_json(specification.shards)}};
  }
  const TrainingPlan& plan = specification.training();
  json object = {{"rule", rule_json(plan.rule)},
                 {"server_optimizer", gradmill::name_of(plan.server.optimizer)},
                 {"rounds", plan.rounds},
                 {"validate_every", plan.validate_every},
                 {"early_stop", plan.early_stop},
                 {"keep_best", plan.keep_best},
                 {"metric", plan.metric},
                 {"encoder", plan.table.encoder},
                 {"labels", plan.table.labels},
                 {"validation_rows", plan.table.validation_rows.hex()},
                 {"quorum", plan.quorum},
                 {"round_deadline_ms", plan.round_deadline.count()},
                 {"shards", refs_json(specification.shards)},
                 {"validation", refs_json(plan.validation)}};
  for (const ml::ServerHyperparameter& one : ml::kServerHyperparameters) {
    object[field_key_of(one.name)] = plan.server.*one.field;
  }
  if (plan.table.lacks_far_rows) {
    object["lacks_far_rows"] = true;
  }
  if (plan.initial_weights) {
    object["initial_weights"] = ref_json(*plan.initial_weights);
  }
  return object;
}

TrainingPlan training_plan_of(const json& object) {
  TrainingPlan plan;
  plan.rule = training_rule_of(object.at("rule"));
  get_named(object, "server_optimizer", kServerOptimizerNames, plan.server.optimizer);
  for (const ml::ServerHyperparameter& one : ml::kServerHyperparameters) {
    get_exactly(object.at(field_key_of(one.name)), plan.server.*one.field);
  }
  get(object, "rounds", plan.rounds);
  get(object, "validate_every", plan.validate_every);
  get(object, "early_stop", plan.early_stop);
  get(object, "quorum", plan.quorum);
  std::int64_t round_deadline_ms = 0;
  get(object, "round_deadline_ms", round_deadline_ms);
  plan.round_deadline = std::chrono::milliseconds(round_deadline_ms);
  plan.validation = refs_of(object.at("validation"));
  if (object.contains("initial_weights")) {
    plan.initial_weights = ref_of(object.at("initial_weights"));
  }
  if (object.contains("lacks_far_rows")) {
    get(object, "lacks_far_rows", plan.table.lacks_far_rows);
  }
  if (object.contains("keep_best")) {  // Older folders have none of these.
    get(object, "keep_best", plan.keep_best);
    get(object, "metric", plan.metric);
    get(object, "encoder", plan.table.encoder);
    get(object, "labels", plan.table.labels);
    plan.table.validation_rows = digest_of(object.at("validation_rows"));
  }
  return plan;
}

JobSpecification specification_of(const json& object) {
  JobSpecification specification;
  specification.shards = refs_of(object.at("shards"));
  if (const auto plan = object.find("prediction"); plan != object.end()) {
    specification.plan = plan_of(*plan);
    if (specification.shards.empty() || specification.shards.size() > kShardsMax) {
      throw Damage("invalid number of shards in a prediction job");
    }
    return specification;
  }
  specification.plan = training_plan_of(object);
  check_specification(specification);
  return specification;
}

// Behind all else that a text says.
constexpr std::string_view kOwner = ",\"coordinator\":\"";
constexpr std::string_view kOwnerEnd = "\"}";

constexpr std::array kStates = {JobState::kPending,
                                JobState::kPaused,
                                JobState::kSucceeded,
                                JobState::kFailed,
                                JobState::kCancelled};

/// Of the states that are stored; a job that runs is pending when it is found again.
JobState state_of(const json& value) {
  const auto& text = value.get_ref<const std::string&>();
  const auto* found = std::find_if(
      kStates.begin(), kStates.end(), [&](JobState state) { return name_of(state) == text; });
  if (found == kStates.end()) {
    throw Damage("unknown state");
  }
  return *found;
}

std::string_view stored_name_of(JobState state) {
  const bool stored = std::find(kStates.begin(), kStates.end(), state) != kStates.end();
  return name_of(stored ? state : JobState::kPending);
}

template <class T>
void put_if(json& object, const char* key, const std::optional<T>& value) {
  if (value) {
    object[key] = *value;
  }
}

template <class T>
void get_if(const json& object, const char* key, std::optional<T>& value) {
  if (const auto found = object.find(key); found != object.end()) {
    get_exactly(*found, value.emplace());
  }
}

}  // namespace

std::string owned_text(std::string text, std::string_view coordinator) {
  if (!coordinator.empty()) {
    text.pop_back();  // All of them are objects that have something.
    text.append(kOwner).append(coordinator).append(kOwnerEnd);
  }
  return text;
}

std::string owner_in(std::string_view text) {
  const std::size_t owner = text.rfind(kOwner);  // Within a value its quotes would be escaped.
  if (owner == std::string_view::npos || !text.ends_with(kOwnerEnd)) {
    return "";
  }
  text.remove_prefix(owner + kOwner.size());
  text.remove_suffix(kOwnerEnd.size());
  return text.find('"') == std::string_view::npos ? std::string(text) : "";
}

std::string text_of(const Definition& definition) {
  json object = {{"number", definition.number},
                 {"job", definition.job},
                 {"specification", specification_json(*definition.specification)},
                 {"shard_rows", definition.shard_rows},
                 {"submitted_ms", definition.submitted_ms},
                 {"priority", definition.priority.level},
                 {"weight", definition.priority.weight}};
  if (!definition.model.empty()) {
    object["model"] = definition.model;
  }
  return dump(object);
}

Definition definition_of(std::string_view text) {
  return parsed(text, [](const json& object) {
    Definition definition;
    get(object, "number", definition.number);
    get(object, "job", definition.job);
    check_job_id(definition.job);
    definition.specification =
        std::make_shared<const JobSpecification>(specification_of(object.at("specification")));
    get(object, "shard_rows", definition.shard_rows);
    if (definition.specification->prediction() &&
        definition.shard_rows.size() != definition.specification->shards.size()) {
      throw Damage("the row counts do not match the shards");
    }
    get(object, "submitted_ms", definition.submitted_ms);
    if (object.contains("priority")) {  // Older folders have neither.
      get(object, "priority", definition.priority.level);
      get(object, "weight", definition.priority.weight);
      if (!is_valid(definition.priority)) {
        throw Damage("invalid job priority or weight");
      }
    }
    if (object.contains("model")) {
      get(object, "model", definition.model);
      static_cast<void>(parse_model_reference(definition.model));
    }
    return definition;
  });
}

std::string text_of(const StoredProgress& progress) {
  json tallies = json::object();
  for (const auto& [node, tally] : progress.tallies) {
    tallies[node] = json::array({tally.tasks, tally.refused, tally.failed});
  }
  json object = {{"state", stored_name_of(progress.state)},
                 {"reason", progress.end.reason},
                 {"message", progress.end.message},
                 {"ended_ms", progress.ended_ms},
                 {"round", progress.round},
                 {"weights", ref_json(progress.weights)},
                 {"best_round", progress.best_round},
                 {"best_error", number(progress.best_error)},
                 {"best_weights", ref_json(progress.best_weights)},
                 {"exact", progress.exact},
                 {"nodes", std::move(tallies)}};
  if (progress.rows_left_out > 0) {
    object["rows_left_out"] = progress.rows_left_out;
  }
  if (progress.errors) {
    object["least_error"] = number(progress.errors->least);
    object["last_error"] = number(progress.errors->last);
  }
  if (progress.predicted > 0) {
    object["predicted"] = progress.predicted;
  }
  if (progress.batch_rows > 0) {
    object["batch_rows"] = progress.batch_rows;
  }
  if (progress.place > 0) {
    object["place"] = progress.place;
  }
  if (progress.statistics) {
    object["statistics"] = json_of(*progress.statistics);
  }
  if (progress.result_taken) {
    object["result_taken"] = true;
  }
  if (progress.has_last_copy) {
    object["has_last_copy"] = true;
  }
  return dump(object);
}

StoredProgress progress_of(std::string_view text) {
  return parsed(text, [](const json& object) {
    StoredProgress progress;
    progress.state = state_of(object.at("state"));
    get(object, "reason", progress.end.reason);
    get(object, "message", progress.end.message);
    get(object, "ended_ms", progress.ended_ms);
    get(object, "round", progress.round);
    progress.weights = ref_of(object.at("weights"));
    get(object, "best_round", progress.best_round);
    get_number(object, "best_error", progress.best_error);
    progress.best_weights = ref_of(object.at("best_weights"));
    get(object, "exact", progress.exact);
    for (const auto& [node, tally] : object.at("nodes").items()) {
      NodeTally& one = progress.tallies[node];
      get_exactly(tally.at(0), one.tasks);
      get_exactly(tally.at(1), one.refused);
      get_exactly(tally.at(2), one.failed);
    }
    if (object.contains("rows_left_out")) {
      get(object, "rows_left_out", progress.rows_left_out);
    }
    if (object.contains("last_error")) {
      progress.errors = {number_of(object.at("least_error")), number_of(object.at("last_error"))};
    }
    if (object.contains("predicted")) {
      get(object, "predicted", progress.predicted);
    }
    if (object.contains("batch_rows")) {
      get(object, "batch_rows", progress.batch_rows);
      if (progress.batch_rows > kBatchRowsMax) {
        throw Damage("invalid batch size");
      }
    }
    if (object.contains("place")) {
      get(object, "place", progress.place);
    }
    if (object.contains("statistics")) {  // Older folders have none.
      progress.statistics = statistics_of(object.at("statistics"));
    }
    if (object.contains("result_taken")) {
      get(object, "result_taken", progress.result_taken);
    }
    if (object.contains("has_last_copy")) {
      get(object, "has_last_copy", progress.has_last_copy);
    }
    return progress;
  });
}

std::string text_of(const RoundReport& report) {
  json object = {{"round", report.round},
                 {"seconds", number(report.seconds)},
                 {"aggregate", number(report.aggregate)},
                 {"validate", number(report.validate)},
                 {"missing", report.missing}};
  if (report.validation_error) {
    object["validation_error"] = number(*report.validation_error);
  }
  return dump(object);
}

RoundReport report_of(std::string_view text) {
  return parsed(text, [](const json& object) {
    RoundReport report;
    get(object, "round", report.round);
    get_number(object, "seconds", report.seconds);
    get_number(object, "aggregate", report.aggregate);
    get_number(object, "validate", report.validate);
    get(object, "missing", report.missing);
    if (object.contains("validation_error")) {
      report.validation_error = number_of(object.at("validation_error"));
    }
    return report;
  });
}

std::string text_of(const std::vector<TaskReport>& tasks) {
  json list = json::array();
  for (const TaskReport& task : tasks) {
    list.push_back(json::array({task.shard,
                                task.node,
                                number(task.transfer),
                                number(task.compute),
                                number(task.wait),
                                task.epochs,
                                number(task.loss),
                                task.offers}));
  }
  return dump(list);
}

std::vector<TaskReport> tasks_of(std::string_view text) {
  return parsed(text, [](const json& list) {
    std::vector<TaskReport> tasks;
    for (const json& item : list) {
      TaskReport& task = tasks.emplace_back();
      get_exactly(item.at(0), task.shard);
      get_exactly(item.at(1), task.node);
      task.transfer = number_of(item.at(2));
      task.compute = number_of(item.at(3));
      task.wait = number_of(item.at(4));
      get_exactly(item.at(5), task.epochs);
      task.loss = number_of(item.at(6));
      get_exactly(item.at(7), task.offers);
    }
    return tasks;
  });
}

std::string text_of(const JobEvent& event) {
  json object = {{"sequence", event.sequence},
                 {"time_ms", event.time_ms},
                 {"warning", event.warning},
                 {"event", event.event},
                 {"node", event.node},
                 {"reason", event.reason},
                 {"message", event.message}};
  put_if(object, "round", event.round);
  put_if(object, "shard", event.shard);
  put_if(object, "attempt", event.attempt);
  return dump(object);
}

JobEvent event_of(std::string_view text) {
  return parsed(text, [](const json& object) {
    JobEvent event;
    get(object, "sequence", event.sequence);
    get(object, "time_ms", event.time_ms);
    get(object, "warning", event.warning);
    get(object, "event", event.event);
    get(object, "node", event.node);
    get(object, "reason", event.reason);
    get(object, "message", event.message);
    get_if(object, "round", event.round);
    get_if(object, "shard", event.shard);
    get_if(object, "attempt", event.attempt);
    return event;
  });
}

}  // namespace gradmill::coordinator
