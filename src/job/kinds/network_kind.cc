#include "job/kinds/network_kind.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/overload.h"
#include "job/kinds/saved_fit.h"
#include "job/task_output.h"
#include "ml/network/task.h"

namespace gradmill::job {
namespace {

/// Holds the bound on the task's output, so that resuming need not read the fit.
constexpr std::uint32_t kNetworkBoundEntry = 0;
constexpr std::uint32_t kNetworkCheckpointEntry = 1;

Summary network_summary(std::uint32_t round) {
  return {.kind = "network", .round = round, .rounds = 1};
}

Outcome network_success() { return {true, "succeeded", "the fit has finished"}; }

std::string network_result_defect(const TaskResult& result) {
  if (!std::isfinite(result.loss)) {
    return "sent a loss that is not finite";
  }
  try {
    return ml::summarize_network_fit(*result.output.bytes).finished ? "" : "sent an unfinished fit";
  } catch (const Error&) {
    return "sent a corrupt fit";
  }
}

Task network_task(const Definition& definition, const DurableState& state) {
  const auto bound = parse_json(state.entries.at(kNetworkBoundEntry).document);
  Task task = {.key = {1, 0},
               .input = {.operation = Operation::kFitNetwork,
                         .weights = {definition.specification->network()->fit, nullptr},
                         .shard = definition.specification->shards.front()},
               .rows = definition.shard_rows.front(),
               .output_bytes_max = bound.at("bytes_max").get<std::uint64_t>(),
               .verify = network_result_defect};
  if (const auto saved = state.entries.find(kNetworkCheckpointEntry);
      saved != state.entries.end()) {
    task.input.checkpoint = SavedFit::restore(saved->second).data;
  }
  return task;
}

/// Hashes the result, commits it and ends the job.
Computation complete_network_job(TaskFinished finished) {
  return {[task = std::move(finished)](const BlobLoader&, const std::stop_token&) -> Continuation {
    Blob fit = task.result.output;
    fit.ref.digest = sha256(verified_bytes(fit));
    RoundReport report;
    report.round = 1;
    report.seconds = task.report.wait + task.report.transfer + task.report.compute;
    report.tasks = {task.report};
    Commit commit = {.summary = network_summary(1), .report = std::move(report)};
    commit.outputs[kWeightsOutput] = std::move(fit);
    return [commit](TimePoint, Effects& effects) {
      effects.commits.push_back(commit);
      effects.outcome = network_success();
    };
  }};
}

class NetworkKind final : public Kind {
 public:
  NetworkKind(const Definition& definition, const DurableState& state)
      : task_(network_task(definition, state)), is_finished_(state.summary.round > 0) {}

  void handle(Event event, TimePoint now, Effects& effects) override {
    std::visit(Overload{[&](Started&) { start(effects); },
                        [&](TaskProgressed& task) {
                          fraction_ = std::max(fraction_, task.progress.fraction);
                          effects.fits[0] = {std::move(task.progress), task.key};
                        },
                        [&](TaskCheckpointed& task) { save(task.checkpoint, now, effects); },
                        [&](Committed&) { is_saving_ = false; },
                        [&](TaskFinished& task) {
                          is_finished_ = true;
                          effects.fits[0] = {{1, task.report.curve}};
                          effects.computations.push_back(complete_network_job(std::move(task)));
                        },
                        [&](TaskDiverged&) {
                          effects.outcome = Outcome{false, "diverged", "the loss is not finite"};
                        },
                        [](auto&) {}},
               event);
  }

  [[nodiscard]] Progress progress() const override {
    return {
        .round = 1, .tasks_done = is_finished_ ? 1U : 0U, .fraction = is_finished_ ? 1 : fraction_};
  }

  [[nodiscard]] std::string task_name(TaskKey /*key*/) const override { return "the fit"; }

 private:
  void start(Effects& effects) {
    if (is_finished_) {
      effects.outcome = network_success();
    } else {
      effects.tasks.push_back(std::move(task_));
    }
  }

  void save(const Blob& checkpoint, TimePoint now, Effects& effects) {
    if (is_saving_ || now < next_save_) {
      return;
    }
    effects.commits.push_back({.summary = network_summary(0)});
    effects.commits.back().entries[kNetworkCheckpointEntry] = SavedFit{checkpoint}.to_entry();
    is_saving_ = true;
    next_save_ = now + kCheckpointCommitInterval;
  }

  Task task_;  // Until the job starts.
  bool is_finished_;
  double fraction_ = 0;
  bool is_saving_ = false;
  TimePoint next_save_ = TimePoint::min();
};

}  // namespace

Commit initial_network_commit(const Blob& fit) {
  const nlohmann::json bound = {{"bytes_max", ml::summarize_network_fit(*fit.bytes).bytes_max}};
  Commit commit = {.summary = network_summary(0)};
  commit.entries[kNetworkBoundEntry] = Entry{.document = bound.dump()};
  return commit;
}

std::unique_ptr<Kind> make_network_kind(const Definition& definition, const DurableState& state) {
  return std::make_unique<NetworkKind>(definition, state);
}

}  // namespace gradmill::job
