#include "client/link/coordinator_client.h"

#include "rpc/blob_transfer.h"
#include "rpc/closed_by_server.h"
#include "rpc/no_answer_in_time.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

constexpr std::chrono::milliseconds kPauseMin{100};
constexpr std::chrono::milliseconds kPauseMax{1000};
constexpr int kUntoldHangUps = 4;
// For a coordinator to say who it is, which waits for nothing else that it does.
constexpr std::chrono::milliseconds kHelloDeadline{2000};
// So many times as long as the last try has the next one, where the coordinator lives but is slow.
constexpr int kDeadlineGrowth = 4;
constexpr std::uint64_t kBlobBytesMax = std::uint64_t{4} << 30U;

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
                               std::string_view doubt) {
  name_change(job);
  std::set<std::string> put_before;
  const auto attempt = [&](Outage& outage) {
    for (bool has_put = false;; has_put = true) {
      const std::vector<std::string> missing = once(&Service::submitJob, job).missing;
      if (missing.empty()) {
        return true;
      }
      if (has_put) {
        throw Error(ErrorCode::kUnavailable,
                    "the coordinator has no room for all data of the job at once");
      }
      for (const std::string& digest : missing) {
        put(blob_of(digest));
        if (put_before.insert(digest).second) {
          patient_until_ = outage.until = timer_.now() + options_.timeout;
        }
      }
    }
  };
  static_cast<void>(retried(attempt, doubt));
}

// As a whole: a new connection knows nothing of the pieces that went through the last one.
void CoordinatorClient::put(const Blob& blob) {
  rpc::send_pieces(blob, [&](std::uint64_t offset, std::string piece) {
    wire::PutBlobRequest request;
    request.blob = wire::to_wire(blob.ref);
    request.offset = static_cast<std::int64_t>(offset);
    request.data = std::move(piece);
    return once(&Service::putBlob, request).received;
  });
}

Blob CoordinatorClient::get_blob(const BlobRef& blob) {
  return retried(
      [&](Outage&) {
        return rpc::receive_pieces(
            blob, kBlobBytesMax, [&](std::uint64_t offset, std::int32_t bytes_max) {
              wire::GetBlobRequest request;
              request.blob = wire::to_wire(blob);
              request.offset = static_cast<std::int64_t>(offset);
              request.bytes_max = bytes_max;
              return once(&Service::getBlob, request).data;
            });
      },
      "");
}

std::chrono::milliseconds CoordinatorClient::deadline_min() const {
  return std::min(deadline_min_,
                  std::chrono::ceil<std::chrono::milliseconds>(patient_until_ - timer_.now()));
}

void CoordinatorClient::check_echo(const std::string& got, const std::string& sent) {
  if (got != sent) {
    channel_.drop();
    throw Error(ErrorCode::kUnreachable,
                "the coordinator answered for something else than was asked");
  }
}

bool CoordinatorClient::wait_on(const NotDurableYet& answer, Outage& outage) {
  answered(outage);
  if (outage.told != answer.what()) {
    options_.tell(std::string(answer.what()) + "; waiting");
  }
  outage = {.until = {}, .pause = {}, .told = answer.what(), .is_open = true};
  return !interrupted_ && timer_.pause(kPauseMin);
}

