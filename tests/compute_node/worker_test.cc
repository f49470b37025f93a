#include <ctime>
#include <future>
#include <semaphore>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/cache_corruption.h"
#include "base/error.h"
#include "compute_node/worker_fixture.h"
#include "ml/ensemble/fit_record.h"
#include "ml/parameter_bytes.h"
#include "ml/train_shard.h"
#include "model/formats/shard_blob.h"
#include "table/peak_memory.h"

namespace gradmill::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::ThrowsMessage;

TEST(PreparedShard, IsMadeWithoutACopyOfTheFeatures) {
  ml::Shard shard;
  shard.rows = table::uses_glibc_allocator() ? 100'000 : 1000;
  shard.features = 80;  // This width needs no padding.
  shard.classes = 1;
  shard.values = std::vector<float>(std::size_t{shard.rows} * shard.features, 0.25F);
  shard.labels.resize(shard.rows);
  const Blob blob = {{}, share_bytes(formats::encode_shard(shard))};
  ml::TrainingConfig rule;
  rule.topology = {{shard.features, 2, 2}};
  for (const ml::Optimizer optimizer : {ml::Optimizer::kGd, ml::Optimizer::kAdam}) {
    rule.optimizer = optimizer;
    const TaskInput input = {.rule = std::make_shared<ml::TrainingConfig>(rule)};
    const double peak =
        table::peak_memory_of([&] { EXPECT_NE(job::prepare_shard(blob, input), nullptr); });
    if (table::uses_glibc_allocator()) {
      EXPECT_LT(peak, 1.4 * static_cast<double>(blob.bytes->size()));
    }
  }
}

TEST_F(WorkerTest, RequestsMissingInputsAndPinsThemEvenWithoutACache) {
  Worker& worker = start({.cache = {.disk_bytes = 0, .memory_bytes = 0}, .sample_cache_bytes = 0});
  TaskRequest task = request(1);
  task.input.weights.bytes.reset();
  EXPECT_EQ(worker.run(kFence, task, kPatience).missing,
            (std::vector{shard_.ref.digest, weights_.ref.digest}));
  for (const Blob& blob : {shard_, make_blob("other"), weights_, make_blob("another")}) {
    worker.put_blob(kFence, blob);
  }
  const TaskResponse done = worker.run(kFence, task, kPatience);
  ASSERT_EQ(done.state, TaskState::kDone) << done.message;
  EXPECT_EQ(done.task, task.id);
  EXPECT_EQ(done.weights, weights_.ref.digest);
  EXPECT_THROW(static_cast<void>(worker.get_blob(kFence, {})), Error);
}

TEST_F(WorkerTest, KeepsAResultUntilItIsReleasedOrExpires) {
  Worker& worker = start();
  run(request(1));
  run(request(2));
  worker.release(kFence, request(1).id);
  advance(Worker::kTransferTimeout - seconds(1));
  EXPECT_EQ(state_of(1), TaskState::kNotFound);
  EXPECT_EQ(state_of(2), TaskState::kDone);
  advance(Worker::kTransferTimeout);
  EXPECT_EQ(state_of(2), TaskState::kNotFound);
}

TEST_F(WorkerTest, WaitsForInputsWhileTheirUploadProgresses) {
  Worker& worker = start();
  ASSERT_EQ(worker.run(kFence, request(1), {}).state, TaskState::kMissing);
  advance(Worker::kTransferTimeout / 2);
  worker.note_upload(kFence, shard_.ref.digest);
  advance(Worker::kTransferTimeout / 2);
  EXPECT_EQ(state_of(1), TaskState::kMissing);
  advance(Worker::kTransferTimeout);
  EXPECT_EQ(state_of(1), TaskState::kNotFound);
}

TEST_F(WorkerTest, CancelsAnAttemptThatIsNotPolled) {
  Worker& worker = start();
  run(endless(1), {});
  for (int poll = 0; poll < 3; ++poll) {
    advance(Worker::kPollTimeout - seconds(1));
    EXPECT_EQ(state_of(1), TaskState::kRunning);
  }
  advance(Worker::kPollTimeout);
  EXPECT_TRUE(worker.drain(kPatience));
}

TEST_F(WorkerTest, RunsNoMoreAttemptsThanItHasSlots) {
  Worker& worker = start();
  EXPECT_EQ(run(endless(1), {}).state, TaskState::kRunning);
  EXPECT_EQ(run(request(2)).state, TaskState::kBusy);
  worker.cancel(kFence, request(1).id);
  ASSERT_TRUE(worker.drain(kPatience));
  EXPECT_EQ(run(request(2)).state, TaskState::kDone);
}

