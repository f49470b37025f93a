#include "client/sdk/link/coordinator_client.h"

#include <chrono>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "client/fake_timer.h"
#include "net/rpc/closed_by_server.h"
#include "net/rpc/deadline_exceeded.h"

namespace gradmill::client {
namespace {

using std::chrono::milliseconds;

/// A channel whose calls fail as scripted by its members, and succeed once the script is used up.
class FlakyChannel final : public wire::CoordinatorServiceNull, public CallChannel {
 public:
  void call(milliseconds deadline, const Call& call) override {
    ++calls;
    last_deadline = deadline;
    call(*this);
    if (not_durable > 0) {
      --not_durable;
      throw NotDurableYet("accepted");
    }
    if (down) {
      throw ConnectionRefused("down");
    }
    if (refused > 0) {
      --refused;
      throw ConnectionRefused("refused");
    }
    if (timeouts > 0) {
      --timeouts;
      throw rpc::DeadlineExceeded("no response within 5 s");
    }
    if (calls == disconnect_at) {
      throw rpc::ClosedByServer("closed");
    }
    if (!failures.empty()) {
      const ErrorCode code = failures.front();
      failures.pop_front();
      throw Error(code, "failed");
    }
  }
  [[nodiscard]] bool is_alive(milliseconds /*deadline*/) override { return alive; }
  void drop() noexcept override { is_dropped = true; }
  void interrupt() override { interrupted = true; }
  [[nodiscard]] bool reached() const override { return has_responded; }

  void deleteJob(wire::DeleteJobResponse& response,
                 const wire::DeleteJobRequest& request) override {
    response.job_id = returns_wrong_job ? "another" : request.job_id;
    ids.insert(request.call_id);
  }
  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    response.digest = request.blob.digest;
    response.received = request.blob.bytes;
  }

  void submitJob(wire::SubmitJobResponse& response,
                 const wire::SubmitJobRequest& request) override {
    response.job_id = request.job_id;
    if (evictions > 0) {
      --evictions;
      response.missing = {"evicted blob"};
    }
  }

  bool has_responded = false;
  int evictions = 0;  // Submissions that report missing blobs regardless of uploads.
  std::deque<ErrorCode> failures;
  int refused = 0;        // Calls refused before `failures` applies.
  int not_durable = 0;    // Calls that throw NotDurableYet.
  int timeouts = 0;       // Calls that time out.
  bool alive = false;     // The result of the liveness probe.
  bool down = false;      // Refuses every connection.
  int disconnect_at = 0;  // The 1-based call at which the server disconnects.
  bool returns_wrong_job = false;
  bool is_dropped = false;
  bool interrupted = false;
  int calls = 0;
  milliseconds last_deadline{};
  std::set<std::string> ids;  // The idempotency keys received.
};

class CoordinatorClientTest : public testing::Test {
 protected:
  CoordinatorClient make(milliseconds timeout) {
    return {inner_, timer_, {timeout, [&](const std::string& line) { messages_.push_back(line); }}};
  }
  void remove_job() {
    link_.call(&Service::deleteJob, [](auto& request) { request.job_id = "j"; });
  }
  /// Makes one successful call, which enables retries.
  void reach() {
    link_.call(&Service::listNodes);
    inner_.calls = 0;
  }

  FlakyChannel inner_;
  FakeTimer timer_;
  std::vector<std::string> messages_;
  CoordinatorClient link_{inner_, timer_, {milliseconds(60'000), [&](const std::string& line) {
                                             messages_.push_back(line);
                                           }}};
};

TEST_F(CoordinatorClientTest, DoesNotRetryBeforeFirstContact) {
  inner_.failures = {ErrorCode::kUnreachable};
  EXPECT_THROW(link_.call(&Service::listJobs), Error);
  EXPECT_EQ(inner_.calls, 1);
  EXPECT_TRUE(timer_.pauses.empty());
  EXPECT_TRUE(messages_.empty());
}

TEST_F(CoordinatorClientTest, RetriesFirstCallAfterSuccessfulHandshake) {
  inner_.has_responded = true;
  inner_.failures = {ErrorCode::kUnreachable, ErrorCode::kUnavailable};
  EXPECT_NO_THROW(link_.call(&Service::submitJob));
}

TEST_F(CoordinatorClientTest, RetriesFirstCallWhenCoordinatorIsBusy) {
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnavailable};
  EXPECT_NO_THROW(link_.call(&Service::listJobs));
  EXPECT_EQ(inner_.calls, 3);
}

