#include "client/link/coordinator_client.h"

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
#include "rpc/closed_by_server.h"
#include "rpc/no_answer_in_time.h"

namespace gradmill::client {
namespace {

using std::chrono::milliseconds;

/// A coordinator whose calls fail as the test says, and succeed when it says nothing more.
class FlakyChannel final : public wire::CoordinatorServiceNull, public CallChannel {
 public:
  void call(milliseconds deadline, const Call& call) override {
    ++calls;
    last_deadline = deadline;
    call(*this);
    if (slow > 0) {
      --slow;
      throw NotDurableYet("accepted");
    }
    if (down) {
      throw ConnectionRefused("down");
    }
    if (refused > 0) {
      --refused;
      throw ConnectionRefused("refused");
    }
    if (late > 0) {
      --late;
      throw rpc::NoAnswerInTime("no answer within 5 s");
    }
    if (calls == hangs_up_at) {
      throw rpc::ClosedByServer("closed");
    }
    if (!failures.empty()) {
      const ErrorCode code = failures.front();
      failures.pop_front();
      throw Error(code, "failed");
    }
  }
  [[nodiscard]] bool is_alive(milliseconds /*deadline*/) override { return lives; }
  void drop() noexcept override { is_dropped = true; }
  void interrupt() override { interrupted = true; }
  [[nodiscard]] bool reached() const override { return has_answered; }

  void deleteJob(wire::DeleteJobResponse& response,
                 const wire::DeleteJobRequest& request) override {
    response.job_id = is_confused ? "another" : request.job_id;
    ids.insert(request.call_id);
  }
  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    response.digest = request.blob.digest;
    response.received = request.blob.bytes;
  }

  void submitJob(wire::SubmitJobResponse& response,
                 const wire::SubmitJobRequest& request) override {
    response.job_id = request.job_id;
    if (crowded > 0) {
      --crowded;
      response.missing = {"what others pushed out"};
    }
  }

  bool has_answered = false;
  int crowded = 0;  // so many submissions lack data, whatever was put
  std::deque<ErrorCode> failures;
  int refused = 0;      // so many calls find nobody there, before the failures
  int slow = 0;         // so many calls find that it is not durable yet what they ask for
  int late = 0;         // so many calls have no answer in time
  bool lives = false;   // says who it is meanwhile
  bool down = false;    // for ever
  int hangs_up_at = 0;  // the call of this number
  bool is_confused = false;
  bool is_dropped = false;
  bool interrupted = false;
  int calls = 0;
  milliseconds last_deadline{};
  std::set<std::string> ids;  // of changes
};

class CoordinatorClientTest : public testing::Test {
 protected:
  CoordinatorClient make(milliseconds timeout) {
    return {inner_, timer_, {timeout, [&](const std::string& line) { told_.push_back(line); }}};
  }
  void remove_job() {
    link_.call(&Service::deleteJob, [](auto& ask) { ask.job_id = "j"; });
  }
  /// A link that has reached the coordinator once.
  void reach() {
    link_.call(&Service::listNodes);
    inner_.calls = 0;
  }

  FlakyChannel inner_;
  FakeTimer timer_;
  std::vector<std::string> told_;
  CoordinatorClient link_{inner_, timer_, {milliseconds(60'000), [&](const std::string& line) {
                                             told_.push_back(line);
                                           }}};
};

TEST_F(CoordinatorClientTest, TheFirstCallFailsAtOnce) {
  inner_.failures = {ErrorCode::kUnreachable};
  EXPECT_THROW(link_.call(&Service::listJobs), Error);
  EXPECT_EQ(inner_.calls, 1);
  EXPECT_TRUE(timer_.pauses.empty());
  EXPECT_TRUE(told_.empty());
}

TEST_F(CoordinatorClientTest, TheFirstCallIsMadeAgainIfACoordinatorWasThere) {
  inner_.has_answered = true;
  inner_.failures = {ErrorCode::kUnreachable, ErrorCode::kUnavailable};
  EXPECT_NO_THROW(link_.call(&Service::submitJob));
}

TEST_F(CoordinatorClientTest, TheFirstCallIsMadeAgainIfTheCoordinatorHadNoRoomForIt) {
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnavailable};
  EXPECT_NO_THROW(link_.call(&Service::listJobs));
  EXPECT_EQ(inner_.calls, 3);
}

