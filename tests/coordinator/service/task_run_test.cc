#include "coordinator/service/task_run.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <latch>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include <gtest/gtest.h>

#include "base/error.h"
#include "coordinator/service/null_link.h"
#include "job/result_seal.h"

namespace gradmill::coordinator {
namespace {

/// Returns `response` to every task call, after running the test's callback.
class ScriptedTaskLink final : public NullLink {
 public:
  TaskResponse run_task(const TaskRequest& request, std::chrono::milliseconds wait) override {
    last_wait = wait;
    inlined += request.input.weights.bytes != nullptr ? 1 : 0;
    on_run();
    return sealed_response();
  }
  TaskResponse poll_task(const TaskId& /*task*/,
                         bool yield,
                         std::chrono::milliseconds /*wait*/) override {
    on_poll(yield);
    return sealed_response();
  }
  void cancel_task(const TaskId& /*task*/) override { ++cancelled; }
  void put_blob(const Blob& /*blob*/) override { on_put(); }
  Blob get_blob(const BlobRef& /*blob*/) override {
    ++fetched;
    return on_get();
  }
  TransferResponse transfer(const TransferRequest& request,
                            std::chrono::milliseconds /*wait*/) override {
    transfers.push_back(request);
    return {true, transfer_failure};
  }
  [[nodiscard]] TaskResponse sealed_response() const {
    TaskResponse sealed = response;
    sealed.seal = job::seal_of(response);
    damage(sealed);
    return sealed;
  }

  std::function<void(TaskResponse&)> damage = [](TaskResponse&) {};
  std::vector<TransferRequest> transfers;
  std::string transfer_failure;
  TaskResponse response;
  std::function<void()> on_run = [] {};
  std::function<void(bool)> on_poll;
  std::function<void()> on_put = [] {};
  std::function<Blob()> on_get;
  int inlined = 0;
  int fetched = 0;
  int cancelled = 0;
  std::chrono::milliseconds last_wait{};
};

class TaskRunTest : public testing::Test {
 protected:
  TaskRunTest() {
    task_->output_bytes_max = output_.ref.bytes;
    attempt_.task = task_;
    attempt_.request.id = {"job", 2, 0, 5};
    input_.weights = make_blob("weights");
    input_.shard = make_blob("shard").ref;
    link_.response = {.task = attempt_.request.id,
                      .state = TaskState::kDone,
                      .weights = input_.weights.ref.digest,
                      .result = {.output = {output_.ref, nullptr}}};
    link_.on_get = [this] { return output_; };
  }

  AttemptOutcome run() { return run_attempt(link_, attempt_, uploads_, hooks_); }
  void expect_invalid(const std::string& message) {
    const AttemptOutcome outcome = run();
    EXPECT_EQ(outcome.status, AttemptStatus::kInvalidResult);
    EXPECT_EQ(outcome.message, message);
  }
  void report_missing(const Digest& blob) {
    link_.response.state = TaskState::kMissing;
    link_.response.missing = {blob};
  }
  static Error reset() { return {ErrorCode::kUnreachable, "connection reset"}; }