TEST_F(CoordinatorClientTest, RetriesReuseTheIdempotencyKey) {
  reach();
  inner_.failures = {ErrorCode::kUnreachable, ErrorCode::kUnavailable};
  remove_job();
  EXPECT_EQ(inner_.calls, 3);
  EXPECT_EQ(inner_.ids.size(), 1U);
  remove_job();
  EXPECT_EQ(inner_.ids.size(), 2U);
}

TEST_F(CoordinatorClientTest, RetryUploadsTheBlobAgain) {
  reach();
  inner_.disconnect_at = 2;
  link_.call_with_blob(make_blob("bytes"), &Service::importModel, [](auto& /*ask*/) {});
  EXPECT_EQ(inner_.calls, 4) << "upload and call, twice";
}

TEST_F(CoordinatorClientTest, RetriesSubmissionWhileBlobsAreEvicted) {
  const Blob data = make_blob("bytes");
  const auto submit = [&] {
    link_.submit({}, [&](const std::string&) -> const Blob& { return data; }, "in doubt");
  };
  inner_.evictions = 1;
  submit();
  EXPECT_EQ(inner_.calls, 3) << "submit, upload, submit";
  EXPECT_TRUE(messages_.empty());
  inner_.evictions = 50;
  submit();
  const std::string why = "the coordinator still lacks some of the job's data after the upload";
  EXPECT_EQ(messages_,
            (std::vector<std::string>{why + "; retrying for up to 60 s", "the retry succeeded"}));
  inner_.evictions = 100'000;
  try {
    submit();
    ADD_FAILURE() << "the submission should have timed out";
  } catch (const Error& error) {
    EXPECT_EQ(error.what(), why);
  }
  EXPECT_LT(inner_.evictions, 100'000 - 60) << "retried for a minute";
}

TEST_F(CoordinatorClientTest, TimeoutDependsOnMethodAndLongPollWait) {
  link_.call(&Service::followJob, [](auto& request) { request.wait_ms = 700; });
  EXPECT_EQ(inner_.last_deadline, milliseconds(5700));
  link_.call(&Service::submitJob);
  EXPECT_EQ(inner_.last_deadline, milliseconds(30'000));
}

TEST_F(CoordinatorClientTest, LongPollSleepsOnlyWithoutAnUpdate) {
  const auto wait = [&](bool has_update) {
    link_.long_poll(&Service::followJob, [](auto&) {}, [&](const auto&) { return has_update; });
  };
  wait(true);
  EXPECT_TRUE(timer_.pauses.empty());
  wait(false);
  EXPECT_EQ(timer_.pauses, (std::vector<std::int64_t>{1000}));
  EXPECT_EQ(inner_.last_deadline, milliseconds(6000));
}

TEST_F(CoordinatorClientTest, RejectsResponseForAnotherJob) {
  inner_.returns_wrong_job = true;
  EXPECT_THROW(remove_job(), Error);
  EXPECT_TRUE(inner_.is_dropped);
}

TEST_F(CoordinatorClientTest, BacksOffAndReportsOutageAndRecoveryOnce) {
  reach();
  inner_.refused = 6;
  link_.call(&Service::followJob);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"the coordinator is not responding; retrying for up to 60 s",
                                      "the coordinator is back"}));
  EXPECT_EQ(timer_.pauses, (std::vector<std::int64_t>{100, 200, 400, 800, 1000, 1000}));
}

TEST_F(CoordinatorClientTest, ReportsRecoveryAfterLostResponse) {
  reach();
  inner_.failures = {ErrorCode::kUnreachable};
  link_.call(&Service::followJob);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"the coordinator is not responding; retrying for up to 60 s",
                                      "the coordinator is responding again"}));
}

TEST_F(CoordinatorClientTest, ReportsSlowCoordinatorWhenProbeSucceeds) {
  reach();
  inner_.alive = true;
  inner_.timeouts = 3;
  link_.call(&Service::followJob);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{
                "the coordinator is reachable but slow to respond; retrying for up to 60 s",
                "the retry succeeded"}));
}