TEST_F(CoordinatorClientTest, AChangeThatIsAskedForAgainIsOneChange) {
  reach();
  inner_.failures = {ErrorCode::kUnreachable, ErrorCode::kUnavailable};
  remove_job();
  EXPECT_EQ(inner_.calls, 3);
  EXPECT_EQ(inner_.ids.size(), 1U);
  remove_job();
  EXPECT_EQ(inner_.ids.size(), 2U);
}

TEST_F(CoordinatorClientTest, ABlobIsSentAgainWithTheCallThatNamesIt) {
  reach();
  inner_.hangs_up_at = 2;
  link_.call_with_blob(make_blob("bytes"), &Service::importModel, [](auto& /*ask*/) {});
  EXPECT_EQ(inner_.calls, 4) << "put and asked, twice";
}

TEST_F(CoordinatorClientTest, AJobIsSubmittedUntilAllOfItsDataFindRoomTogether) {
  const Blob data = make_blob("bytes");
  const auto submit = [&] {
    link_.submit(
        {}, [&](const std::string&) -> const Blob& { return data; }, "in doubt");
  };
  inner_.crowded = 1;
  submit();
  EXPECT_EQ(inner_.calls, 3) << "asked, put and asked again";
  EXPECT_TRUE(told_.empty());
  inner_.crowded = 50;
  submit();
  const std::string why = "the coordinator has no room for all data of the job at once";
  EXPECT_EQ(told_, (std::vector<std::string>{why + "; trying for 60 s more", "it has worked now"}));
  inner_.crowded = 100'000;
  try {
    submit();
    ADD_FAILURE() << "there was never room";
  } catch (const Error& error) {
    EXPECT_EQ(error.what(), why);
  }
  EXPECT_LT(inner_.crowded, 100'000 - 60) << "a minute long";
}

TEST_F(CoordinatorClientTest, ACallHasTheTimeThatItGivesTheCoordinatorAndSomeMore) {
  link_.call(&Service::followJob, [](auto& ask) { ask.wait_ms = 700; });
  EXPECT_EQ(inner_.last_deadline, milliseconds(5700));
  link_.call(&Service::submitJob);
  EXPECT_EQ(inner_.last_deadline, milliseconds(30'000));
}

TEST_F(CoordinatorClientTest, AWaitTakesItsTimeUnlessThereIsNews) {
  const auto wait = [&](bool has_news) {
    link_.await(
        &Service::followJob, [](auto&) {}, [&](const auto&) { return has_news; });
  };
  wait(true);
  EXPECT_TRUE(timer_.pauses.empty());
  wait(false);
  EXPECT_EQ(timer_.pauses, (std::vector<std::int64_t>{1000}));
  EXPECT_EQ(inner_.last_deadline, milliseconds(6000));
}

TEST_F(CoordinatorClientTest, AnAnswerAboutSomethingElseIsNone) {
  inner_.is_confused = true;
  EXPECT_THROW(remove_job(), Error);
  EXPECT_TRUE(inner_.is_dropped);
}

TEST_F(CoordinatorClientTest, SaysOnceThatItTriesAndOnceThatItIsBack) {
  reach();
  inner_.refused = 6;
  link_.call(&Service::followJob);
  EXPECT_EQ(told_,
            (std::vector<std::string>{"the coordinator does not answer; trying for 60 s more",
                                      "the coordinator is back"}));
  EXPECT_EQ(timer_.pauses, (std::vector<std::int64_t>{100, 200, 400, 800, 1000, 1000}));
}

TEST_F(CoordinatorClientTest, WhoWasSilentAnswersAgainAndWasPerhapsNeverAway) {
  reach();
  inner_.failures = {ErrorCode::kUnreachable};
  link_.call(&Service::followJob);
  EXPECT_EQ(told_,
            (std::vector<std::string>{"the coordinator does not answer; trying for 60 s more",
                                      "the coordinator answers again"}));
}

TEST_F(CoordinatorClientTest, SaysThatACallTakesLongWhereTheCoordinatorLives) {
  reach();
  inner_.lives = true;
  inner_.late = 3;
  link_.call(&Service::followJob);
  EXPECT_EQ(told_,
            (std::vector<std::string>{
                "the coordinator is there, but takes long for this call; trying for 60 s more",
                "it has worked now"}));
}

TEST_F(CoordinatorClientTest, ASlowCoordinatorGetsMoreTimeForEachTryAndASilentOneDoesNot) {
  reach();
  const auto deadline_after = [&](int late) {
    inner_.late = late;
    remove_job();
    return inner_.last_deadline;
  };
  EXPECT_EQ(deadline_after(2), milliseconds(5000));
  inner_.lives = true;
  EXPECT_EQ(deadline_after(1), milliseconds(20'000));
  EXPECT_EQ(deadline_after(2), milliseconds(59'700)) << "what is left of the timeout";
  EXPECT_EQ(deadline_after(0), milliseconds(5000));
}

TEST_F(CoordinatorClientTest, ASlowCoordinatorKeepsItsTimeWhileDataOfASubmissionArrive) {
  reach();
  const Blob data = make_blob("bytes");
  inner_.lives = true;
  inner_.late = 1;
  inner_.crowded = 2;
  const auto slowly = [&](const std::string&) -> const Blob& {
    EXPECT_TRUE(timer_.pause(milliseconds(100'000)));
    return data;
  };
  link_.submit({}, slowly, "in doubt");
  EXPECT_GT(inner_.last_deadline, milliseconds(30'000));
}

TEST_F(CoordinatorClientTest, SaysThatTheCoordinatorDoesNotAnswerWhereNothingComesAtAll) {
  reach();
  inner_.late = 3;
  link_.call(&Service::followJob);
  EXPECT_EQ(told_,
            (std::vector<std::string>{"the coordinator does not answer; trying for 60 s more",
                                      "the coordinator answers again"}));
}

TEST_F(CoordinatorClientTest, SaysSoWhenOneThatWasSlowIsGone) {
  reach();
  timer_.during_pause = [&] {
    inner_.late = 0;
    inner_.down = true;
  };
  inner_.lives = true;
  inner_.late = 1;
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(told_,
            (std::vector<std::string>{
                "the coordinator is there, but takes long for this call; trying for 60 s more",
                "the coordinator does not answer any more"}));
}

TEST_F(CoordinatorClientTest, ACallThatTakesTooLongToTheEndSaysThatTheCoordinatorIsThere) {
  reach();
  inner_.lives = true;
  inner_.late = 1000;
  try {
    remove_job();
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kUnreachable);
    EXPECT_STREQ(error.what(),
                 "no answer within 5 s, though the coordinator is there; what was asked for may be "
                 "done all the same");
  }
}

TEST_F(CoordinatorClientTest, AChangeWithoutAnAnswerMayBeDone) {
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
  EXPECT_EQ(message([&] { remove_job(); }), "failed; what was asked for may be done all the same");
  EXPECT_EQ(message([&] { link_.call(&Service::getJob); }), "failed");
}

TEST_F(CoordinatorClientTest, AChangeStaysInDoubtWhateverLaterTriesAreTold) {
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
            "what was asked for may be done all the same");
      }};
  const std::string in_doubt =
      "failed; but after an earlier try what was asked for may be done all the same";
  for (const auto& change : changes) {
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), "failed") << "each try was turned away";
    inner_.late = 1;
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), in_doubt);
    inner_.late = 1;
    EXPECT_EQ(message(change, ErrorCode::kNotFound), in_doubt);
    inner_.slow = 1;
    EXPECT_EQ(message(change, ErrorCode::kUnavailable), in_doubt);
    inner_.late = 1;
    EXPECT_EQ(message(change, ErrorCode::kInvalidInput), "failed");
  }
  inner_.late = 1;
  EXPECT_EQ(message([&] { link_.call(&Service::getJob); }, ErrorCode::kUnavailable), "failed");
}

TEST_F(CoordinatorClientTest, KnowsWhetherATryBeforeTheLastMayHaveHadItsEffect) {
  reach();
  inner_.late = 1;
  link_.call(&Service::collectGarbage);
  EXPECT_TRUE(link_.was_repeated());
  inner_.failures = {ErrorCode::kUnavailable};
  link_.call(&Service::collectGarbage);
  EXPECT_FALSE(link_.was_repeated());
}

TEST_F(CoordinatorClientTest, WhoHadNoRoomWasNeverAway) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnavailable};
  link_.call(&Service::submitJob);
  EXPECT_EQ(told_, (std::vector<std::string>{"failed; trying for 60 s more", "it has worked now"}));
  told_.clear();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kInvalidInput};
  EXPECT_THROW(link_.call(&Service::submitJob), Error);
  EXPECT_EQ(told_, std::vector<std::string>{"failed; trying for 60 s more"});
}

TEST_F(CoordinatorClientTest, WhoIsFullAndHangsUpWasNeverAway) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable};
  inner_.hangs_up_at = inner_.calls + 2;
  link_.call(&Service::listJobs);
  EXPECT_EQ(told_, (std::vector<std::string>{"failed; trying for 60 s more", "it has worked now"}));
}

