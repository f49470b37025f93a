#include "coordinator/service/server_work.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string_view>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "base/blob_cache.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/event_log.h"
#include "base/freed_memory.h"
#include "coordinator/service/model_building.h"
#include "ml/ensemble.h"
#include "ml/server_optimizer.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

std::vector<ml::WeightedDelta> weighted(const AggregateRound& round) {
  std::vector<ml::WeightedDelta> deltas;
  deltas.reserve(round.deltas.size());
  for (std::size_t shard = 0; shard < round.deltas.size(); ++shard) {
    deltas.push_back({*round.deltas[shard].bytes, round.rows[shard]});
  }
  return deltas;
}

/// Puts the result of a fit into the weights of its ensemble, a part at a time as ml::ServerStep
/// goes.
class MemberStep {
 public:
  /// `round` must outlive it.
  explicit MemberStep(const AggregateRound& round)
      : weights_(*round.weights.bytes),
        member_(*round.deltas.at(0).bytes),
        place_(ml::fit_result_range(round.specification->training().rule, round.round - 1)) {}

  [[nodiscard]] std::string_view advance() {
    constexpr std::size_t kAtOnce = std::size_t{1} << 20U;
    next_.reserve(weights_.size());
    const std::size_t done = next_.size();
    const std::size_t end = place_.offset + place_.bytes;
    const std::size_t offset = done - std::min(done, place_.offset);
    const std::size_t count = std::min(kAtOnce,
                                       (done < place_.offset ? place_.offset
                                        : done < end         ? end
                                                             : weights_.size()) -
                                           done);
    if (done < place_.offset || done >= end) {
      next_ += weights_.substr(done, count);
    } else {
      next_ += member_.substr(offset, count);
    }
    return std::string_view(next_).substr(done);
  }
  [[nodiscard]] std::string take_weights() { return std::move(next_); }
  [[nodiscard]] static ml::ServerState take_state() { return {}; }

 private:
  std::string_view weights_;
  std::string_view member_;
  ml::ResultRange place_;
  std::string next_;
};

std::variant<ml::ServerStep, MemberStep> step_of(const AggregateRound& round) {
  const TrainingPlan& plan = round.specification->training();
  if (plan.is_ensemble()) {
    return MemberStep(round);
  }
  return ml::ServerStep(*round.weights.bytes,
                        weighted(round),
                        plan.rule.precision,
                        plan.server,
                        round.round,
                        *round.server);
}

/// Makes one step of the server, by which a round's deltas become the next round's weights, a part
/// at a time.
class ServerStepping {
 public:
  explicit ServerStepping(AggregateRound round)
      : round_(std::move(round)), step_(step_of(round_)) {}

  /// Does about a millisecond of it; whether there is more to do.
  [[nodiscard]] bool advance() {
    const Clock::time_point start = Clock::now();
    if (verify_deltas()) {
      return true;
    }
    const std::string_view made = std::visit([](auto& one) { return one.advance(); }, step_);
    is_finite_ =
        is_finite_ && ml::all_finite(made, round_.specification->training().rule.precision);
    digest_.add(made);
    seconds_ += std::chrono::duration<double>(Clock::now() - start).count();
    return is_finite_ && !made.empty();
  }
  /// Once nothing is left: the next round's weights and the optimiser's state with them; nothing if
  /// they are not finite.
  [[nodiscard]] std::optional<Aggregation> take() {
    if (!is_finite_) {
      return std::nullopt;
    }
    std::string weights = std::visit([](auto& one) { return one.take_weights(); }, step_);
    Aggregation step;
    step.weights.ref = {digest_.finish(), weights.size()};
    step.weights.bytes = share_bytes(std::move(weights));
    step.server = std::make_shared<const ml::ServerState>(
        std::visit([](auto& one) { return one.take_state(); }, step_));
    step.seconds = seconds_;
    return step;
  }

 private:
  /// Verifies a few megabytes of weight updates, which may have waited on disk. Returns true while
  /// some remain.
  bool verify_deltas() {
    constexpr std::size_t kBytesAtOnce = 4U << 20U;
    for (std::size_t bytes = 0; verified_ < round_.deltas.size() && bytes < kBytesAtOnce;
         ++verified_) {
      const SharedBytes& delta = round_.deltas[verified_].bytes;
      if (!BlobCache::is_intact(delta)) {
        throw Error(
            ErrorCode::kFailed,
            "a cached weight update is corrupt; check the disk of the coordinator's --cache-dir");
      }
      bytes += delta->size();
    }
    return verified_ < round_.deltas.size();
  }

  const AggregateRound round_;
  std::size_t verified_ = 0;
  std::variant<ml::ServerStep, MemberStep> step_;
  Sha256 digest_;
  bool is_finite_ = true;
  double seconds_ = 0;
};

/// Advances work that loads shards, and returns true while work remains. An outage of the store
/// only delays the work, and a shutdown drops it without failing the job.
template <class Work>
bool advance_or_wait(Work& work) {
  constexpr std::chrono::milliseconds kRetryDelay{100};
  try {
    return work.advance();
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kUnavailable && error.code() != ErrorCode::kCancelled) {
      throw;
    }
    std::this_thread::sleep_for(kRetryDelay);
    return true;
  }
}