TEST_F(CoordinatorClientTest, ExtendsTimeoutOnlyForLiveCoordinator) {
  reach();
  const auto deadline_after = [&](int timeouts) {
    inner_.timeouts = timeouts;
    remove_job();
    return inner_.last_deadline;
  };
  EXPECT_EQ(deadline_after(2), milliseconds(5000));
  inner_.alive = true;
  EXPECT_EQ(deadline_after(1), milliseconds(20'000));
  EXPECT_EQ(deadline_after(2), milliseconds(59'700)) << "what is left of the timeout";
  EXPECT_EQ(deadline_after(0), milliseconds(5000));
}

TEST_F(CoordinatorClientTest, KeepsExtendedTimeoutWhileUploadProgresses) {
  reach();
  const Blob data = make_blob("bytes");
  inner_.alive = true;
  inner_.timeouts = 1;
  inner_.evictions = 2;
  const auto slowly = [&](const std::string&) -> const Blob& {
    EXPECT_TRUE(timer_.pause(milliseconds(100'000)));
    return data;
  };
  link_.submit({}, slowly, "in doubt");
  EXPECT_GT(inner_.last_deadline, milliseconds(30'000));
}

TEST_F(CoordinatorClientTest, ReportsUnresponsiveCoordinatorWhenProbeFails) {
  reach();
  inner_.timeouts = 3;
  link_.call(&Service::followJob);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"the coordinator is not responding; retrying for up to 60 s",
                                      "the coordinator is responding again"}));
}

TEST_F(CoordinatorClientTest, ReportsWhenSlowCoordinatorGoesDown) {
  reach();
  timer_.during_pause = [&] {
    inner_.timeouts = 0;
    inner_.down = true;
  };
  inner_.alive = true;
  inner_.timeouts = 1;
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{
                "the coordinator is reachable but slow to respond; retrying for up to 60 s",
                "the coordinator has stopped responding"}));
}

TEST_F(CoordinatorClientTest, FinalTimeoutErrorMentionsCoordinatorIsReachable) {
  reach();
  inner_.alive = true;
  inner_.timeouts = 1000;
  try {
    remove_job();
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
    EXPECT_STREQ(error.what(),
                 "no response within 5 s, although the coordinator is reachable; the request may "
                 "have been applied");
  }
}

TEST_F(CoordinatorClientTest, WarnsThatUnacknowledgedMutationMayHaveBeenApplied) {
  reach();
  inner_.failures = std::deque<ErrorCode>(1000, ErrorCode::kUnreachable);
  const auto message = [](const auto& call) -> std::string {
    try {
      call();
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
      return error.what();
    }
    return "no error";
  };
  EXPECT_EQ(message([&] { remove_job(); }), "failed; the request may have been applied");
  EXPECT_EQ(message([&] { link_.call(&Service::getJob); }), "failed");
}

TEST_F(CoordinatorClientTest, OutcomeStaysUnknownAfterLaterErrors) {
  reach();
  const auto message = [&](const auto& call, ErrorCode later) -> std::string {
    inner_.failures = std::deque<ErrorCode>(1000, later);
    try {
      call();
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), later);
      return error.what();
    }
    return "no error";
  };
  const Blob data = make_blob("bytes");
  const std::vector<std::function<void()>> changes = {
      [&] { remove_job(); },
      [&] { link_.call(&Service::addUser); },
      [&] { link_.call(&Service::changeUser); },
      [&] { link_.call(&Service::deleteUser); },
      [&] {
        link_.submit(
            {},
            [&](const std::string&) -> const Blob& { return data; },
            "the request may have been applied");
      }};
  const std::string in_doubt =
      "failed; but on an earlier attempt the request may have been applied";
  for (const auto& change : changes) {
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), "failed") << "every attempt was rejected";
    inner_.timeouts = 1;
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), in_doubt);
    inner_.timeouts = 1;
    EXPECT_EQ(message(change, ErrorCode::kNotFound), in_doubt);
    inner_.not_durable = 1;
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), in_doubt);
    inner_.timeouts = 1;
    EXPECT_EQ(message(change, ErrorCode::kInvalidInput), "failed");
  }
  inner_.timeouts = 1;
  EXPECT_EQ(message([&] { link_.call(&Service::getJob); }, ErrorCode::kUnavailable), "failed");
}