TEST_F(WorkerTest, AppliesTheLoadRule) {
  start({.load_delay = milliseconds(1)}, 1);
  EXPECT_GE(run(request(1)).result.delay_seconds, 0.001);
  TaskRequest task = request(2);
  task.load_rule = LoadRule::kRefuseOrDelay;
  EXPECT_EQ(run(task).state, TaskState::kRefused);
  task.load_rule = LoadRule::kNone;
  const TaskResponse resumed = run(task);
  EXPECT_EQ(resumed.state, TaskState::kDone);
  EXPECT_EQ(resumed.result.delay_seconds, 0);
}

TEST_F(WorkerTest, LogsItsDecisionsAtALimitedRate) {
  std::vector<LogEvent> lines;
  start({.load_delay = milliseconds(1),
         .log_decision = [&](const LogEvent& line) { lines.push_back(line); }},
        1);
  run(request(1));
  TaskRequest task = request(2);
  task.load_rule = LoadRule::kRefuseOrDelay;
  for (std::uint32_t count = 0; count < DecisionLog::kLinesPerSecond + 2; ++count) {
    run(task);
  }
  advance(seconds(1));
  task.load_rule = LoadRule::kNone;
  run(task);
  ASSERT_EQ(lines.size(), DecisionLog::kLinesPerSecond + 1);
  EXPECT_EQ(lines[0].event, "task_delayed");
  EXPECT_EQ(lines[1].event, "task_refused");
  EXPECT_EQ(lines.back().event, "task_accepted");
  EXPECT_EQ(std::get<std::uint64_t>(lines.back().fields.back().value), 3U);
}

TEST_F(WorkerTest, CancellationEndsAnInjectedSlowdown) {
  Worker& worker = start(
      {.faults = {.begin = {}, .slowdown_delay = [](auto) { return std::chrono::hours(1); }}});
  EXPECT_EQ(run(request(1), milliseconds(50)).state, TaskState::kRunning);
  worker.cancel(kFence, request(1).id);
  EXPECT_TRUE(worker.drain(kPatience));
}

TEST_F(WorkerTest, AHigherEpochCancelsEverythingAndFencesOffTheLowerEpoch) {
  Worker& worker = start();
  run(request(1));
  ASSERT_EQ(run(endless(2), {}).state, TaskState::kRunning);
  EXPECT_EQ(state_of(1, kNextEpoch), TaskState::kNotFound);
  EXPECT_TRUE(worker.drain(kPatience));
  EXPECT_THAT([&] { run(request(3)); }, ThrowsMessage<Error>(HasSubstr("epoch 4, not 3")));
  advance(ClusterFence::kTimeout);
  EXPECT_EQ(run(request(3)).state, TaskState::kDone) << "the cluster was restored from a backup";
}

TEST_F(WorkerTest, ServesOneClusterAtATime) {
  Worker& worker = start();
  const Fence other{"other", 9};
  run(request(1));
  EXPECT_EQ(worker.last_heard(kFence.coordinator), now_.load());
  advance(ClusterFence::kTimeout - milliseconds(1));
  EXPECT_THAT([&] { worker.admit(other); }, ThrowsMessage<Error>(HasSubstr("another cluster")));
  advance(milliseconds(1));
  EXPECT_EQ(state_of(1, other), TaskState::kNotFound);
  EXPECT_EQ(worker.last_heard(kFence.coordinator), TimePoint{});
  EXPECT_THROW(worker.admit(kFence), Error);
}

TEST_F(WorkerTest, ReportsItsNameAndResourceUse) {
  Worker& worker = start({.name = "big-1"});
  worker.models().put(model_);
  for (const std::clock_t from = std::clock(); std::clock() - from <= CLOCKS_PER_SEC / 50;) {
  }
  advance(seconds(2));
  const Heartbeat beat = worker.heartbeat(kFence);
  EXPECT_EQ(beat.hello.name, "big-1");
  EXPECT_EQ(beat.uptime, seconds(2));
  EXPECT_GE(beat.usage.cpu_percent, 1);
  EXPECT_GT(beat.usage.memory_bytes, 1U << 20U);
  EXPECT_EQ(beat.usage.models, std::vector{model_.ref.digest});
}

TEST_F(WorkerTest, LeavingCancelsLongAttemptsAndAcceptsNoMore) {
  Worker& worker = start();
  ASSERT_EQ(run(endless(1), {}).state, TaskState::kRunning);
  worker.leave({});
  EXPECT_TRUE(worker.drain(kPatience));
  EXPECT_EQ(run(request(2)).state, TaskState::kBusy);
}