/// What the job's model is to be made of.
TrainedJob trained(const Job& job) {
  const TrainingWork& training = *training_of(job);
  const Checkpoint& last = training.validated();
  TrainedJob trained;
  trained.job = job.id;
  trained.model = job.model;
  trained.inputs = job.inputs;
  trained.specification = job.specification;
  trained.round = last.best_round > 0 ? last.best_round : last.round;
  trained.weights = last.result();
  trained.ended_ms = job.move->ended_ms;
  const auto note = [&](const RoundReport& report) {
    if (report.validation_error) {
      trained.errors.push_back({report.round, *report.validation_error});
    }
  };
  for (const RoundReport& report : training.finished()) {
    note(report);
  }
  for (const UnsavedRound& round : training.advanced()) {
    note(round.report);
  }
  return trained;
}

}  // namespace

ServerWork::ServerWork(std::uint64_t row_bytes_max, ModelKeeper& models, Hooks hooks)
    : models_(models), hooks_(std::move(hooks)), row_room_(row_bytes_max) {}

void ServerWork::start() {
  steps_.start();
  // To lay out a network for its kernel cannot be cut into parts, and takes a second if it is
  // large.
  constexpr std::size_t kSpareThreads = 2;
  checks_.start(kSpareThreads);
}

void ServerWork::stop() {
  steps_.stop();
  checks_.stop();
}

std::shared_ptr<evaluation::ValidationRows> ServerWork::rows_of(const Job& job) {
  std::shared_ptr<evaluation::ValidationRows>& rows = rows_[job.number];
  if (rows == nullptr) {
    rows = std::make_shared<evaluation::ValidationRows>(
        job.specification,
        [this, id = job.id](const BlobRef& ref) { return hooks_.load_input(id, ref); },
        row_room_);
  }
  return rows;
}

template <class Failed, class Parts>
bool ServerWork::close_round(const std::string& job, std::uint32_t round, const Parts& parts) {
  try {
    std::optional<WorkNews> answer = parts();
    if (!answer) {
      return true;
    }
    hooks_.answer(job, *std::move(answer));
  } catch (const std::exception& error) {
    const std::string name = "round " + std::to_string(round);
    const std::string why = name + " could not be completed: " + message_for_peers();
    log_event({.level = LogLevel::kError,
               .event = "round_failed",
               .fields = {{"job", job}},
               .message = name + ": " + error.what()});
    hooks_.answer(job, Failed{why});
  }
  return false;
}

void ServerWork::add(const Job& job, AggregateRound round) {
  const std::uint32_t number = round.round;
  const auto step = std::make_shared<ServerStepping>(std::move(round));
  steps_.add(job.number, job.priority, [=, this, id = job.id] {
    return close_round<StepFailed>(id, number, [&]() -> std::optional<WorkNews> {
      const bool is_dropped = hooks_.is_needless(id, &TrainingWork::stale_steps);
      if (!is_dropped && step->advance()) {
        return std::nullopt;
      }
      std::optional<Aggregation> made = is_dropped ? std::nullopt : step->take();
      return made ? WorkNews(RoundAggregated{number, *std::move(made)}) : RoundDiverged{number};
    });
  });
}

void ServerWork::add(const Job& job, const ValidateRound& round) {
  const auto validation =
      std::make_shared<evaluation::Validator>(round.round, round.weights, rows_of(job));
  checks_.add(job.number, job.priority, [=, this, id = job.id, number = round.round] {
    return close_round<ValidationFailed>(id, number, [&]() -> std::optional<WorkNews> {
      const bool is_dropped = hooks_.is_needless(id, &TrainingWork::stale_validations);
      if (!is_dropped && advance_or_wait(*validation)) {
        return std::nullopt;
      }
      return RoundValidated{number, is_dropped ? ValidationResult{} : validation->result()};
    });
  });
}

void ServerWork::add_version(const Job& job) {
  const auto version = std::make_shared<VersionBuilder>(trained(job), rows_of(job));
  checks_.add(job.number, job.priority, [=, this, id = job.id] {
    if (hooks_.drop_unwanted_version(id)) {
      return false;
    }
    try {
      if (advance_or_wait(*version)) {
        return true;
      }
      models_.bring(version->take());
    } catch (const std::exception& error) {
      log_event({.level = LogLevel::kWarning,
                 .event = "model_not_registered",
                 .fields = {{"job", id}},
                 .message = error.what()});
    }
    hooks_.version_made(id);
    return false;
  });
}

void ServerWork::forget_rows(JobNumber job) {
  if (auto rows = rows_.extract(job); !rows.empty()) {
    // To free them may take a while, which nobody is to wait for here.
    checks_.add(job, {}, [last = std::move(rows.mapped()), is_idle = rows_.empty()]() mutable {
      last.reset();
      if (is_idle) {  // Else the process stays as large as its busiest moment made it.
        give_back_freed_memory();
      }
      return false;
    });
  }
}

void ServerWork::forget(JobNumber job) {
  forget_rows(job);
  checks_.forget(job);
  steps_.forget(job);
}

}  // namespace gradmill::coordinator
