// How the client calls the coordinator: one template for every call of the IDL.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <wire/CoordinatorService.h>

#include "base/blob.h"
#include "base/error.h"
#include "base/random_id.h"
#include "client/link/call_channel.h"
#include "client/link/retry_timer.h"
#include "protocol/not_durable.h"

namespace gradmill::client {

/// The calls, as in `link.call(&Service::getJob, …)`.
using Service = wire::CoordinatorServiceIf;
template <class Response, class Request>
using Method = void (Service::*)(Response&, const Request&);

/// How long an answer may take, besides the time that the request itself gives the coordinator.
template <class Request>
inline constexpr std::chrono::milliseconds kDeadline{5000};
// Reading a large data set takes the coordinator a while, as does removing many files.
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::SubmitJobRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::ImportModelRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::CollectGarbageRequest>{30'000};
template <>
inline constexpr std::chrono::milliseconds kDeadline<wire::SetSchedulingRequest>{30'000};
// The coordinator asks all nodes, and some may not answer.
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

/// How long a call may wait for news.
inline constexpr std::chrono::milliseconds kNewsWait{1000};

/// Whether the call changes something, so that one without an answer may have done so.
template <class Request>
inline constexpr bool kChanges = requires(Request request) {
  request.call_id;
};

/// How long to try, and whom to tell.
struct ReconnectOptions {
  std::chrono::milliseconds timeout{60'000};     ///< From the first failure on; 0: never try again.
  std::function<void(const std::string&)> tell;  ///< One line for people, without its end.
};

/// Calls the coordinator, and makes a call again while that does not answer or is not ready, with
/// pauses of 100 ms growing to 1 s, once it has been reached: before that the address may well be
/// wrong, and the error comes at once. It says why it tries again, and what has become of that.
/// What the coordinator has accepted it waits for without end, by making the call again. All calls
/// throw Error: kUnreachable when the coordinator does not answer as it should, others as it says.
/// For one thread at a time, except interrupt().
class CoordinatorClient {
 public:
  /// `channel` and `timer` must outlive this.
  CoordinatorClient(CallChannel& channel, RetryTimer& timer, ReconnectOptions options);

  /// Makes the call with what `fill` puts into its request. One that changes something names the
  /// change, unless `fill` does: so a call that is made again is not a second change.
  template <class Response, class Request, class Fill>
  Response call(Method<Response, Request> method, const Fill& fill) {
    const auto request = request_by<Request>(fill);
    return retried([&](Outage&) { return once(method, request); }, kDoubt<Request>);
  }
  template <class Response, class Request>
  Response call(Method<Response, Request> method) {
    return call(method, [](const Request&) {});
  }

  /// As call(), for a request that names `blob`. That is put at each try, since the coordinator may
  /// have been started anew, or have needed its room.
  template <class Response, class Request, class Fill>
  Response call_with_blob(const Blob& blob, Method<Response, Request> method, const Fill& fill) {
    const auto request = request_by<Request>(fill);
    const auto attempt = [&](Outage&) {
      put(blob);
      return once(method, request);
    };
    return retried(attempt, kDoubt<Request>);
  }

  /// Makes a call that waits for news, for kNewsWait at most. A coordinator with many who wait
  /// answers the others at once: an answer without news takes that long all the same, so that
  /// whoever asks again and again keeps nobody busy.
  template <class Response, class Request, class Fill, class HasNews>
  Response await(Method<Response, Request> method, const Fill& fill, const HasNews& has_news) {
    const auto end = timer_.now() + kNewsWait;
    Response response = call(method, [&](Request& request) {
      fill(request);
      request.wait_ms = static_cast<std::int32_t>(kNewsWait.count());
    });
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - timer_.now());
    if (left.count() > 0 && !has_news(response)) {
      static_cast<void>(timer_.pause(left));
    }
    return response;
  }

  /// A list that comes in parts: the answer has all of them in its member `list`. What is added
  /// meanwhile moves the rest on, so that some comes twice: that has the same `name`.
  template <class Response, class Request, class Element, class Fill, class Name>
  Response call_for_all(Method<Response, Request> method,
                        std::vector<Element> Response::*list,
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
                   [&](const Element& one) { return names.insert(name(one)).second; });
    }
    return all;
  }

  /// Finds what the coordinator lacks of a job.
  using BlobSource = std::function<const Blob&(const std::string& digest)>;
  /// Submits a job and the blobs that it needs. They are put and asked for again together, since
  /// some may make room for others until the job is there, for as long as that brings more of them.
  /// `doubt` ends the message of an error after which the job may be there all the same.
  void submit(wire::SubmitJobRequest job, const BlobSource& blob_of, std::string_view doubt);
  /// The blob, checked against its name.
  [[nodiscard]] Blob get_blob(const BlobRef& blob);

  /// Whether the last call that succeeded had a try before that may have had its effect.
  [[nodiscard]] bool was_repeated() const { return was_repeated_; }

  /// Makes the call in progress and all later ones fail at once with kUnavailable. From any thread.
  void interrupt();

 private:
  /// Why a call failed for now, from what says least of the coordinator to what says most.
  enum class Trouble {
    kNone,
    kBusy,    ///< It answered that it cannot do this now.
    kSlow,    ///< It says who it is, and did not answer the call in time.
    kSilent,  ///< No answer came: it may be slow, cut off or gone.
    kGone     ///< Nobody listened at its address.
  };
  /// While one call fails.
  struct Outage {
    std::chrono::steady_clock::time_point until;
    std::chrono::milliseconds pause{};  // the next one
    Trouble worst = Trouble::kNone;     // so far; none: no failure yet
    std::string told;                   // why it is not durable what the call asks for
    int hang_ups = 0;                   // before any other failure
    bool is_open = false;               // some try may have made the change
  };

  template <class Request>
  static constexpr std::string_view kDoubt =
      kChanges<Request> ? "what was asked for may be done all the same" : "";

  template <class Request, class Fill>
  static Request request_by(const Fill& fill) {
    Request request;
    fill(request);
    name_change(request);
    return request;
  }

  template <class Request>
  static void name_change(Request& request) {
    if constexpr (requires { request.call_id; }) {
      if (request.call_id.empty()) {
        request.call_id = random_id(32);
      }
    }
  }

  template <class Response, class Request>
  Response once(Method<Response, Request> method, const Request& request) {
    std::chrono::milliseconds deadline = kDeadline<Request>;
    if constexpr (requires { request.wait_ms; }) {
      deadline += std::chrono::milliseconds(request.wait_ms);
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

  void put(const Blob& blob);

  /// `doubt` is for give_up(); empty if the call changes nothing.
  template <class Call>
  auto retried(const Call& call, std::string_view doubt) {
    Outage outage;
    deadline_min_ = {};
    for (;;) {
      try {
        auto answer = call(outage);
        succeeded(outage);
        return answer;
      } catch (const NotDurableYet& answer) {
        if (!wait_on(answer, outage)) {
          give_up(answer, doubt, outage);
        }
      } catch (const Error& error) {
        if (!again(error, outage)) {
          give_up(error, doubt, outage);
        }
      }
    }
  }

  /// What a slow coordinator has for a call at least; it ends with the time for trying.
  [[nodiscard]] std::chrono::milliseconds deadline_min() const;
  void check_echo(const std::string& got, const std::string& sent);
  /// Waits on for what the coordinator has accepted; false when interrupted.
  bool wait_on(const NotDurableYet& answer, Outage& outage);
  /// Whether a call that failed so is to be made again, now.
  bool again(const Error& error, Outage& outage);
  /// Throws the error on its way out of a handler on, with what it does not say: `doubt`, if this
  /// try or an earlier one may have made the change.
  [[noreturn]] void give_up(const Error& error, std::string_view doubt, const Outage& outage) const;
  [[nodiscard]] static Trouble trouble_of(const Error& error);
  /// Whether the coordinator lives, and merely takes too long for the call that failed so.
  [[nodiscard]] bool is_slow(const Error& error);
  void tell_of_failure(const Error& error, Trouble trouble, const Outage& outage);
  /// The coordinator has answered, with an error or as it should.
  void answered(const Outage& outage);
  void succeeded(const Outage& outage);

  CallChannel& channel_;
  RetryTimer& timer_;
  const ReconnectOptions options_;
  bool reached_ = false;  // some call was answered
  bool was_repeated_ = false;
  std::chrono::milliseconds last_deadline_{};
  std::chrono::milliseconds deadline_min_{};  // of the next try
  std::chrono::steady_clock::time_point patient_until_{};
  std::atomic<bool> interrupted_ = false;
};

}  // namespace gradmill::client