TEST_F(WorkerTest, LeavingWaitsUntilTheCoordinatorHasAcknowledgedIt) {
  Worker& worker = start();
  ASSERT_FALSE(worker.heartbeat(kFence).leaving);
  const auto left = std::async(std::launch::async, [&] { worker.leave(2 * kPatience); });
  while (!worker.heartbeat(kFence).leaving) {
    std::this_thread::yield();
  }
  EXPECT_EQ(left.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  EXPECT_TRUE(worker.heartbeat(kFence).leaving);
  EXPECT_EQ(left.wait_for(kPatience), std::future_status::ready);
}

/// Holds each attempt at its start until the test releases `gate_`.
class GatedWorkerTest : public WorkerTest {
 protected:
  GatedWorkerTest() {
    start({.faults = {.begin = [this] { EXPECT_TRUE(gate_.try_acquire_for(kPatience)); },
                      .slowdown_delay = {}}});
  }
  ~GatedWorkerTest() override { worker_.reset(); }

  void use_fits(std::vector<std::uint32_t> units) {
    rule_.topology.units = std::move(units);
    rule_.optimizer = ml::Optimizer::kAdam;
    rule_.batch_size = 8;
    rule_.members = 2;
    weights_ = make_blob(ml::encode_fit_request({}));
  }
  /// Returns how an attempt ends that is running when the node starts to leave.
  TaskState leave_during_attempt() {
    EXPECT_EQ(run(request(1), {}).state, TaskState::kRunning);
    const auto left = std::async(std::launch::async, [&] { worker_->leave(2 * kPatience); });
    while (!worker_->heartbeat(kFence).leaving) {
      std::this_thread::yield();
    }
    static_cast<void>(worker_->heartbeat(kFence));
    gate_.release();
    EXPECT_TRUE(worker_->drain(kPatience));
    EXPECT_EQ(left.wait_for(seconds(0)), std::future_status::timeout) << "the result is unfetched";
    const TaskState state = state_of(1);
    EXPECT_EQ(left.wait_for(kPatience), std::future_status::ready);
    return state;
  }

  std::counting_semaphore<> gate_{0};
};

TEST_F(GatedWorkerTest, LeavingLetsAShortAttemptFinish) {
  EXPECT_EQ(leave_during_attempt(), TaskState::kDone);
}

TEST_F(GatedWorkerTest, LeavingMakesAFitYield) {
  use_fits({2, 3, 2});
  EXPECT_EQ(leave_during_attempt(), TaskState::kYielded);
}

TEST_F(GatedWorkerTest, ResumesAFitBitIdenticallyFromItsOwnCachedCheckpoint) {
  use_fits({2, 320, 320, 2});
  run(request(1), {});
  ASSERT_EQ(worker_->poll(kFence, request(1).id, true, {}).state, TaskState::kRunning);
  gate_.release(3);
  const TaskResponse yielded = worker_->poll(kFence, request(1).id, false, kPatience);
  ASSERT_EQ(yielded.state, TaskState::kYielded) << yielded.message;
  EXPECT_GT(yielded.result.progress.fraction, 0);

  TaskRequest rest = request(2);
  rest.input.checkpoint = Blob{yielded.result.output.ref, nullptr};
  const TaskResponse resumed = worker_->run(kFence, rest, kPatience);
  ASSERT_EQ(resumed.state, TaskState::kDone) << resumed.message;
  const TaskResult expected = run(request(3)).result;
  EXPECT_TRUE(*resumed.result.output.bytes == *expected.output.bytes);
  EXPECT_EQ(resumed.result.progress.curve, expected.progress.curve);
  EXPECT_FALSE(worker_->blobs().find(yielded.result.output.ref.digest));
}

TEST_F(WorkerTest, FailsWithAReasonIfTheShardDoesNotMatch) {
  start();
  rule_.topology.units = {3, 3, 2};
  const TaskResponse response = run(request(1));
  EXPECT_EQ(response.state, TaskState::kFailed);
  EXPECT_THAT(response.message, HasSubstr("topology"));
}

TEST_F(WorkerTest, ReportsDivergence) {
  start();
  rule_.learning_rate = 1e37;
  rule_.epochs = 5;
  EXPECT_EQ(run(request(1)).state, TaskState::kDiverged);
  // A single step with a finite loss can also overflow the weights.
  weights_ =
      make_blob(ml::bytes_from<float>(std::vector<float>(ml::parameter_count(rule_.topology), 1)));
  rule_.learning_rate = 3e38;
  rule_.epochs = 1;
  EXPECT_EQ(run(request(2)).state, TaskState::kDiverged);
}

TEST_F(WorkerTest, EvictsTheWeightsOfThePreviousRound) {
  Worker& worker = start();
  const Digest previous = weights_.ref.digest;
  run(request(1));
  EXPECT_TRUE(worker.blobs().find(previous));
  weights_ = make_blob(std::string(weights_.ref.bytes, '\0'));
  run(request(2));
  EXPECT_FALSE(worker.blobs().find(previous));
}

TEST_F(WorkerTest, ReusesADecodedShardOnlyForTheSameLayout) {
  Worker& worker = start();
  run(request(1));
  worker.blobs().erase(shard_.ref.digest);
  rule_.learning_rate /= 2;
  EXPECT_EQ(worker.run(kFence, request(2), kPatience).state, TaskState::kDone);
  rule_.precision = ml::Precision::kDouble;
  EXPECT_EQ(worker.run(kFence, request(3), kPatience).state, TaskState::kMissing);
  rule_.precision = ml::Precision::kFloat;
  rule_.standardization = {{1, 1}, {2, 2}};
  EXPECT_EQ(worker.run(kFence, request(4), kPatience).state, TaskState::kMissing);
}

TEST_F(WorkerTest, DecodesAShardAgainFromDiskWithoutRequestingIt) {
  Worker& worker = start({.cache = {.memory_bytes = 0}, .sample_cache_bytes = 0});
  run(request(1));
  EXPECT_EQ(worker.run(kFence, request(2), kPatience).state, TaskState::kDone);
}

TEST_F(WorkerTest, RequestsACorruptCachedShardAgain) {
  Worker& worker = start({.cache = {.memory_bytes = 0}});
  corrupt_cache_file(worker.blobs().put(shard_).bytes);
  EXPECT_THAT(run(request(1)).message, HasSubstr("is corrupt"));
  EXPECT_EQ(worker.run(kFence, request(2), kPatience).missing, std::vector{shard_.ref.digest});
}

/// Trains on rows that stay in the disk cache.
class CompactShardTest : public WorkerTest {
 protected:
  CompactShardTest() {
    rule_.optimizer = ml::Optimizer::kAdam;
    rule_.batch_size = 2;
    rule_.inputs.fields = {{.encoding = ml::InputEncoding::kDense, .width = 2}};
    use_shard(0);
  }
  void use_shard(int number) {
    shard_ = make_blob(
        formats::encode_shard({.rows = 2,
                               .features = 2,
                               .classes = 2,
                               .values = std::vector<float>{0.5F, 1, 2, static_cast<float>(number)},
                               .labels = {0, 1}}));
  }
};

TEST_F(CompactShardTest, CorruptionIsDetectedAfterDecoding) {
  Worker& worker = start({.cache = {.memory_bytes = 0}});
  ASSERT_EQ(run(request(1)).state, TaskState::kDone);
  corrupt_cache_file(worker.blobs().put(shard_).bytes);
  worker.blobs().erase(shard_.ref.digest);  // Otherwise the last check is trusted for some seconds.
  EXPECT_THAT(run(request(2)).message, HasSubstr("is corrupt"));
  EXPECT_EQ(run(request(3)).state, TaskState::kDone);
}

TEST_F(CompactShardTest, DecodedShardsDoNotOverfillTheDiskCache) {
  Worker& worker = start({.cache = {.disk_bytes = 3 * shard_.ref.bytes, .memory_bytes = 0}});
  for (int number = 1; number <= 10; ++number) {
    use_shard(number);
    ASSERT_EQ(run(request(static_cast<std::uint64_t>(number))).state, TaskState::kDone);
  }
  // Only the inputs of the latest task may exceed the capacity.
  EXPECT_LE(worker.blobs().disk_bytes(),
            worker.blobs().disk_capacity() + shard_.ref.bytes + weights_.ref.bytes);
}

TEST_F(WorkerTest, PredictsABatchLikeTheModel) {
  Worker& worker = start();
  const TaskRequest task = batch(1, 3);
  EXPECT_EQ(worker.run(kFence, task, kPatience).missing, std::vector{model_.ref.digest});
  worker.put_blob(kFence, model_);
  const TaskResponse done = run(task);
  ASSERT_EQ(done.state, TaskState::kDone) << done.message;
  EXPECT_EQ(*done.result.output.bytes,
            packed(worker.models().find(model_.ref.digest)->predict(*task.input.batch, {})));
}

TEST_F(WorkerTest, ComputesARepeatedAttemptOnceUnlessItsInputDiffers) {
  start().put_blob(kFence, model_);
  const Blob first = run(batch(1, 3)).result.output;
  ASSERT_NE(first.bytes, nullptr);
  EXPECT_EQ(run(batch(1, 3)).result.output.bytes, first.bytes);
  EXPECT_EQ(run(batch(1, 6)).result.output.ref.bytes, 2 * first.ref.bytes);
}

TEST_F(WorkerTest, AnInvalidModelFailsOnlyItsAttempt) {
  Worker& worker = start();
  TaskRequest task = batch(1, 3);
  task.input.weights = make_blob("nonsense");
  EXPECT_EQ(run(task).state, TaskState::kFailed);
  worker.put_blob(kFence, model_);
  EXPECT_EQ(run(batch(2, 3)).state, TaskState::kDone);
}

}  // namespace
}  // namespace gradmill::node