  Blob output_ = make_blob(std::string(16, '\0'));
  std::shared_ptr<job::Task> task_ = std::make_shared<job::Task>();
  StartAttempt attempt_;
  TaskInput& input_ = attempt_.request.input;
  ScriptedTaskLink link_;
  UploadTracker uploads_;
  AttemptIntent intent_ = AttemptIntent::kRun;
  AttemptHooks hooks_ = {.intent = [this] { return intent_; },
                         .on_running = [](const ml::FitProgress&) {},
                         .load = [](const BlobRef&) { return make_blob("shard"); }};
};

TEST_F(TaskRunTest, DownloadsAndVerifiesTheOutput) {
  EXPECT_EQ(run().result.output.bytes, output_.bytes);
  task_->verify = [](const TaskResult&) { return "a defect"; };
  expect_invalid("a defect");
  link_.on_get = []() -> Blob { throw invalid_input("wrong digest"); };
  expect_invalid("sent a result that does not match its checksum");
}

TEST_F(TaskRunTest, ChecksAnInlineOutputAndIgnoresItsDigest) {
  link_.response.result.output = output_;
  EXPECT_EQ(run().result.output.ref, (BlobRef{{}, 16}));
  link_.damage = [](TaskResponse& sent) { sent.result.output = make_blob(std::string(16, '\1')); };
  expect_invalid("sent a result that does not match its checksum");
}

TEST_F(TaskRunTest, TheSealCoversEveryFieldThatAJobUses) {
  link_.response.result.progress = {0.5, {{1, 0.1, 0.2}}, {{{1, 1, 0.3}}, {2.0}}};
  ASSERT_EQ(run().status, AttemptStatus::kDone);
  for (const auto& damage : std::vector<std::function<void(TaskResponse&)>>{
           [](TaskResponse& sent) { sent.state = TaskState::kYielded; },
           [](TaskResponse& sent) { sent.result.output.ref.digest = sha256("another"); },
           [](TaskResponse& sent) { --sent.result.output.ref.bytes; },
           [](TaskResponse& sent) { sent.result.payloads.emplace_back(); },
           [](TaskResponse& sent) { sent.result.loss = 1; },
           [](TaskResponse& sent) { sent.result.epochs = 1; },
           [](TaskResponse& sent) { sent.result.progress.fraction = 1; },
           [](TaskResponse& sent) { sent.result.progress.curve[0].validation_error = 0; },
           [](TaskResponse& sent) { sent.result.progress.log.losses[0].loss = 0; },
           [](TaskResponse& sent) { sent.result.progress.log.epoch_seconds[0] = 0; }}) {
    link_.damage = damage;
    expect_invalid("sent a result that does not match its checksum");
  }
  EXPECT_EQ(link_.fetched, 1);
}

TEST_F(TaskRunTest, RejectsAMismatchedResultWithoutDownloadingIt) {
  link_.response.result.output.ref.bytes = 17;
  expect_invalid("sent a result of 17 bytes; the task's limit is 16");
  link_.response.weights = {};
  expect_invalid("started from the wrong weights");
  link_.response.task.step = 1;
  expect_invalid("responded for the wrong task attempt");
  EXPECT_EQ(link_.fetched, 0);
}

TEST_F(TaskRunTest, InlinesWeightsOnceAndWaitsOnlyInSmallCalls) {
  input_.weights = make_blob(std::string(kInlineBytesMax, '\1'));
  run();
  EXPECT_EQ(link_.last_wait.count(), 0);
  run();
  EXPECT_GT(link_.last_wait.count(), 0);
  EXPECT_EQ(link_.inlined, 1);
  attempt_.confirm_start = true;
  run();
  EXPECT_EQ(link_.last_wait.count(), 0);
}

TEST_F(TaskRunTest, ReportsProgressAndForwardsAYieldAndACancellation) {
  link_.response.state = TaskState::kRunning;
  link_.response.result.progress.fraction = 0.25;
  hooks_.on_running = [&](const ml::FitProgress& progress) {
    EXPECT_EQ(progress.fraction, 0.25);
    intent_ = intent_ == AttemptIntent::kRun ? AttemptIntent::kYield : AttemptIntent::kCancel;
  };
  bool asked_to_yield = false;
  link_.on_poll = [&](bool yield) { asked_to_yield = yield; };
  EXPECT_EQ(run().status, AttemptStatus::kCancelled);
  EXPECT_TRUE(asked_to_yield);
  EXPECT_EQ(link_.cancelled, 1);
}

TEST_F(TaskRunTest, RetriesBrokenPollsALimitedNumberOfTimes) {
  link_.response.state = TaskState::kRunning;
  int failures = 100;
  link_.on_poll = [&](bool) {
    if (failures-- > 0) {
      throw reset();
    }
    link_.response.state = TaskState::kDone;
  };
  EXPECT_EQ(run().status, AttemptStatus::kConnectionLost);
  failures = 3;
  EXPECT_EQ(run().status, AttemptStatus::kDone);
}

TEST_F(TaskRunTest, DistinguishesTheNodesErrorsFromTheCoordinators) {
  link_.on_get = []() -> Blob { throw reset(); };
  EXPECT_EQ(run().status, AttemptStatus::kConnectionLost);
  link_.on_get = []() -> Blob { throw OutOfResources("too many large messages"); };
  EXPECT_EQ(run().status, AttemptStatus::kUnavailable);
  report_missing(input_.shard.digest);
  EXPECT_EQ(run().message, "still reports blobs as missing after receiving them");
  link_.on_put = [] { throw PeerOutOfMemory("out of memory"); };
  EXPECT_EQ(run().status, AttemptStatus::kNodeError);
  hooks_.load = [](const BlobRef&) -> Blob { throw Error(ErrorCode::kUnavailable, "outage"); };
  EXPECT_EQ(run().status, AttemptStatus::kUnavailable);
  hooks_.load = [](const BlobRef&) -> Blob { throw Error(ErrorCode::kFailed, "corrupt"); };
  EXPECT_EQ(run().status, AttemptStatus::kInputLost);
}

TEST_F(TaskRunTest, UploadsNeitherForeignBlobsNorInputsOfACancelledAttempt) {
  link_.on_put = [] { ADD_FAILURE() << "uploaded"; };
  report_missing(sha256("another job's shard"));
  EXPECT_EQ(run().message, "requested a blob that does not belong to its task");
  report_missing(input_.shard.digest);
  intent_ = AttemptIntent::kCancel;
  EXPECT_EQ(run().status, AttemptStatus::kCancelled);
}

TEST_F(TaskRunTest, SlotsShareAnUploadAndRepeatItOnlyIfItFails) {
  constexpr int kSlots = 6;
  report_missing(input_.shard.digest);
  std::latch all_started(kSlots);
  std::atomic<int> puts = 0;
  std::atomic<int> done = 0;
  const auto run_slot = [&] {
    ScriptedTaskLink link = link_;
    link.on_put = [&] {
      if (++puts == 1) {
        throw reset();
      }
    };
    link.on_run = [&, is_first = true]() mutable {
      if (std::exchange(is_first, false)) {
        all_started.arrive_and_wait();
      } else {
        link.response.state = TaskState::kDone;
      }
    };
    done += run_attempt(link, attempt_, uploads_, hooks_).status == AttemptStatus::kDone ? 1 : 0;
  };
  {
    std::array<std::jthread, kSlots> slots;
    std::ranges::generate(slots, [&] { return std::jthread(run_slot); });
  }
  EXPECT_EQ(puts, 2);
  EXPECT_EQ(done, kSlots - 1);
  uploads_.upload(
      {input_.shard.digest}, uploads_.sequence(), [&](const auto& /*blobs*/) { ++puts; });
  EXPECT_EQ(puts, 3) << "a node that lacks the blob later has evicted it";
}

/// A node with a large shard to get, and a large payload to put.
class DirectTransferTest : public TaskRunTest, private DirectStore {
 protected:
  DirectTransferTest() {
    hooks_.stores.store = this;
    hooks_.access = &access_;
    input_.shard = shard_.ref;
    hooks_.load = [this](const BlobRef& /*ref*/) { return shard_; };
    task_->input.slices = 1;
    task_->output_bytes_max = shard_.ref.bytes;
    link_.response.result = {.output = make_blob(""),
                             .payloads = {{{shard_.ref, nullptr}, {}, "md5"}}};
    link_.on_get = [this] { return shard_; };
    link_.on_put = [this] { ++relayed_; };
    link_.on_run = [this] {
      link_.response.state = TaskState::kDone;
      if (calls_++ % 2 == 0) {
        report_missing(shard_.ref.digest);
      }
    };
  }