TEST_F(CoordinatorClientTest, TracksWhetherEarlierAttemptMayHaveBeenApplied) {
  reach();
  inner_.timeouts = 1;
  link_.call(&Service::collectGarbage);
  EXPECT_TRUE(link_.was_retried());
  inner_.failures = {ErrorCode::kUnavailable};
  link_.call(&Service::collectGarbage);
  EXPECT_FALSE(link_.was_retried());
}

TEST_F(CoordinatorClientTest, BusyCoordinatorIsNotReportedAsDown) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnavailable};
  link_.call(&Service::submitJob);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"failed; retrying for up to 60 s", "the retry succeeded"}));
  messages_.clear();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kInvalidInput};
  EXPECT_THROW(link_.call(&Service::submitJob), Error);
  EXPECT_EQ(messages_, std::vector<std::string>{"failed; retrying for up to 60 s"});
}

TEST_F(CoordinatorClientTest, DisconnectByBusyCoordinatorIsNotReportedAsOutage) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable};
  inner_.disconnect_at = inner_.calls + 2;
  link_.call(&Service::listJobs);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"failed; retrying for up to 60 s", "the retry succeeded"}));
}

TEST_F(CoordinatorClientTest, RetriesSingleDisconnectSilently) {
  reach();
  inner_.disconnect_at = inner_.calls + 1;
  link_.call(&Service::listJobs);
  EXPECT_EQ(messages_, std::vector<std::string>{});
}

TEST_F(CoordinatorClientTest, ReportsWhenBusyCoordinatorStopsResponding) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnreachable};
  link_.call(&Service::listJobs);
  EXPECT_EQ(messages_,
            (std::vector<std::string>{"failed; retrying for up to 60 s",
                                      "the coordinator has stopped responding",
                                      "the coordinator is responding again"}));
}

TEST_F(CoordinatorClientTest, GivesUpAfterRetryTimeout) {
  reach();
  inner_.down = true;
  const auto start = timer_.now();
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(timer_.now() - start, milliseconds(60'000));
  EXPECT_EQ(messages_.size(), 1U);
}

TEST_F(CoordinatorClientTest, ZeroTimeoutDisablesRetries) {
  CoordinatorClient link = make(milliseconds(0));
  link.call(&Service::listNodes);
  inner_.down = true;
  EXPECT_THROW(link.call(&Service::listNodes), Error);
  EXPECT_EQ(inner_.calls, 2);
  EXPECT_TRUE(messages_.empty());
}

TEST_F(CoordinatorClientTest, InterruptStopsRetriesImmediately) {
  reach();
  inner_.down = true;
  timer_.during_pause = [&] { link_.interrupt(); };
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(inner_.calls, 1);
  EXPECT_TRUE(inner_.interrupted);
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(timer_.pauses.size(), 1U);
}

TEST_F(CoordinatorClientTest, DoesNotRetryApplicationErrors) {
  reach();
  for (const ErrorCode code :
       {ErrorCode::kNotFound, ErrorCode::kInvalidInput, ErrorCode::kFailed}) {
    inner_.calls = 0;
    messages_.clear();
    inner_.failures = {ErrorCode::kUnreachable, code};
    try {
      link_.call(&Service::followJob);
      ADD_FAILURE() << "no error";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), code);
    }
    EXPECT_EQ(inner_.calls, 2);
    EXPECT_EQ(messages_.size(), 2U);  // An error response also ends the outage.
  }
}

TEST_F(CoordinatorClientTest, WaitsIndefinitelyForAcceptedChangeToBecomeDurable) {
  inner_.not_durable = 1000;  // At 100 ms each, this exceeds the retry timeout.
  EXPECT_NO_THROW(link_.call(&Service::submitJob)) << "also in the first call";
  EXPECT_EQ(inner_.calls, 1001);
  EXPECT_EQ(messages_, std::vector<std::string>{"accepted; waiting"});
  inner_.not_durable = 1000;
  timer_.during_pause = [&] { link_.interrupt(); };
  EXPECT_THAT([&] { link_.call(&Service::setScheduling); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("accepted; the request may")))
      << "interrupted by the user";
}

TEST(RetryTimer, InterruptEndsPause) {
  const auto timer = make_retry_timer();
  EXPECT_TRUE(timer->pause(milliseconds(1)));
  timer->interrupt();
  EXPECT_FALSE(timer->pause(std::chrono::hours(1)));
}

}  // namespace
}  // namespace gradmill::client
