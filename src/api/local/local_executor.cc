#include "api/local/local_executor.h"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <utility>

#include "base/buckets.h"
#include "base/check.h"
#include "base/waiting.h"
#include "ml/threads/parallel.h"

namespace gradmill::pipeline {
namespace {

/// There is no dispatcher thread: each worker delivers its own results to the kind, under a mutex.
class LocalExecutor {
 public:
  LocalExecutor(job::Kind& kind, const ExecutorOptions& options) : kind_(kind), options_(options) {}

  std::optional<job::Outcome> run() {
    deliver(job::Started{});
    const auto workers = static_cast<std::size_t>(options_.workers);
    ml::coarse_parallel_for(workers, options_.workers, [&](std::size_t /*iteration*/, int worker) {
      try {
        work(worker);
      } catch (...) {
        const std::lock_guard lock(mutex_);
        if (!ended_.stop_requested()) {  // Otherwise the end has interrupted a computation.
          end();
          throw;
        }
      }
    });
    return outcome_;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;

  struct QueuedTask {
    job::Task task;
    TimePoint created_at{};
    double compute_seconds = 0;
  };

  void work(int worker) {
    Lock lock(mutex_);
    while (!ended_.stop_requested()) {
      const bool stopping = options_.stop.stop_requested();
      if (timer_ && Clock::now() >= *timer_) {
        timer_.reset();
        deliver(job::TimerExpired{});
      } else if (!computations_.empty()) {
        run_computation(lock);
      } else if (!queued_.empty() && !stopping) {
        run_task(lock, worker);
      } else if (timer_ && !stopping) {
        const TimePoint deadline = *timer_;
        wait_until(changed_, lock, deadline);
      } else if (busy_ > 0) {
        changed_.wait(lock);
      } else {
        GRADMILL_CHECK(stopping);  // Otherwise the kind waits for an event that cannot occur.
        end();
      }
    }
  }

  /// Returns body(), which runs without the lock.
  template <class Body>
  auto unlocked(Lock& lock, const Body& body) {
    ++busy_;
    if (!queued_.empty() || !computations_.empty() || timer_) {
      changed_.notify_one();  // That worker wakes the next if there is still more to do.
    }
    lock.unlock();
    auto result = body();
    lock.lock();
    --busy_;
    return result;
  }

  void run_computation(Lock& lock) {
    const job::Computation computation = std::move(computations_.front());
    computations_.pop_front();
    const job::Continuation continuation = unlocked(lock, [&] {
      return computation.run(options_.load,
                             computation.reads_data ? options_.stop : ended_.get_token());
    });
    if (!ended_.stop_requested()) {
      job::Effects effects;
      continuation(Clock::now(), effects);
      apply(std::move(effects));
    }
  }

  void run_task(Lock& lock, int worker) {
    QueuedTask queued = std::move(queued_.extract(queued_.begin()).mapped());
    const TaskKey key = queued.task.key;
    std::stop_source cancel = running_[key];
    const TimePoint started_at = Clock::now();
    job::RunResult result = unlocked(lock, [&] {
      const std::stop_callback forward(options_.stop, [&] { cancel.request_stop(); });
      TaskInput input = queued.task.input;
      if (queued.task.prepare) {
        queued.task.prepare(input, options_.load);
      }
      for (Blob& attachment : input.attachments) {
        attachment = load_blob(attachment, options_.load);
      }
      const auto report = [&](ml::FitProgress progress) {
        const std::lock_guard reporting(mutex_);
        if (running_.contains(key)) {
          deliver(job::TaskProgressed{key, std::move(progress)});
        }
      };
      return options_.run_task(
          key, input, {.stop = cancel.get_token(), .on_progress = report}, worker);
    });
    queued.compute_seconds += to_seconds(Clock::now() - started_at);
    if (running_.erase(key) > 0) {
      task_ended(std::move(queued), result.state, std::move(result.result));
    }
  }

  void task_ended(QueuedTask queued, TaskState state, TaskResult result) {
    const TaskKey key = queued.task.key;
    if (state == TaskState::kDone) {
      job::TaskReport report = {
          .shard = key.index,
          .node = "local",
          .compute = queued.compute_seconds,
          .wait = to_seconds(Clock::now() - queued.created_at) - queued.compute_seconds,
          .epochs = result.epochs,
          .loss = result.loss,
          .attempts = 1,
          .curve = result.progress.curve,
          .log = result.progress.log};
      deliver(job::TaskFinished{key, std::move(result), std::move(report)});
    } else if (state == TaskState::kYielded) {
      queued.task.input.checkpoint = result.output;
      queued_.emplace(key, std::move(queued));
      deliver(job::TaskCheckpointed{key, std::move(result.output)});
    } else if (state == TaskState::kDiverged) {
      deliver(job::TaskDiverged{key});
    }
  }

  void deliver(job::Event event) {
    if (!ended_.stop_requested()) {
      job::Effects effects;
      kind_.handle(std::move(event), Clock::now(), effects);
      apply(std::move(effects));
    }
  }

  void apply(job::Effects effects) {
    for (const TaskKey key : effects.cancelled) {
      queued_.erase(key);
      if (auto running = running_.extract(key)) {
        running.mapped().request_stop();
      }
    }
    for (job::Task& task : effects.tasks) {
      const TaskKey key = task.key;
      queued_.emplace(key, QueuedTask{std::move(task), Clock::now()});
    }
    for (job::Computation& computation : effects.computations) {
      computations_.push_back(std::move(computation));
    }
    for (const auto& [fit, update] : effects.fits) {
      if (options_.on_fit_progress) {
        options_.on_fit_progress(fit, update.progress);
      }
    }
    for (const job::Commit& commit : effects.commits) {
      options_.on_commit(commit);
      if (commit.successor) {
        end();
      }
    }
    if (options_.on_progress && !ended_.stop_requested()) {
      options_.on_progress(kind_.progress());
    }
    if (effects.timer) {
      timer_ = effects.timer;
    }
    if (effects.outcome) {
      outcome_ = std::move(effects.outcome);
      end();
    }
    for (std::size_t n = 0; n < effects.commits.size(); ++n) {
      deliver(job::Committed{});
    }
  }

  void end() {
    ended_.request_stop();
    for (auto& [key, cancel] : running_) {
      cancel.request_stop();
    }
    changed_.notify_all();
  }

  job::Kind& kind_;
  const ExecutorOptions& options_;
  std::stop_source ended_;
  std::mutex mutex_;  // Guards the kind and the members below.
  std::condition_variable changed_;
  std::map<TaskKey, QueuedTask> queued_;
  std::map<TaskKey, std::stop_source> running_;  // Excludes tasks that the kind has cancelled.
  std::deque<job::Computation> computations_;
  std::optional<TimePoint> timer_;
  int busy_ = 0;  // The number of workers inside a task or computation.
  std::optional<job::Outcome> outcome_;
};

}  // namespace

std::optional<job::Outcome> execute_locally(job::Kind& kind, const ExecutorOptions& options) {
  return LocalExecutor(kind, options).run();
}

}  // namespace gradmill::pipeline