  const Blob shard_ = make_blob(std::string(kDirectBytesMin + 1, 'x'));
  NodeAccess access_;
  BlobPin stored_ = std::make_shared<int>();
  int relayed_ = 0;
  int calls_ = 0;

 private:
  std::optional<SignedRequest> sign_read(const BlobRef& /*blob*/,
                                         std::uint64_t /*offset*/,
                                         std::uint64_t /*bytes*/) override {
    return SignedRequest{"read"};
  }
  DirectUpload begin_upload(const BlobRef& /*blob*/, const std::string& /*md5*/) override {
    return {{"write"}, [this] { return stored_; }};
  }
  void lend(const Blob& /*blob*/) override {}
};

TEST_F(DirectTransferTest, NoLargeBlobPassesTheCoordinator) {
  const Blob payload = run().result.payloads.at(0).blob;
  EXPECT_EQ(payload.pin, stored_);
  EXPECT_EQ(payload.bytes, nullptr);
  EXPECT_EQ(link_.transfers.size(), 2U);
  EXPECT_EQ(relayed_ + link_.fetched, 0);
}

TEST_F(DirectTransferTest, AnUploadCountsOnlyIfTheStoreHasIt) {
  stored_ = nullptr;
  EXPECT_EQ(run().result.payloads.at(0).blob.bytes, shard_.bytes);
  EXPECT_NE(access_.store.failure(), "");
}

TEST_F(DirectTransferTest, ANodeThatCannotUseTheStoreIsRelayedWithoutFurtherTries) {
  link_.transfer_failure = "no route";
  for (const int runs : {1, 2}) {
    EXPECT_EQ(run().result.payloads.at(0).blob.bytes, shard_.bytes);
    EXPECT_EQ(relayed_, runs);
  }
  EXPECT_EQ(link_.transfers.size(), 1U);
  EXPECT_EQ(access_.store.failure(), "no route");
  EXPECT_TRUE(access_.store.admits(TimePoint::clock::now() + std::chrono::minutes(1)));
}

TEST_F(DirectTransferTest, AnOutageOfTheStoreIsNotBlamedOnTheNode) {
  link_.transfer_failure = "HTTP 503";
  hooks_.load = [](const BlobRef& /*ref*/) -> Blob {
    throw Error(ErrorCode::kUnavailable, "down");
  };
  EXPECT_EQ(run().status, AttemptStatus::kUnavailable);
  EXPECT_EQ(access_.store.failure(), "");
}

}  // namespace
}  // namespace gradmill::coordinator
