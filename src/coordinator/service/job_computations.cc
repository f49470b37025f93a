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
#include "pipeline/predict/bucket_output.h"
#include "pipeline/predict/stored_output.h"

namespace gradmill::coordinator {
namespace {

// Even on a small machine, a few long validations must leave threads for other jobs.
constexpr unsigned kComputeThreadsMin = 8;
constexpr unsigned kComputeThreadsMax = 16;
constexpr unsigned kDataThreads = 4;
constexpr std::chrono::milliseconds kComputeRetryDelay{100};
constexpr std::chrono::milliseconds kComputeRetryDelayMax{1000};

void log_failed_computation(const std::string& job, const std::exception& error) {
  log_event({.level = LogLevel::kError,
             .event = "computation_failed",
             .fields = {{"job", job}},
             .message = error.what()});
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

JobComputations::JobComputations(SharedScheduler& scheduler,
                                 job::BlobLoader load,
                                 pipeline::BlobSink store,
                                 Buckets& buckets)
    : scheduler_(scheduler),
      load_(std::move(load)),
      store_(std::move(store)),
      buckets_(buckets),
      pool_(std::make_unique<Pool>(
          std::clamp(std::thread::hardware_concurrency(), kComputeThreadsMin, kComputeThreadsMax))),
      data_pool_(std::make_unique<Pool>(kDataThreads)) {}

JobComputations::~JobComputations() = default;

void JobComputations::start(Compute action) {
  const std::stop_token token = runs_[action.run].get_token();
  Pool& pool = action.computation.reads_data ? *data_pool_ : *pool_;
  pool.post([this, token, queued = std::move(action)] { run(queued, token); });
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
      log_failed_computation(action.job, error);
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
  if (job.definition.specification->is_training()) {
    pool_->post([this, token, job] { assemble(job, token); });
  } else if (!job.options.output.name.empty()) {
    data_pool_->post([this, token, job] { write_output(job, token); });
  } else {
    pool_->post([this, token, id = job.id] {
      report(token, [&](TimePoint now) { return scheduler_->finalized(id, now); });
    });
  }
}

void JobComputations::assemble(const Job& job, const std::stop_token& token) try {
  run_with_retries(job.id, token, [&] {
    // An unregistered model is the same file as one that is trained in process.
    const job::TrainingOutputs outputs(
        registers_model(job) ? job.id : "", job.definition, job.durable, job.rounds);
    const job::AssembledModel model = job::assemble_model(outputs, load_, token);
    const ModelAdded added = trained_version(outputs, model, job.options, job.digest);
    const job::Commit last = job::model_commit(job.durable.summary, model, added.file);
    report(token, [&](TimePoint now) {
      if (registers_model(job)) {
        finalizations_.at(job.id).version = added;
      }
      return scheduler_->finalized(job.id, now, last);
    });
  });
} catch (const std::exception& error) {
  const EndReason why = {"internal", "the model cannot be assembled: " + message_for_peers()};
  report(token, [&](TimePoint now) {
    log_failed_computation(job.id, error);
    return scheduler_->fail(job.id, why, now);
  });
}

void JobComputations::write_output(const Job& job, const std::stop_token& token) try {
  run_with_retries(job.id, token, [&] {
    const JobSpecification& specification = *job.definition.specification;
    const auto file = std::make_shared<OutputFile>(OutputFile{job.options.output.name, {}});
    job::Commit last = {job.durable.summary};
    pipeline::PredictionFile written;
    if (specification.prediction()->source) {  // The nodes have written it.
      written =
          pipeline::PredictionFile::decode(*load_(job.durable.outputs.at(job::kFileOutput)).bytes);
    } else if (is_s3_url(file->name)) {
      written = pipeline::write_bucket_output(
          specification, job.durable, job.options.output, load_, buckets_, token);
      last.outputs[job::kFileOutput] = make_blob(written.encode());
    } else {
      const auto keep = [&](std::string bytes) {
        const Blob chunk = make_blob(std::move(bytes));
        file->pins.push_back(store_(chunk));
        return chunk.ref;
      };
      written = pipeline::write_stored_output(
          specification, job.durable, job.options.output, load_, keep, token);
      last.outputs[job::kFileOutput] = make_blob(written.encode());
    }
    file->chunks = written.chunks;
    // Every status has the warnings. The last one counts the rows without a prediction.
    constexpr std::size_t kWarningsMax = 100;
    last.summary.warnings.clear();
    for (const Diagnostic& warning :
         std::span(written.warnings).last(std::min(kWarningsMax, written.warnings.size()))) {
      last.summary.warnings.push_back(encode_diagnostic(warning));
    }
    report(token, [&](TimePoint now) {
      finalizations_.at(job.id).file = is_s3_url(file->name) ? nullptr : file;
      return scheduler_->finalized(job.id, now, last);
    });
  });
} catch (const std::exception& error) {
  EndReason why = {"internal", "the output cannot be written: " + message_for_peers()};
  // Any other failure can be resumed, which keeps the predictions.
  if (const auto* const known = dynamic_cast<const Error*>(&error);
      known != nullptr && known->diagnostic().code == "unusable_rows") {
    why = {kInvalidInputReason, encode_diagnostic(known->diagnostic())};
  }
  report(token, [&](TimePoint now) {
    log_failed_computation(job.id, error);
    return scheduler_->fail(job.id, why, now);
  });
}

void JobComputations::attach_result(StateChanged& change) {
  const auto entry = finalizations_.extract(change.job);
  if (!entry) {
    return;
  }
  entry.mapped().stop.request_stop();
  if (change.state != JobState::kSucceeded) {
    return;
  }
  change.file = entry.mapped().file;
  if (std::optional<ModelAdded>& added = entry.mapped().version) {
    added->version.created_ms = change.ended_ms;  // The registry finds a job's version by it.
    change.version = std::make_shared<const ModelAdded>(*std::move(added));
  }
}

std::optional<std::string> JobComputations::obstacle(const std::string& job) const {
  for (auto [entry, end] = obstacles_.equal_range(job); entry != end; ++entry) {
    if (const auto message = entry->second.lock()) {
      return *message;
    }
  }
  return std::nullopt;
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
  data_pool_->join();
}

void JobComputations::run_with_retries(const std::string& id,
                                       const std::stop_token& token,
                                       const std::function<void()>& work) {
  std::shared_ptr<const std::string> message;  // Visible until this function returns.
  const auto publish = [&](const Error& error) {
    const std::unique_lock lock = scheduler_.lock();
    message = std::make_shared<const std::string>(error.what());
    std::erase_if(obstacles_, [](const auto& entry) { return entry.second.expired(); });
    obstacles_.emplace(id, message);
  };
  for (auto delay = kComputeRetryDelay; !token.stop_requested();
       delay = std::min(2 * delay, kComputeRetryDelayMax)) {
    try {
      work();
      return;
    } catch (const InputLost& lost) {
      report(token,
             [&](TimePoint now) { return scheduler_->fail(id, {"data_lost", lost.what()}, now); });
      return;
    } catch (const CacheError& error) {
      if (!error.is_disk_full()) {
        throw;
      }
      publish(error);
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnavailable) {
        throw;
      }
      publish(error);
    }
    std::this_thread::sleep_for(delay);
  }
}

void JobComputations::report(const std::stop_token& token,
                             const std::function<Actions(TimePoint)>& event) {
  // Stops are requested under the lock, so this check cannot race with one.
  scheduler_.handle([&](TimePoint now) { return token.stop_requested() ? Actions{} : event(now); });
}

}  // namespace gradmill::coordinator