TEST_F(CoordinatorClientTest, OneHangUpIsNotWorthAWord) {
  reach();
  inner_.hangs_up_at = inner_.calls + 1;
  link_.call(&Service::listJobs);
  EXPECT_EQ(told_, std::vector<std::string>{});
}

TEST_F(CoordinatorClientTest, SaysSoWhenOneThatWasBusyFallsSilent) {
  reach();
  inner_.failures = {ErrorCode::kUnavailable, ErrorCode::kUnreachable};
  link_.call(&Service::listJobs);
  EXPECT_EQ(told_,
            (std::vector<std::string>{"failed; trying for 60 s more",
                                      "the coordinator does not answer any more",
                                      "the coordinator answers again"}));
}

TEST_F(CoordinatorClientTest, GivesUpWhenTheTimeIsOver) {
  reach();
  inner_.down = true;
  const auto start = timer_.now();
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(timer_.now() - start, milliseconds(60'000));
  EXPECT_EQ(told_.size(), 1U);
}

TEST_F(CoordinatorClientTest, ATimeoutOfZeroIsNever) {
  CoordinatorClient link = make(milliseconds(0));
  link.call(&Service::listNodes);
  inner_.down = true;
  EXPECT_THROW(link.call(&Service::listNodes), Error);
  EXPECT_EQ(inner_.calls, 2);
  EXPECT_TRUE(told_.empty());
}

TEST_F(CoordinatorClientTest, EndsAtOnceWhenTheUserInterrupts) {
  reach();
  inner_.down = true;
  timer_.during_pause = [&] { link_.interrupt(); };
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(inner_.calls, 1);
  EXPECT_TRUE(inner_.interrupted);
  EXPECT_THROW(link_.call(&Service::followJob), Error);
  EXPECT_EQ(timer_.pauses.size(), 1U);
}

TEST_F(CoordinatorClientTest, WhatTheCoordinatorAnswersIsNotAskedAgain) {
  reach();
  for (const ErrorCode code :
       {ErrorCode::kNotFound, ErrorCode::kInvalidInput, ErrorCode::kFailed}) {
    inner_.calls = 0;
    told_.clear();
    inner_.failures = {ErrorCode::kUnreachable, code};
    try {
      link_.call(&Service::followJob);
      ADD_FAILURE() << "no error";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), code);
    }
    EXPECT_EQ(inner_.calls, 2);
    EXPECT_EQ(told_.size(), 2U);  // An answer is an answer: it is back.
  }
}

TEST_F(CoordinatorClientTest, WaitsWithoutEndForWhatTheCoordinatorHasAccepted) {
  inner_.slow = 1000;  // Times 100 ms: longer than it would try to reach the coordinator.
  EXPECT_NO_THROW(link_.call(&Service::submitJob)) << "also in the first call";
  EXPECT_EQ(inner_.calls, 1001);
  EXPECT_EQ(told_, std::vector<std::string>{"accepted; waiting"});
  inner_.slow = 1000;
  timer_.during_pause = [&] { link_.interrupt(); };
  EXPECT_THAT([&] { link_.call(&Service::setScheduling); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("accepted; what was asked for may")))
      << "the user has had enough";
}

TEST(RetryTimer, APauseEndsWhenInterrupted) {
  const auto timer = make_retry_timer();
  EXPECT_TRUE(timer->pause(milliseconds(1)));
  timer->interrupt();
  EXPECT_FALSE(timer->pause(std::chrono::hours(1)));
}

}  // namespace
}  // namespace gradmill::client
