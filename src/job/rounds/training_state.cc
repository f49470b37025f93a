#include "job/rounds/training_state.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "job/planted.h"
#include "ml/parameter_bytes.h"

namespace gradmill::job {
namespace {

constexpr std::uint32_t kTrainingEntryKey = 0;

/// The blobs of the training entry. The velocity is present only if the optimiser uses it.
enum TrainingBlob : std::size_t { kLastWeights, kResultWeights, kVelocity };

/// Views the velocity as a blob without copying it.
Blob velocity_blob(const std::shared_ptr<const ml::ServerState>& server) {
  const std::string_view bytes(reinterpret_cast<const char*>(server->velocity.data()),
                               server->velocity.size() * sizeof(double));
  const auto owner =
      std::make_shared<std::pair<std::shared_ptr<const ml::ServerState>, std::string_view>>(server,
                                                                                            bytes);
  return {{{}, bytes.size()}, SharedBytes(owner, &owner->second)};
}

}  // namespace

TrainingState TrainingState::restore(const DurableState& durable) {
  const Entry& entry = durable.entries.at(kTrainingEntryKey);
  TrainingState state;
  state.summary = durable.summary;
  state.model.weights = entry.blobs.at(kLastWeights);
  if (entry.blobs.size() > kVelocity && !planted("restore-forgets-server")) {
    state.model.server = std::make_shared<const ml::ServerState>(
        ml::ServerState{ml::parameters_from<double>(*entry.blobs[kVelocity].bytes)});
  }
  state.result = entry.blobs.at(kResultWeights);
  const auto document = parse_json(entry.document);
  document.at("best_cost").get_to(state.best_cost);
  document.at("lowest_error").get_to(state.lowest_error);
  return state;
}

Commit TrainingState::to_commit() const {
  const nlohmann::json document = {{"best_cost", best_cost}, {"lowest_error", lowest_error}};
  Entry entry = {.document = document.dump(), .blobs = {model.weights, result}};
  if (!model.server->velocity.empty()) {
    entry.blobs.push_back(velocity_blob(model.server));
  }
  Commit commit = {.summary = summary};
  commit.entries[kTrainingEntryKey] = std::move(entry);
  commit.outputs[kWeightsOutput] = result;
  return commit;
}

void TrainingState::add_round(const RoundsPlan& plan,
                              const RoundReport& report,
                              ModelState next,
                              const ValidationResult& validation) {
  summary.round = report.round;
  model = std::move(next);
  if (validation.error) {
    summary.validation_error = validation.error;
    summary.score = validation.score;
    lowest_error = std::min(lowest_error, *validation.error);
    const std::pair rank = validation.rank();
    const std::pair best(summary.rows_left_out, best_cost);
    if (summary.best_round == 0 || rank < best ||
        (planted("tie-takes-later-round") && rank == best)) {
      summary.best_round = plan.takes_best_round() ? summary.round : 0;
      summary.rows_left_out = rank.first;
      best_cost = rank.second;
    }
  }
  if (summary.best_round == 0 || summary.best_round == summary.round) {
    result = model.weights;
  }
}

std::optional<Outcome> TrainingState::outcome(const RoundsPlan& plan) const {
  const std::uint32_t best = summary.best_round;
  std::string message;
  if (summary.round == summary.rounds) {
    message = "all rounds completed";
    if (best > 0) {
      message +=
          fmt::format("; round {} has the {}",
                      best,
                      plan.metric.empty() ? "lowest validation error" : "best " + plan.metric);
    }
  } else if (plan.early_stop > 0 && summary.round - best >= plan.early_stop) {
    message = fmt::format("stopped early: {} {} without a {} than in round {}",
                          plan.early_stop,
                          plan.early_stop == 1 ? "round" : "rounds",
                          plan.metric.empty() ? "lower validation error" : "better " + plan.metric,
                          best);
  } else {
    return std::nullopt;
  }
  if (best > 0 && plan.metric.empty() && lowest_error < best_cost) {
    message += " on the same number of rows";
  }
  return training_success(message, summary);
}

Outcome training_success(const std::string& message, const Summary& summary) {
  if (summary.rows_left_out == 0) {
    return Outcome{true, "succeeded", message};
  }
  return {true,
          "rows_left_out",
          fmt::format("{}; validation rows skipped: {}; their values are too large for the model",
                      message,
                      summary.rows_left_out)};
}

Outcome divergence(const std::string& cause, const Summary& summary) {
  if (summary.kind != "training") {  // Fits standardise their inputs, and keep no initial weights.
    return {false, "diverged", cause + "; try a smaller learning rate"};
  }
  const std::uint32_t kept = summary.best_round > 0 ? summary.best_round : summary.round;
  return {false,
          "diverged",
          fmt::format(
              "{}; try a smaller learning rate, or --standardize if features have large values; {} "
              "are kept",
              cause,
              kept == 0 ? "the initial weights" : fmt::format("the weights of round {}", kept))};
}

}  // namespace gradmill::job
