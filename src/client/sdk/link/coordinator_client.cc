#include "client/sdk/link/coordinator_client.h"

#include <filesystem>
#include <future>

#include "net/rpc/blob_transfer.h"
#include "net/rpc/closed_by_server.h"
#include "net/rpc/deadline_exceeded.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

constexpr std::chrono::milliseconds kInitialBackoff{100};
constexpr std::chrono::milliseconds kMaxBackoff{1000};
constexpr int kSilentReconnects = 4;
// The handshake does not queue behind other work, so the liveness probe can be short.
constexpr std::chrono::milliseconds kHelloDeadline{2000};
// The factor by which the timeout grows on each retry while the coordinator is alive but slow.
constexpr int kDeadlineGrowth = 4;
// Enough to overlap hashing on both sides with the network and the object store.
constexpr std::size_t kParallelConnections = 4;

std::string seconds_text(std::chrono::milliseconds duration) {
  return duration.count() % 1000 == 0 ? std::to_string(duration.count() / 1000) + " s"
                                      : std::to_string(duration.count()) + " ms";
}

}  // namespace

CoordinatorClient::CoordinatorClient(CallChannel& channel,
                                     RetryTimer& timer,
                                     ReconnectOptions options)
    : channel_(channel), timer_(timer), options_(std::move(options)) {}

void CoordinatorClient::submit(wire::SubmitJobRequest job,
                               const BlobSource& blob_of,
                               std::string_view unknown_outcome_hint) {
  ensure_call_id(job);
  std::set<std::string> uploaded;
  const auto attempt = [&](RetryState& retry) {
    for (bool has_uploaded = false;; has_uploaded = true) {
      wire::SubmitJobResponse response = call_once(&Service::submitJob, job);
      while (response.uploading && timer_.pause(kInitialBackoff)) {
        response = call_once(&Service::submitJob, job);
      }
      const std::vector<std::string>& missing = response.missing;
      if (missing.empty()) {
        return true;
      }
      if (has_uploaded) {
        throw Error(ErrorCode::kUnavailable,
                    "the coordinator still lacks some of the job's data after the upload");
      }
      for (const std::string& digest : missing) {
        upload(blob_of(digest));
        if (uploaded.insert(digest).second) {
          retry_until_ = retry.until = timer_.now() + options_.timeout;
        }
      }
    }
  };
  static_cast<void>(with_retries(attempt, unknown_outcome_hint));
}

void CoordinatorClient::abandon_job(const std::string& id) const try {
  if (!options_.open_channel) {
    return;
  }
  const auto request = make_request<wire::ControlJobRequest>([&](auto& cancel) {
    cancel.job_id = id;
    cancel.command = wire::JobCommand::CANCEL;
  });
  wire::ControlJobResponse response;
  options_.open_channel()->call(kDeadline<wire::ControlJobRequest>,
                                [&](Service& service) { service.controlJob(response, request); });
} catch (const Error&) {
  return;
}

// Uploads always restart at offset 0, because partial uploads do not survive a reconnect.
void CoordinatorClient::upload(const Blob& blob, UploadMethod put) {
  rpc::send_chunks(blob, [&](std::uint64_t offset, std::string chunk) {
    wire::PutBlobRequest request;
    request.blob = wire::to_wire(blob.ref);
    request.offset = static_cast<std::int64_t>(offset);
    request.data = std::move(chunk);
    return call_once(put, request).received;
  });
}

Blob CoordinatorClient::get_blob(const BlobRef& blob) try {
  constexpr std::uint64_t kInMemoryMax = std::uint64_t{64} << 20U;
  std::error_code failure;
  const std::string directory =
      blob.bytes > kInMemoryMax ? std::filesystem::temp_directory_path(failure).string() : "";
  return with_retries(
      [&](RetryState&) {
        return rpc::receive_chunks(
            blob,
            rpc::kBlobBytesMax,
            [&](std::uint64_t offset, std::int32_t bytes_max) {
              wire::GetBlobRequest request;
              request.blob = wire::to_wire(blob);
              request.offset = static_cast<std::int64_t>(offset);
              request.bytes_max = bytes_max;
              return call_once(&Service::getBlob, request).data;
            },
            directory);
      },
      "");
} catch (const CacheError&) {
  throw Error(ErrorCode::kFailed,
              "cannot write a download to a temporary file; free some space or set TMPDIR");
}