bool CoordinatorClient::again(const Error& error, Outage& outage) {
  // A first call may fail after it was sent: whether it was done is known once it is made again.
  Trouble trouble = trouble_of(error);
  outage.is_open = outage.is_open || error.code() == ErrorCode::kUnreachable;
  reached_ = reached_ || channel_.reached() || trouble == Trouble::kBusy;
  if (!reached_ || interrupted_ || options_.timeout.count() == 0) {
    return false;
  }
  if (trouble == Trouble::kNone) {
    answered(outage);
    return false;
  }
  if (is_slow(error)) {
    trouble = Trouble::kSlow;
  }
  // One that is full ends connections that pause between two calls, and so does one that dies. The
  // next connections tell which it is.
  if (dynamic_cast<const rpc::ClosedByServer*>(&error) != nullptr) {
    if (outage.worst == Trouble::kNone && ++outage.hang_ups <= kUntoldHangUps) {
      return timer_.pause(kPauseMin);
    }
    trouble = outage.worst == Trouble::kBusy ? Trouble::kBusy : trouble;
  }
  if (interrupted_) {
    return false;
  }
  if (outage.worst == Trouble::kNone) {
    outage.until = timer_.now() + options_.timeout;
    outage.pause = kPauseMin;
  }
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(outage.until - timer_.now());
  tell_of_failure(error, trouble, outage);
  outage.worst = std::max(outage.worst, trouble);
  if (left.count() <= 0) {
    return false;
  }
  // A slow coordinator still works on the try that was given up. Clients who all tried again at the
  // same pace would keep it busy with answers that nobody waits for.
  deadline_min_ =
      trouble == Trouble::kSlow ? kDeadlineGrowth * last_deadline_ : std::chrono::milliseconds(0);
  patient_until_ = outage.until;
  const auto pause = std::min(outage.pause, left);
  outage.pause = std::min(2 * outage.pause, kPauseMax);
  return timer_.pause(pause);
}

CoordinatorClient::Trouble CoordinatorClient::trouble_of(const Error& error) {
  if (error.code() == ErrorCode::kUnavailable) {
    return Trouble::kBusy;
  }
  if (error.code() != ErrorCode::kUnreachable) {
    return Trouble::kNone;
  }
  return dynamic_cast<const ConnectionRefused*>(&error) == nullptr ? Trouble::kSilent
                                                                   : Trouble::kGone;
}

bool CoordinatorClient::is_slow(const Error& error) {
  return dynamic_cast<const rpc::NoAnswerInTime*>(&error) != nullptr &&
         channel_.is_alive(kHelloDeadline);
}

void CoordinatorClient::tell_of_failure(const Error& error, Trouble trouble, const Outage& outage) {
  const bool was_there = outage.worst == Trouble::kBusy || outage.worst == Trouble::kSlow;
  std::string what = "the coordinator does not answer";
  if (trouble == Trouble::kBusy) {
    what = error.what();
  } else if (trouble == Trouble::kSlow) {
    what = "the coordinator is there, but takes long for this call";
  }
  if (outage.worst == Trouble::kNone) {
    options_.tell(what + "; trying for " + seconds_text(options_.timeout) + " more");
  } else if (was_there && trouble > Trouble::kSlow) {
    options_.tell(what + " any more");
  } else if (outage.worst == Trouble::kBusy && trouble == Trouble::kSlow) {
    options_.tell(what);
  }
}

void CoordinatorClient::give_up(const Error& error,
                                std::string_view doubt,
                                const Outage& outage) const {
  // What is invalid now was so at each try, since a change that is made counts as the same one.
  const bool is_open = interrupted_ || (outage.is_open && error.code() != ErrorCode::kInvalidInput);
  std::string more;
  if (error.code() == ErrorCode::kUnreachable && outage.worst == Trouble::kSlow) {
    more = ", though the coordinator is there";
  }
  if (!doubt.empty() && is_open && reached_) {
    const bool is_by_last_try = interrupted_ || error.code() == ErrorCode::kUnreachable;
    more += is_by_last_try ? "; " : "; but after an earlier try ";
    more += doubt;
  }
  if (more.empty()) {
    throw;
  }
  throw Error(error.code(), error.what() + more);
}

void CoordinatorClient::answered(const Outage& outage) {
  reached_ = true;
  if (outage.worst == Trouble::kGone) {
    options_.tell("the coordinator is back");
  } else if (outage.worst == Trouble::kSilent) {
    options_.tell("the coordinator answers again");
  }
}

void CoordinatorClient::succeeded(const Outage& outage) {
  was_repeated_ = outage.is_open;
  answered(outage);
  if (outage.worst == Trouble::kBusy || outage.worst == Trouble::kSlow) {
    options_.tell("it has worked now");
  }
}

void CoordinatorClient::interrupt() {
  interrupted_ = true;
  timer_.interrupt();
  channel_.interrupt();
}

}  // namespace gradmill::client
