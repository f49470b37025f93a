#include "wire/task_convert.h"

#include <limits>
#include <utility>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "ml/learners/mlp/mlp_learner.h"

namespace gradmill::wire {
namespace {

TaskRequest resumed_fit() {
  ml::TrainingConfig rule;
  rule.topology.units = {2, 3, 2};
  rule.learning_rate = 0.1;
  rule.epochs = 1;
  return {.id = {"job", 1, 2, std::uint64_t{3} << 32U},
          .load_rule = gradmill::LoadRule::kNone,
          .input = {.operation = gradmill::Operation::kFit,
                    .learner = std::make_shared<const ml::MlpLearner>(rule),
                    .weights = make_blob(std::string(kInlineBytesMax + 1, 'w')),
                    .checkpoint = make_blob("checkpoint")}};
}

TEST(TaskConvert, InlinesAndVerifiesSmallBlobs) {
  const TaskRequest sent = resumed_fit();
  RunTaskRequest encoded = to_wire(sent);
  const TaskRequest received = request_from(encoded);
  EXPECT_EQ(received.id, sent.id);
  EXPECT_EQ(received.load_rule, sent.load_rule);
  EXPECT_TRUE(received.input.is_resumable());
  EXPECT_EQ(received.input.learner->settings(), sent.input.learner->settings());
  EXPECT_EQ(received.input.weights.ref, sent.input.weights.ref);
  EXPECT_EQ(received.input.weights.bytes, nullptr);
  EXPECT_EQ(*received.input.checkpoint.value().bytes, "checkpoint");
  encoded.checkpoint_data[0] = 'x';
  EXPECT_THROW(static_cast<void>(request_from(encoded)), Error);
}

TEST(TaskConvert, CarriesOnlyValidProgress) {
  const auto round_trip = [](const ml::FitProgress& progress) {
    const gradmill::TaskResponse response = {
        .task = {"job"}, .state = gradmill::TaskState::kRunning, .result = {.progress = progress}};
    return response_from(to_wire(response)).result.progress;
  };
  ml::FitProgress progress = {0.5, {{1, 0.7, 0.2}, {2, 0.6, 0.1, 0.5, 0.0}}};
  EXPECT_EQ(round_trip(progress).fraction, 0.5);
  EXPECT_EQ(round_trip(progress).curve, progress.curve);
  EXPECT_THROW(round_trip({0.5, {{1, 0.7, 0.2, HUGE_VAL, 0.1}}}), Error);
  EXPECT_THROW(round_trip({0.5, {{1, 0.7, 0.2, 0.1, HUGE_VAL}}}), Error);
  progress.curve[0].training_loss = std::numeric_limits<double>::infinity();
  EXPECT_THROW(round_trip(progress), Error);
  EXPECT_THROW(round_trip({.fraction = 2}), Error);

  const ml::TrainingLog log = {{{2, 2, 0.9}, {3, 1, 0.8}}, {1.5}};
  EXPECT_EQ(round_trip({.log = log}).log.losses, log.losses);
  EXPECT_EQ(round_trip({.log = log}).log.epoch_seconds, log.epoch_seconds);
  EXPECT_THROW(round_trip({.log = {{{2, 2, HUGE_VAL}}, {1}}}), Error);
  EXPECT_THROW(round_trip({.log = {{{2, 2, 1}, {1, 1, 1}}, {1}}}), Error);
  EXPECT_THROW(round_trip({.log = {{}, {-1}}}), Error);
}

TEST(TaskConvert, CarriesOnlyValidUsage) {
  Heartbeat beat;
  beat.usage = {150, 4096, {sha256("model")}};
  const NodeUsage usage = usage_from(to_wire(beat));
  EXPECT_EQ(usage.cpu_percent, 150);
  EXPECT_EQ(usage.memory_bytes, 4096U);
  EXPECT_EQ(usage.models, beat.usage.models);
  beat.usage.cpu_percent = std::numeric_limits<double>::quiet_NaN();
  EXPECT_THROW(static_cast<void>(usage_from(to_wire(beat))), Error);
}

std::uint32_t rounds_of(std::int32_t round, std::int32_t rounds) {
  RunTaskRequest request = to_wire(resumed_fit());
  request.task.round = round;
  request.rounds = rounds;
  return request_from(request).input.rounds;
}

TEST(TaskConvert, RejectsARoundOutsideTheJob) {
  EXPECT_EQ(rounds_of(1, 1), 1U);
  EXPECT_EQ(rounds_of(3, 24), 24U);
  EXPECT_EQ(rounds_of(24, 24), 24U);
  constexpr std::int32_t kLeast = std::numeric_limits<std::int32_t>::min();
  for (const auto& [round, rounds] : {std::pair(0, 0),
                                      std::pair(0, 3),
                                      std::pair(4, 3),
                                      std::pair(-1, 3),
                                      std::pair(1, -1),
                                      std::pair(kLeast, kLeast)}) {
    EXPECT_THROW(static_cast<void>(rounds_of(round, rounds)), Error) << round << ' ' << rounds;
  }
}

TEST(TaskConvert, StatesRoundTrip) {
  for (const auto state : {gradmill::TaskState::kRunning,
                           gradmill::TaskState::kRefused,
                           gradmill::TaskState::kYielded,
                           gradmill::TaskState::kMissing,
                           gradmill::TaskState::kBusy,
                           gradmill::TaskState::kFailed,
                           gradmill::TaskState::kCancelled,
                           gradmill::TaskState::kNotFound}) {
    gradmill::TaskResponse response;
    response.task.job = "j";
    response.state = state;
    EXPECT_EQ(response_from(to_wire(response)).state, state);
  }
  TaskResponse unknown;
  unknown.task.job_id = "j";
  EXPECT_THROW(static_cast<void>(response_from(std::move(unknown))), Error);
}

}  // namespace
}  // namespace gradmill::wire
