// A retrying RPC client for every method of the coordinator's Thrift service.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <wire/CoordinatorService.h>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "base/error.h"
#include "base/random_id.h"
#include "client/sdk/link/call_channel.h"
#include "client/sdk/link/retry_timer.h"
#include "protocol/job_specification.h"
#include "protocol/not_durable.h"

namespace gradmill::client {

/// The coordinator's Thrift interface, used to name methods: `link.call(&Service::getJob, …)`.
using Service = wire::CoordinatorServiceIf;
template <class Response, class Request>
using Method = void (Service::*)(Response&, const Request&);
using UploadMethod = Method<wire::PutBlobResponse, wire::PutBlobRequest>;

/// Returns the error for a response that cannot belong to its request.
[[nodiscard]] inline Error mismatched_response() {
  return {ErrorCode::kUnreachable, "the coordinator's response does not match the request"};
}

/// The RPC timeout for a request type. A long poll's `wait_ms` is added to it.
template <class Request>
inline constexpr std::chrono::milliseconds kDeadline{5000};
// These calls can be slow: they read a large data set or delete many files.
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::SubmitJobRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::ImportModelRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::CollectGarbageRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::SetSchedulingRequest>{30'000};
// These calls wait for an S3 service, with retries.
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::ListObjectsRequest>{60'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::ReadObjectRequest>{60'000};
// These calls fan out to all nodes, some of which may time out.
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::SetFaultsRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::ListFaultsRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::PredictRequest>{15'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::PutBlobRequest>{10'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::GetBlobRequest>{10'000};
// These calls wait for the object store, or run a large transaction.
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::PutFileChunkRequest>{15'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::GetFileChunkRequest>{15'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::CommitFilesRequest>{15'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::DeleteFilesRequest>{15'000};

/// Replaces kDeadline for following a job if there is a standby, so that the client abandons a
/// frozen leader about when the standby takes over.
inline constexpr std::chrono::milliseconds kFailoverDeadline{2500};

/// Replaces kDeadline for predicting images or texts, because a node may first have to receive and
/// load a large model, and may then wait for a hung worker process.
inline constexpr std::chrono::milliseconds kItemDeadline{300'000};

/// The longest time for which a long poll waits for an update.
inline constexpr std::chrono::milliseconds kLongPollWait{1000};

/// Whether a request type modifies state, so that it may have taken effect even if its response was
/// lost. Such requests carry an idempotency key, `call_id`.
template <class Request>
inline constexpr bool kIsMutation = requires(Request request) { request.call_id; };

/// Controls how long failed calls are retried and where retry messages go.
struct ReconnectOptions {
  /// How long to keep retrying an RPC after its first failure; 0 disables retries.
  std::chrono::milliseconds timeout{60'000};
  /// A callback that shows the user a status message about RPC retries.
  std::function<void(const std::string&)> notify;
  /// Whether the user listed several coordinators, so that a standby may take over.
  bool has_standby = false;
  /// Creates another channel to the same cluster, on any thread. If empty, parallel_for() is
  /// sequential.
  std::function<std::unique_ptr<CallChannel>()> open_channel{};
};

/// Makes RPCs to the coordinator, retrying while it is unreachable or busy.
///
/// Retries back off exponentially from 100 ms to 1 s and are reported to the user. Nothing is
/// retried until the coordinator has been reached once, so a wrong address fails immediately. If
/// the coordinator has accepted a request but not yet saved its effect to disk, the client polls
/// without a timeout.
///
/// Calls throw Error(kUnreachable) if there is no valid response, or the Error that the coordinator
/// returned. Not thread-safe, except for interrupt().
class CoordinatorClient {
 public:
  /// Creates a coordinator RPC client that retries failed calls. `channel` and `timer` must outlive
  /// it.
  CoordinatorClient(CallChannel& channel, RetryTimer& timer, ReconnectOptions options);

  /// Calls `method` with a request populated by `fill(request)`. A mutating request gets a random
  /// idempotency key unless `fill` sets one, so a retry cannot apply the change twice.
  template <class Response, class Request, class Fill>
  Response call(Method<Response, Request> method, const Fill& fill) {
    const auto request = make_request<Request>(fill);
    return with_retries([&](RetryState&) { return call_once(method, request); },
                        kUnknownOutcomeHint<Request>);
  }
  template <class Response, class Request>
  Response call(Method<Response, Request> method) {
    return call(method, [](const Request&) {});
  }

  /// Uploads `blob` with `put`, then calls the coordinator's RPC `method`. Each retry uploads the
  /// blob again, because the coordinator may have restarted or evicted it.
  template <class Response, class Request, class Fill>
  Response call_with_blob(const Blob& blob,
                          Method<Response, Request> method,
                          const Fill& fill,
                          UploadMethod put = &Service::putBlob) {
    const auto request = make_request<Request>(fill);
    const auto attempt = [&](RetryState&) {
      upload(blob, put);
      return call_once(method, request);
    };
    return with_retries(attempt, kUnknownOutcomeHint<Request>);
  }

  /// Makes one long-poll call, which waits up to kLongPollWait for an update.
  ///
  /// An overloaded coordinator responds immediately instead. If `has_update(response)` is false,
  /// this function sleeps for the rest of the interval, so that callers can loop without spinning.
  template <class Response, class Request, class Fill, class HasUpdate>
  Response long_poll(Method<Response, Request> method,
                     const Fill& fill,
                     const HasUpdate& has_update) {
    const auto end = timer_.now() + kLongPollWait;
    Response response = call(method, [&](Request& request) {
      fill(request);
      request.wait_ms = static_cast<std::int32_t>(kLongPollWait.count());
    });
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - timer_.now());
    if (left.count() > 0 && !has_update(response)) {
      static_cast<void>(timer_.pause(left));
    }
    return response;
  }

  /// Calls a paginated method and returns a response whose `list` member holds all pages.
  /// Concurrent insertions can repeat an element, so elements are deduplicated by `name(element)`.
  template <class Response, class Request, class Element, class Fill, class Name>
  Response call_paginated(Method<Response, Request> method,
                          std::vector<Element> Response::* list,
                          const Name& name,
                          const Fill& fill) {
    Response all;
    std::set<std::string> names;
    std::int32_t skip = 0;
    for (bool more = true; more;) {
      Response part = call(method, [&](Request& request) {
        fill(request);
        request.skip = skip;
      });
      more = part.more && !(part.*list).empty();
      skip += static_cast<std::int32_t>((part.*list).size());
      std::copy_if(std::move_iterator((part.*list).begin()),
                   std::move_iterator((part.*list).end()),
                   std::back_inserter(all.*list),
                   [&](const Element& element) { return names.insert(name(element)).second; });
    }
    return all;
  }

  /// A callback that returns the job data with the given digest, for upload to the coordinator.
  using BlobSource = std::function<Blob(const std::string& digest)>;
  /// Submits a job and uploads the blobs that the coordinator is missing. If another client is
  /// already uploading them, it waits for that upload instead.
  ///
  /// Only the connection pins uploaded blobs, so upload and submission are retried together,
  /// and each newly uploaded blob extends the retry timeout. `unknown_outcome_hint` is appended to
  /// the message of any error after which the job may nevertheless have been accepted.
  void submit(wire::SubmitJobRequest job,
              const BlobSource& blob_of,
              std::string_view unknown_outcome_hint);
  /// Makes one attempt to cancel a job whose result is no longer needed, and ignores errors. It
  /// uses a new connection, so it also works after interrupt().
  void abandon_job(const std::string& id) const;
  /// Downloads a blob and verifies its SHA-256 digest.
  [[nodiscard]] Blob get_blob(const BlobRef& blob);

  /// Runs `task(client, n)` for each n below `count`, on a few threads that each have their own
  /// client and connection. The first exception stops further tasks, and is rethrown once the
  /// running tasks have ended. interrupt() reaches all of these clients.
  void parallel_for(std::size_t count,
                    const std::function<void(CoordinatorClient&, std::size_t)>& task);

  /// Returns whether the last successful RPC was a retry of an attempt that the coordinator may
  /// also have executed.
  [[nodiscard]] bool was_retried() const { return was_retried_; }

  /// Makes the current call and all later calls fail immediately with kUnavailable. Thread-safe.
  void interrupt();

 private:
  /// The kinds of transient failure, in order of increasing severity.
  enum class FailureKind {
    kNone,
    kBusy,        ///< The coordinator responded that it is temporarily unavailable.
    kSlow,        ///< The call timed out, but the coordinator passes a liveness probe.
    kNoResponse,  ///< No response arrived: the coordinator may be slow, partitioned or down.
    kRefused      ///< The connection was refused.
  };
  /// The state carried between the retries of one call.
  struct RetryState {
    std::chrono::steady_clock::time_point until;
    std::chrono::milliseconds pause{};       // The next backoff delay.
    FailureKind worst = FailureKind::kNone;  // The most severe failure so far.
    std::string last_message;                // The last "not durable yet" message printed.
    int disconnects = 0;                     // Connections closed before any other failure.
    bool may_be_applied = false;             // Whether an attempt may have taken effect.
  };

  template <class Request>
  static constexpr std::string_view kUnknownOutcomeHint =
      kIsMutation<Request> ? "the request may have been applied" : "";

  template <class Request, class Fill>
  static Request make_request(const Fill& fill) {
    Request request;
    fill(request);
    ensure_call_id(request);
    return request;
  }

  template <class Request>
  static void ensure_call_id(Request& request) {
    if constexpr (requires { request.call_id; }) {
      if (request.call_id.empty()) {
        request.call_id = random_id(32);
      }
    }
  }

  template <class Response, class Request>
  Response call_once(Method<Response, Request> method, const Request& request) {
    std::chrono::milliseconds deadline = kDeadline<Request>;
    if (std::is_same_v<Request, wire::FollowJobRequest> && options_.has_standby) {
      deadline = kFailoverDeadline;
    }
    if constexpr (std::is_same_v<Request, wire::PredictRequest>) {
      deadline = request.rows.elements == wire::ElementType::ITEM ? kItemDeadline : deadline;
    }
    if constexpr (requires { request.wait_ms; }) {
      deadline += std::chrono::milliseconds(request.wait_ms);
    }
    if constexpr (requires { request.blob.bytes; }) {
      // The call for one chunk may have to store or load the whole blob.
      constexpr std::int64_t kStoredBytesPerMs = 10'000;
      deadline += std::chrono::milliseconds(request.blob.bytes / kStoredBytesPerMs);
    }
    Response response;
    last_deadline_ = std::max(deadline, deadline_min());
    channel_.call(last_deadline_, [&](Service& service) { (service.*method)(response, request); });
    if constexpr (requires { response.job_id == request.job_id; }) {
      check_echo(response.job_id, request.job_id);
    } else if constexpr (requires { response.digest == request.blob.digest; }) {
      check_echo(response.digest, request.blob.digest);
    }
    return response;
  }

  void upload(const Blob& blob, UploadMethod put = &Service::putBlob);

  /// Runs `call` in the retry loop. `unknown_outcome_hint` is appended to the final error if the
  /// call may have taken effect; it is empty for read-only calls.
  template <class Call>
  auto with_retries(const Call& call, std::string_view unknown_outcome_hint) {
    RetryState retry;
    deadline_min_ = {};
    for (;;) {
      try {
        auto response = call(retry);
        on_success(retry);
        return response;
      } catch (const NotDurableYet& response) {
        if (!wait_for_durability(response, retry)) {
          give_up(response, unknown_outcome_hint, retry);
        }
      } catch (const Error& error) {
        if (!prepare_retry(error, retry)) {
          give_up(error, unknown_outcome_hint, retry);
        }
      }
    }
  }

  /// Returns the extended RPC timeout for a slow coordinator, capped by the remaining retry time.
  [[nodiscard]] std::chrono::milliseconds deadline_min() const;
  /// Drops the connection and throws if a response has another job id or digest than the request.
  void check_echo(const std::string& got, const std::string& sent);
  /// Sleeps before repeating a request that the coordinator has accepted but not yet saved to disk.
  /// Returns false if interrupted.
  bool wait_for_durability(const NotDurableYet& response, RetryState& retry);
  /// Decides whether to retry after `error`. If so, sleeps for the backoff delay and returns true.
  bool prepare_retry(const Error& error, RetryState& retry);
  /// Rethrows `error`, appending `unknown_outcome_hint` if any attempt may have taken effect. Must
  /// be called from a catch block.
  [[noreturn]] void give_up(const Error& error,
                            std::string_view unknown_outcome_hint,
                            const RetryState& retry) const;
  [[nodiscard]] static FailureKind classify_failure(const Error& error);
  /// Returns whether `error` is a timeout although the coordinator passes a liveness probe.
  [[nodiscard]] bool is_slow(const Error& error);
  void report_failure(const Error& error, FailureKind failure, const RetryState& retry);
  /// Records that the coordinator responded, even with an error, and reports the end of an outage.
  void on_response(const RetryState& retry);
  void on_success(const RetryState& retry);

  CallChannel& channel_;
  RetryTimer& timer_;
  const ReconnectOptions options_;
  bool reached_ = false;  // Whether any call has had a response.
  bool was_retried_ = false;
  std::chrono::milliseconds last_deadline_{};
  std::chrono::milliseconds deadline_min_{};  // The minimum timeout of the next attempt.
  std::chrono::steady_clock::time_point retry_until_{};
  std::atomic<bool> interrupted_ = false;
  std::stop_source stop_workers_;  // Interrupts the clients of parallel_for().
};

/// Returns the source of a job's inputs: `blobs`, or else what `deferred` builds.
[[nodiscard]] CoordinatorClient::BlobSource blob_source_of(
    const JobSpecification& job,
    const std::vector<Blob>& blobs,
    const BlobLoader& deferred = loader_of({}));

}  // namespace gradmill::client
