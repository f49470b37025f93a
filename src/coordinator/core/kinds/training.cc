#include "coordinator/core/kinds/training.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <variant>

#include "base/check.h"
#include "base/number_text.h"
#include "coordinator/core/job/job.h"
#include "coordinator/core/job/job_note.h"
#include "coordinator/core/planted.h"

namespace gradmill::coordinator {
namespace {

// Rounds that may wait for their validation; beyond that, training waits for it.
constexpr std::size_t kAwaitingMax = 2;
constexpr const char* kAgainstDivergence =
    "; try a smaller learning rate, or --standardize if features have large values";

std::string rounds_in_words(std::uint32_t count) {
  return count == 1 ? "1 round" : std::to_string(count) + " rounds";
}

/// Whose weights the status of the job names, for people.
std::string kept_weights(const Checkpoint& checkpoint) {
  if (checkpoint.round == 0) {
    return "the initial weights are kept";
  }
  const std::uint32_t round = checkpoint.best_round > 0 ? checkpoint.best_round : checkpoint.round;
  return "the weights of round " + std::to_string(round) + " are kept";
}

}  // namespace

TrainingWork::TrainingWork(StoredJob& stored)
    : specification_(stored.specification),
      durable_(std::move(stored.checkpoint)),
      finished_(std::move(stored.rounds)),
      validation_error_(stored.validation_error),
      validated_(durable_) {
  GRADMILL_CHECK(plan().rounds > 0);
  GRADMILL_CHECK(finished_.size() == durable_.round || has_ended(stored.state));
  rewind();
  if (planted("restore-forgets-server")) {
    server_ = std::make_shared<const ml::ServerState>();
  }
}

std::string TrainingWork::in_words() const {
  return rounds_in_words(plan().rounds) + " of " + std::to_string(specification_->shards.size()) +
         " shards";
}

std::string TrainingWork::done_in_words() const {
  return "round " + std::to_string(durable_.round);
}

std::string TrainingWork::name_of(const Job& job, std::uint32_t task) const {
  return "shard " + std::to_string(task + 1) + " of round " + std::to_string(job.round->number());
}

double TrainingWork::work_per_row(const Job& job) const {
  const ml::TrainingRule& rule = plan().rule;
  double passes = std::max(1U, rule.epochs);
  if (rule.steps_per_round > 0) {
    const auto shard_rows = static_cast<double>(job.shard_rows.front());
    passes = rule.steps_per_round * std::min(1.0, rule.batch_size / shard_rows);
  }
  return static_cast<double>(ml::parameter_count(rule.topology)) * passes;
}

double TrainingWork::rows_at_a_time(const Job& job) const {
  return static_cast<double>(
      std::accumulate(job.shard_rows.begin(), job.shard_rows.end(), std::uint64_t{0}));
}

std::uint64_t TrainingWork::rows_of(const Job& job, std::uint32_t task) const {
  return job.shard_rows[task];
}

std::uint64_t TrainingWork::rows_of_largest_task(const Job& job) const {
  return job.rows_of_largest_shard;
}

void TrainingWork::describe(const Job& /*job*/, std::uint32_t task, TaskOffer& offer) const {
  offer.shard = specification_->shards[task];
  offer.weights = round_weights_;
}

void TrainingWork::go_on(const WorkEvent& event) {
  Job& job = event.job;
  if (!job.round && !job.move && has_more() && !event.host.is_held_back(job, event.now)) {
    begin_tasks(event);
  }
  if (job.round) {
    end_late_round(event);
  }
}

std::optional<TimePoint> TrainingWork::next_step(const Job& job) const {
  return plan().quorum > 0 ? std::optional(job.round->started() + plan().round_deadline)
                           : std::nullopt;
}

void TrainingWork::end_late_round(const WorkEvent& event) {
  const Round& round = *event.job.round;
  const bool is_late = plan().quorum > 0 && event.now - round.started() >= plan().round_deadline;
  if (is_late && !round.complete() && round.done() >= plan().quorum) {
    event.host.skip_rest(event.job, event.actions);
    complete_if_all_in(event);
  }
}

void TrainingWork::begin_tasks(const WorkEvent& event) {
  event.host.begin_round(event.job, rounds_advanced() + 1, event.job.shard_rows.size(), event.now);
}

std::vector<std::uint32_t> TrainingWork::tasks_of_step(const Round& round) const {
  GRADMILL_CHECK(round.number() == rounds_advanced() + 1);
  const bool are_in = round.complete() ||
                      (planted("checkpoint-before-complete") && round.done() + 1 >= round.size());
  return are_in ? round.shards_done() : std::vector<std::uint32_t>();
}

RoundReport TrainingWork::close_step(const WorkEvent& event) {
  RoundReport report = event.job.round->report(event.host.nodes(), event.now);
  event.job.round.reset();
  return report;
}

void TrainingWork::complete_if_all_in(const WorkEvent& event) {
  const Job& job = event.job;
  if (!job.round || advancing_ || awaiting_validation() >= kAwaitingMax || waits_for_store(event)) {
    return;
  }
  const std::vector<std::uint32_t> tasks = tasks_of_step(*job.round);
  if (tasks.empty()) {
    return;
  }
  advancing_ = true;
  AggregateRound advance;
  advance.job = job.id;
  advance.round = rounds_advanced() + 1;
  advance.specification = specification_;
  advance.weights = round_weights_;
  for (const std::uint32_t shard : tasks) {
    const TaskResult& result = job.round->task(shard).result;
    advance.rows.push_back(job.shard_rows[shard]);
    advance.deltas.push_back(result.delta);
  }
  advance.server = server_;
  event.actions.emplace_back(std::move(advance));
}

void TrainingWork::task_diverged(const WorkEvent& event, std::uint32_t task) {
  conclude(
      event,
      {JobState::kFailed,
       {"diverged",
        (plan().is_ensemble()
             ? "the loss of " + name_of(event.job, task) + " is no longer finite"
             : "the loss of shard " + std::to_string(task + 1) + " is no longer finite in round " +
                   std::to_string(event.job.round->number())) +
            kAgainstDivergence}});
}

void TrainingWork::take(const WorkEvent& event, WorkNews news) {
  std::visit([&](auto&& one) { hear(event, std::forward<decltype(one)>(one)); }, std::move(news));
}

bool TrainingWork::is_stale_step() { return stale_steps_ > 0 && stale_steps_-- > 0; }

bool TrainingWork::is_stale_validation() {
  return !planted("dropped-round-answered") && stale_validations_ > 0 && stale_validations_-- > 0;
}

bool TrainingWork::is_advancing(std::uint32_t round) const {
  return advancing_ && round == rounds_advanced() + 1;
}

void TrainingWork::hear(const WorkEvent& event, RoundAggregated news) {
  Job& job = event.job;
  if (is_stale_step() || !is_advancing(news.round)) {
    return;
  }
  RoundReport report = close_step(event);
  UnsavedRound& advanced = advanced_.emplace_back();
  advanced.report = std::move(report);
  advanced.report.aggregate = news.step.seconds;
  advanced.weights = news.step.weights;
  advanced.server = news.step.server;
  advanced.tallies = event.host.tallies(job);
  round_weights_ = std::move(news.step.weights);
  server_ = std::move(news.step.server);
  advancing_ = false;
  ++job.version;
  event.actions.emplace_back(ValidateRound{job.id, news.round, specification_, round_weights_});
  complete_if_all_in(event);
}

void TrainingWork::hear(const WorkEvent& event, const RoundDiverged& news) {
  if (is_stale_step() || !is_advancing(news.round)) {
    return;
  }
  advancing_ = false;
  conclude(event,
           {JobState::kFailed,
            {"diverged",
             "the weights are no longer finite after round " + std::to_string(news.round) +
                 kAgainstDivergence}});
}

void TrainingWork::hear(const WorkEvent& event, const StepFailed& news) {
  if (!is_stale_step() && advancing_) {
    advancing_ = false;  // It has been answered.
    event.host.end(event.job, JobState::kFailed, {"internal", news.why}, event.now, event.actions);
  }
}

void TrainingWork::hear(const WorkEvent& event, const ValidationFailed& news) {
  if (!is_stale_validation() && awaiting_validation() > 0) {
    event.host.end(event.job, JobState::kFailed, {"internal", news.why}, event.now, event.actions);
    --stale_validations_;  // One of those that were dropped has been answered.
  }
}

void TrainingWork::hear(const WorkEvent& event, const RoundValidated& news) {
  const bool is_due = !is_stale_validation() && !event.job.move &&
                      validated_.round + 1 == news.round && awaiting_validation() > 0;
  if (!is_due) {
    return;
  }
  if (!std::isfinite(news.validation.error.value_or(0))) {
    event.host.end(event.job,
                   JobState::kFailed,
                   {"diverged",
                    "the validation predictions are no longer finite after round " +
                        std::to_string(news.round) + kAgainstDivergence},
                   event.now,
                   event.actions);
    --stale_validations_;  // It was among those that were dropped, and is answered.
    return;
  }
  UnsavedRound& advanced = advanced_[news.round - durable_.round - 1];
  GRADMILL_CHECK(advanced.report.round == news.round && !advanced.validated);
  advanced.validated = true;
  advanced.report.validation_error = news.validation.error;
  advanced.report.validate = news.validation.seconds;
  save_round(event, advanced, news.validation);
  end_if_over(event);
  end_if_concluded(event);
  if (!event.job.move) {
    complete_if_all_in(event);
  }
}

void TrainingWork::hear(const WorkEvent& /*event*/, const BatchRowsSet& /*news*/) {
  GRADMILL_CHECK(false);  // Whoever asks knows what the job does.
}

void TrainingWork::save_round(const WorkEvent& event,
                              UnsavedRound& round,
                              const ValidationResult& validation) {
  validated_.round = round.report.round;
  validated_.weights = round.weights;
  validated_.server = round.server;
  if (!planted("exact-flag-stays")) {
    validated_.exact = validated_.exact && round.report.missing.empty();
  }
  compare(round, validation);
  if (plan().is_ensemble()) {
    // The fits of later rounds that are finished have been saved before this one, and count.
    round.tallies = event.host.tallies(event.job);
  }
  const std::uint64_t ticket = event.host.save_progress(
      event.job,
      RoundFinished{event.job.id, round.report, validated_, std::move(round.tallies)},
      event.now,
      event.actions);
  unsaved_.emplace_back(ticket, validated_);
  round.report.tasks.clear();
  round.report.tasks.shrink_to_fit();
}

void TrainingWork::compare(const UnsavedRound& round, const ValidationResult& validation) {
  if (!validation.error) {
    return;
  }
  if (!plan().takes_best_round()) {
    validated_.rows_left_out = validation.rows_left_out;
    return;
  }
  const std::pair found = validation.rank();
  const std::pair best(validated_.rows_left_out, validated_.best_error);
  if (validated_.best_round == 0 || found < best ||
      (found == best && planted("tie-takes-later-round"))) {
    validated_.best_round = validated_.round;
    validated_.best_error = found.second;
    validated_.rows_left_out = found.first;
    validated_.best_weights = round.weights;
  }
}

bool TrainingWork::has_lower_error() const {
  const auto is_lower = [&](const RoundReport& report) {
    return report.validation_error.value_or(validated_.best_error) < validated_.best_error;
  };
  return std::any_of(finished_.begin(), finished_.end(), is_lower) ||
         std::any_of(advanced_.begin(), advanced_.end(), [&](const UnsavedRound& round) {
           return is_lower(round.report);
         });
}

void TrainingWork::saved(const WorkEvent& event, std::uint64_t ticket) {
  GRADMILL_CHECK(!unsaved_.empty() && unsaved_.front().first == ticket);
  Checkpoint checkpoint = std::move(unsaved_.front().second);
  unsaved_.pop_front();
  finish_round(event, std::move(checkpoint));
}

void TrainingWork::finish_round(const WorkEvent& event, Checkpoint checkpoint) {
  RoundReport report = std::move(advanced_.front().report);
  GRADMILL_CHECK(report.round == checkpoint.round && report.round == durable_.round + 1);
  advanced_.pop_front();
  Note note = job_note(event.job, "round_finished", "");
  note.event.round = report.round;
  if (report.validation_error) {
    note.event.message = "validation error " + number_text(*report.validation_error);
  }
  if (!report.missing.empty()) {
    note.event.warning = true;
    note.event.reason = "incomplete";
    note.event.message += (note.event.message.empty() ? "" : ", ") + std::string("without ") +
                          std::to_string(report.missing.size()) + " shards";
  }
  event.actions.emplace_back(std::move(note));
  durable_ = std::move(checkpoint);
  finished_.push_back(std::move(report));
}

void TrainingWork::end_if_over(const WorkEvent& event) {
  const std::uint32_t patience = plan().early_stop;
  std::string message;
  if (validated_.round == plan().rounds) {
    message = plan().is_ensemble() ? "all members trained" : "all rounds completed";
    if (validated_.best_round > 0) {
      message += "; round " + std::to_string(validated_.best_round) + " has the " +
                 (plan().metric.empty() ? "lowest validation error" : "best " + plan().metric);
    }
  } else if (patience > 0 && validated_.round - validated_.best_round >= patience) {
    message = "stopped early: " + rounds_in_words(patience) + " without a " +
              (plan().metric.empty() ? "lower validation error" : "better " + plan().metric) +
              " than in round " + std::to_string(validated_.best_round);
  } else {
    return;
  }
  if (validated_.best_round > 0 && plan().metric.empty() && has_lower_error()) {
    message += " on the same number of rows";
  }
  std::string reason = "succeeded";
  if (validated_.rows_left_out > 0) {
    reason = "rows_left_out";
    message += "; validation rows skipped: " + std::to_string(validated_.rows_left_out) +
               "; their values are too large for the model";
  }
  event.host.end(event.job, JobState::kSucceeded, {reason, message}, event.now, event.actions);
}

void TrainingWork::conclude(const WorkEvent& event, DecidedEnd conclusion) {
  event.host.drop_round(event.job, event.actions);
  conclusion_ = std::move(conclusion);
  ++event.job.version;
  end_if_concluded(event);
}

void TrainingWork::end_if_concluded(const WorkEvent& event) {
  if (!conclusion_ || event.job.move || awaiting_validation() > 0) {
    return;
  }
  DecidedEnd conclusion = *std::move(conclusion_);
  conclusion.end.message += "; " + kept_weights(validated_);
  event.host.end(event.job, conclusion.state, conclusion.end, event.now, event.actions);
}

void TrainingWork::round_dropped(Job& /*job*/) {
  stale_steps_ += advancing_ ? 1U : 0U;
  advancing_ = false;
}

void TrainingWork::rewind() {
  while (!advanced_.empty() && !advanced_.back().validated) {
    advanced_.pop_back();
    ++stale_validations_;
  }
  conclusion_.reset();
  round_weights_ = validated_.weights;
  server_ = validated_.server;
}

Blob TrainingWork::release() {
  Blob result = durable_.result();
  durable_.weights.bytes.reset();
  durable_.best_weights.bytes.reset();
  durable_.server.reset();
  validated_ = {};
  validated_.round = durable_.round;
  round_weights_ = {};
  server_.reset();
  return result;
}

void TrainingWork::check_invariants(const Job& job) const {
  for (std::size_t n = 0; n < advanced_.size(); ++n) {
    const UnsavedRound& advanced = advanced_[n];
    GRADMILL_CHECK(advanced.report.round == durable_.round + n + 1);
    GRADMILL_CHECK(advanced.validated == (advanced.report.round <= validated_.round));
  }
  GRADMILL_CHECK(finished_.size() == durable_.round);
  GRADMILL_CHECK(durable_.round <= validated_.round && validated_.round <= rounds_advanced());
  GRADMILL_CHECK(awaiting_validation() <= kAwaitingMax && durable_.weights.bytes != nullptr);
  GRADMILL_CHECK(job.unsaved_since.has_value() == (durable_.round < validated_.round));
  GRADMILL_CHECK(!job.round || (!conclusion_ && !job.move));
  GRADMILL_CHECK(!conclusion_ || (!advancing_ && awaiting_validation() > 0));
  if (job.round) {
    const bool are_in = !tasks_of_step(*job.round).empty();
    GRADMILL_CHECK(!advancing_ || are_in);
    GRADMILL_CHECK(advancing_ || !are_in || awaiting_validation() == kAwaitingMax ||
                   (plan().is_ensemble() && job.unsaved_since));
  }
}

const TrainingWork* training_of(const Job& job) {
  return dynamic_cast<const TrainingWork*>(job.work.get());
}

}  // namespace gradmill::coordinator
