#include "coordinator/service/job_computations.h"

// ThreadSanitizer does not support Asio's fences, and the pool's mutex already orders the handlers.
#define BOOST_ASIO_DISABLE_FENCED_BLOCK

#include <algorithm>
#include <chrono>
#include <exception>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/error.h"
#include "base/event_log.h"
#include "base/freed_memory.h"
#include "coordinator/service/blob_repository.h"

namespace gradmill::coordinator {
namespace {

// Even on a small machine, a few long validations must leave threads for other jobs.
constexpr unsigned kComputeThreadsMin = 8;
constexpr unsigned kComputeThreadsMax = 16;
constexpr std::chrono::milliseconds kComputeRetryDelay{100};

/// Copies what a job's model version is built from. Returns nullopt if it registers no model.
std::optional<TrainedJob> trained_job_of(const Job& job) {
  if (!registers_model(job)) {
    return std::nullopt;
  }
  const job::Summary& summary = job.durable.summary;
  TrainedJob trained{.job = job.id,
                     .model = job.options.model,
                     .specification = job.definition.specification,
                     .round = summary.best_round > 0 ? summary.best_round : summary.round,
                     .weights = job.durable.outputs.at(job::kWeightsOutput),
                     .inputs = job.options.inputs};
  for (const RoundReport& round : job.rounds) {
    if (round.validation_error) {
      trained.errors.push_back({round.round, *round.validation_error});
    }
  }
  return trained;
}

}  // namespace

/// Replaces boost::asio::thread_pool, whose constructor deadlocks if a thread cannot be started.
class JobComputations::Pool {
 public:
  explicit Pool(unsigned threads) {
    while (threads_.size() < threads) {
      threads_.emplace_back([this] { context_.run(); });
    }
  }

  void post(std::function<void()> work) { boost::asio::post(context_, std::move(work)); }
  /// Finishes the queued work.
  void join() {
    keep_running_.reset();
    threads_.clear();
  }

 private:
  boost::asio::io_context context_;
  std::vector<std::jthread> threads_;
  // Destroyed first, which lets the threads end.
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keep_running_{
      context_.get_executor()};
};

JobComputations::JobComputations(SharedScheduler& scheduler, job::BlobLoader load)
    : scheduler_(scheduler),
      load_(std::move(load)),
      pool_(std::make_unique<Pool>(std::clamp(
          std::thread::hardware_concurrency(), kComputeThreadsMin, kComputeThreadsMax))) {}

JobComputations::~JobComputations() = default;

void JobComputations::start(Compute action) {
  const std::stop_token token = runs_[action.run].get_token();
  pool_->post([this, token, queued = std::move(action)] { run(queued, token); });
}

void JobComputations::run(const Compute& action, const std::stop_token& token) {
  try {
    run_with_retries(action.job, token, [&] {
      const job::Continuation result = action.computation.run(load_, token);
      report(token, [&](TimePoint now) { return scheduler_->computed(action.run, result, now); });
    });
  } catch (const std::exception& error) {
    const std::string why = message_for_peers();
    report(token, [&](TimePoint now) {
      log_event({.level = LogLevel::kError,
                 .event = "computation_failed",
                 .fields = {{"job", action.job}},
                 .message = error.what()});
      return scheduler_->computation_failed(action.run, why, now);
    });
  }
}

void JobComputations::cancel(RunId id) {
  if (const auto entry = runs_.extract(id)) {
    entry.mapped().request_stop();
  }
}

void JobComputations::finalize(const Job& job) {
  const std::stop_token token = finalizations_[job.id].stop.get_token();
  pool_->post([this, token, id = job.id, trained = trained_job_of(job)] {
    run_finalization(id, trained, token);
  });
}

void JobComputations::run_finalization(const std::string& id,
                                       const std::optional<TrainedJob>& trained,
                                       const std::stop_token& token) {
  std::optional<ModelAdded> version;
  try {
    if (trained) {
      run_with_retries(id, token, [&] { version = trained_version(*trained, load_, token); });
    }
  } catch (const std::exception& error) {  // The job still succeeds: its weights are durable.
    log_event({.level = LogLevel::kWarning,
               .event = "model_not_registered",
               .fields = {{"job", id}},
               .message = error.what()});
  }
  report(token, [&](TimePoint now) {
    finalizations_.at(id).version = std::move(version);
    return scheduler_->finalized(id, now);
  });
}

void JobComputations::attach_version(StateChanged& change) {
  const auto entry = finalizations_.extract(change.job);
  if (!entry) {
    return;
  }
  entry.mapped().stop.request_stop();
  if (std::optional<ModelAdded>& added = entry.mapped().version;
      added && change.state == JobState::kSucceeded) {
    added->version.created_ms = change.ended_ms;  // The registry finds a job's version by it.
    change.version = std::make_shared<const ModelAdded>(*std::move(added));
  }
}

void JobComputations::trim_memory() {
  pool_->post([] { release_freed_memory(); });
}

void JobComputations::stop() {
  {
    const std::unique_lock lock = scheduler_.lock();
    for (auto& [id, source] : runs_) {
      source.request_stop();
    }
    for (auto& [id, finalization] : finalizations_) {
      finalization.stop.request_stop();
    }
  }
  pool_->join();
}

void JobComputations::run_with_retries(const std::string& id,
                                       const std::stop_token& token,
                                       const std::function<void()>& work) {
  while (!token.stop_requested()) {
    try {
      work();
      return;
    } catch (const InputLost& lost) {
      report(token, [&](TimePoint now) {
        return scheduler_->fail(id, {"data_lost", lost.what()}, now);
      });
      return;
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnavailable) {
        throw;
      }
    }
    std::this_thread::sleep_for(kComputeRetryDelay);
  }
}

void JobComputations::report(const std::stop_token& token,
                             const std::function<Actions(TimePoint)>& event) {
  // Stops are requested under the lock, so this check cannot race with one.
  scheduler_.handle([&](TimePoint now) { return token.stop_requested() ? Actions{} : event(now); });
}

}  // namespace gradmill::coordinator