void CoordinatorClient::parallel_for(
    std::size_t count, const std::function<void(CoordinatorClient&, std::size_t)>& task) {
  std::atomic<std::size_t> next = 0;
  const auto run_tasks = [&](CoordinatorClient& client) {
    try {
      for (std::size_t n = next++; n < count; n = next++) {
        task(client, n);
      }
    } catch (...) {
      next = count;
      throw;
    }
  };
  const auto run_worker = [&, reached = reached_] {
    const std::unique_ptr<CallChannel> channel = options_.open_channel();
    const std::unique_ptr<RetryTimer> timer = make_retry_timer();
    // An outage affects all connections, so only the calling thread reports it.
    CoordinatorClient client(*channel, *timer, {options_.timeout, [](const std::string&) {}});
    client.reached_ = reached;
    const std::stop_callback on_stop(stop_workers_.get_token(), [&] { client.interrupt(); });
    run_tasks(client);
  };
  std::vector<std::future<void>> workers;  // Their destructors join the threads.
  while (options_.open_channel && workers.size() + 1 < std::min(count, kParallelConnections)) {
    workers.push_back(std::async(std::launch::async, run_worker));
  }
  run_tasks(*this);
  for (std::future<void>& worker : workers) {
    worker.get();
  }
}

std::chrono::milliseconds CoordinatorClient::deadline_min() const {
  return std::min(deadline_min_,
                  std::chrono::ceil<std::chrono::milliseconds>(retry_until_ - timer_.now()));
}

void CoordinatorClient::check_echo(const std::string& got, const std::string& sent) {
  if (got != sent) {
    channel_.drop();
    throw mismatched_response();
  }
}

bool CoordinatorClient::wait_for_durability(const NotDurableYet& response, RetryState& retry) {
  on_response(retry);
  if (retry.last_message != response.what()) {
    options_.notify(std::string(response.what()) + "; waiting");
  }
  retry = {.until = {}, .pause = {}, .last_message = response.what(), .may_be_applied = true};
  return !interrupted_ && timer_.pause(kInitialBackoff);
}

bool CoordinatorClient::prepare_retry(const Error& error, RetryState& retry) {
  // Even the first call may have been applied before it failed. Only a retry can tell.
  FailureKind failure = classify_failure(error);
  retry.may_be_applied = retry.may_be_applied || error.code() == ErrorCode::kUnreachable;
  reached_ = reached_ || channel_.reached() || failure == FailureKind::kBusy;
  if (!reached_ || interrupted_ || options_.timeout.count() == 0) {
    return false;
  }
  if (failure == FailureKind::kNone) {
    on_response(retry);
    return false;
  }
  if (is_slow(error)) {
    failure = FailureKind::kSlow;
  }
  // A coordinator closes idle connections both when it is at capacity and when it exits. Retry
  // silently a few times to find out which is the case.
  if (dynamic_cast<const rpc::ClosedByServer*>(&error) != nullptr) {
    if (retry.worst == FailureKind::kNone && ++retry.disconnects <= kSilentReconnects) {
      return timer_.pause(kInitialBackoff);
    }
    failure = retry.worst == FailureKind::kBusy ? FailureKind::kBusy : failure;
  }
  if (interrupted_) {
    return false;
  }
  if (retry.worst == FailureKind::kNone) {
    retry.until = timer_.now() + options_.timeout;
    retry.pause = kInitialBackoff;
  }
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(retry.until - timer_.now());
  report_failure(error, failure, retry);
  retry.worst = std::max(retry.worst, failure);
  if (left.count() <= 0) {
    return false;
  }
  // A slow coordinator is still processing the abandoned attempt. Retrying with the same timeout
  // would keep it busy computing responses that no client waits for.
  deadline_min_ = failure == FailureKind::kSlow ? kDeadlineGrowth * last_deadline_
                                                : std::chrono::milliseconds(0);
  retry_until_ = retry.until;
  const auto pause = std::min(retry.pause, left);
  retry.pause = std::min(2 * retry.pause, kMaxBackoff);
  return timer_.pause(pause);
}

CoordinatorClient::FailureKind CoordinatorClient::classify_failure(const Error& error) {
  if (error.code() == ErrorCode::kUnavailable) {
    return FailureKind::kBusy;
  }
  if (error.code() != ErrorCode::kUnreachable) {
    return FailureKind::kNone;
  }
  return dynamic_cast<const ConnectionRefused*>(&error) == nullptr ? FailureKind::kNoResponse
                                                                   : FailureKind::kRefused;
}

bool CoordinatorClient::is_slow(const Error& error) {
  return dynamic_cast<const rpc::DeadlineExceeded*>(&error) != nullptr &&
         channel_.is_alive(kHelloDeadline);
}

void CoordinatorClient::report_failure(const Error& error,
                                       FailureKind failure,
                                       const RetryState& retry) {
  const bool was_reachable = retry.worst == FailureKind::kBusy || retry.worst == FailureKind::kSlow;
  std::string what = "the coordinator is not responding";
  if (failure == FailureKind::kBusy) {
    what = error.what();
  } else if (failure == FailureKind::kSlow) {
    what = "the coordinator is reachable but slow to respond";
  }
  if (retry.worst == FailureKind::kNone) {
    options_.notify(what + "; retrying for up to " + seconds_text(options_.timeout));
  } else if (was_reachable && failure > FailureKind::kSlow) {
    options_.notify("the coordinator has stopped responding");
  } else if (retry.worst == FailureKind::kBusy && failure == FailureKind::kSlow) {
    options_.notify(what);
  }
}

void CoordinatorClient::give_up(const Error& error,
                                std::string_view unknown_outcome_hint,
                                const RetryState& retry) const {
  // Retries are idempotent, so a request that is invalid now was never applied earlier.
  const bool may_be_applied =
      interrupted_ || (retry.may_be_applied && error.code() != ErrorCode::kInvalidInput);
  std::string more;
  if (error.code() == ErrorCode::kUnreachable && retry.worst == FailureKind::kSlow) {
    more = ", although the coordinator is reachable";
  }
  if (!unknown_outcome_hint.empty() && may_be_applied && reached_) {
    const bool is_by_last_try = interrupted_ || error.code() == ErrorCode::kUnreachable;
    more += is_by_last_try ? "; " : "; but on an earlier attempt ";
    more += unknown_outcome_hint;
  }
  if (more.empty()) {
    throw;
  }
  throw Error(error.code(), error.what() + more);
}

void CoordinatorClient::on_response(const RetryState& retry) {
  reached_ = true;
  if (retry.worst == FailureKind::kRefused) {
    options_.notify("the coordinator is back");
  } else if (retry.worst == FailureKind::kNoResponse) {
    options_.notify("the coordinator is responding again");
  }
}

void CoordinatorClient::on_success(const RetryState& retry) {
  was_retried_ = retry.may_be_applied;
  on_response(retry);
  if (retry.worst == FailureKind::kBusy || retry.worst == FailureKind::kSlow) {
    options_.notify("the retry succeeded");
  }
}

void CoordinatorClient::interrupt() {
  interrupted_ = true;
  timer_.interrupt();
  channel_.interrupt();
  stop_workers_.request_stop();
}

CoordinatorClient::BlobSource blob_source_of(const JobSpecification& job,
                                             const std::vector<Blob>& blobs,
                                             const BlobLoader& deferred) {
  std::map<std::string, Blob> inputs;
  for (const BlobRef& ref : job.blobs()) {
    inputs[wire::to_wire(ref.digest)].ref = ref;
  }
  for (const Blob& blob : blobs) {
    inputs[wire::to_wire(blob.ref.digest)] = blob;
  }
  return [inputs, deferred](const std::string& digest) {
    if (!inputs.contains(digest)) {
      throw Error(ErrorCode::kUnreachable,
                  "the coordinator requested a blob that is not in the job");
    }
    const Blob& input = inputs.at(digest);
    return input.bytes != nullptr ? input : deferred(input.ref);
  };
}

}  // namespace gradmill::client
