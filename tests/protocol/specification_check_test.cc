#include "protocol/specification_check.h"

#include <chrono>
#include <cmath>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill {
namespace {

constexpr double kNan = std::numeric_limits<double>::quiet_NaN();

BlobRef ref_of(const std::string& content, std::uint64_t bytes) { return {sha256(content), bytes}; }

JobSpecification by_epochs() {
  JobSpecification job;
  job.rounds()->rule.topology.units = {2, 3, 2};
  job.rounds()->rule.learning_rate = 0.1;
  job.rounds()->rule.epochs = 1;
  job.rounds()->rounds = 1;
  job.shards = {ref_of("one", 1)};
  job.training().validation = {ref_of("two", 1)};
  return job;
}

JobSpecification by_batches() {
  JobSpecification job = by_epochs();
  job.rounds()->rule.optimizer = ml::Optimizer::kMomentum;
  job.rounds()->rule.batch_size = 64;
  job.rounds()->rule.schedule = ml::Schedule::kOneCycle;
  job.rounds()->rule.label_smoothing = 0.1;
  job.rounds()->rule.weight_decay = 0.01;
  job.rounds()->rule.standardization = {{0, -1}, {1, 1e-300}};
  job.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.7, 0.7};
  return job;
}

using Change = std::function<void(JobSpecification&)>;

std::string refusal(const JobSpecification& sound, const Change& change) {
  JobSpecification job = sound;
  change(job);
  try {
    check_specification(job);
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    return error.what();
  }
  return "accepted";
}

TEST(SpecificationCheck, AcceptsValidSpecifications) {
  const std::vector<Change> changes = {
      [](auto& /*job*/) {},
      [](auto& job) { job.rounds()->rule.topology.units = {2, 2}; },
      [](auto& job) { job.rounds()->rule.topology.units = {2, 65'536, 2}; },
      [](auto& job) { job.rounds()->rule.activation = ml::Activation::kMlPy; },
      [](auto& job) { job.rounds()->rule.min_loss_change = 0; },
      [](auto& job) { job.rounds()->early_stop = 5; },
      [](auto& job) { job.training().initial_weights = ref_of("three", 17 * sizeof(float)); },
  };
  for (const Change& change : changes) {
    EXPECT_EQ(refusal(by_epochs(), change), "accepted");
    EXPECT_EQ(refusal(by_batches(), change), "accepted");
  }
  EXPECT_EQ(refusal(by_batches(),
                    [](auto& job) {
                      job.rounds()->rule.epochs = 0;
                      job.rounds()->rule.steps_per_round = 1;
                    }),
            "accepted");
}

TEST(SpecificationCheck, NamesTheInvalidField) {
  const std::vector<std::pair<Change, std::string>> wrong = {
      {[](auto& job) { job.rounds()->rule.topology.units.assign(66, 2); },
       "the topology is outside the limits: "},
      {[](auto& job) { job.rounds()->rule.topology.units = {2, 65'537, 2}; },
       "the topology is outside the limits: "},
      {[](auto& job) { job.rounds()->rule.topology.units = {2, 20'000, 20'000, 2}; },
       "the topology is outside the limits: "},
      {[](auto& job) { job.rounds()->rule.topology.units = {}; },
       "the topology is outside the limits: "},
      {[](auto& job) {
         job.rounds()->rule.activation = ml::Activation::kMlPy;
         job.rounds()->rule.topology.units = {2, 3, 3, 2};
       },
       "activation ml-py requires exactly one hidden layer"},
      {[](auto& job) { job.rounds()->rule.learning_rate = 0; },
       "learning-rate must be a number above 0"},
      {[](auto& job) { job.rounds()->rule.learning_rate = HUGE_VAL; },
       "learning-rate must be a number above 0"},
      {[](auto& job) { job.rounds()->rule.learning_rate = kNan; },
       "learning-rate must be a number above 0"},
      {[](auto& job) { job.rounds()->rule.min_loss_change = -1; },
       "min-loss-change must be a number of at least 0"},
      {[](auto& job) { job.rounds()->rule.momentum = 1; },
       "momentum must be a number of at least 0 and below 1"},
      {[](auto& job) { job.rounds()->rule.momentum = kNan; },
       "momentum must be a number of at least 0 and below 1"},
      {[](auto& job) { job.rounds()->rule.weight_decay = -0.1; },
       "weight-decay must be a number of at least 0"},
      {[](auto& job) { job.rounds()->rule.weight_decay = kNan; },
       "weight-decay must be a number of at least 0"},
      {[](auto& job) { job.rounds()->rule.label_smoothing = 1; },
       "label-smoothing must be a number of at least 0 and below 1"},
      {[](auto& job) { job.rounds()->rule.label_smoothing = -0.1; },
       "label-smoothing must be a number of at least 0 and below 1"},
      {[](auto& job) { job.rounds()->rule.batch_size = 0; },
       "batch-size must be an integer from 1 to 1000000000"},
      {[](auto& job) { job.rounds()->rule.batch_size = 1'000'000'001; },
       "batch-size must be an integer from 1 to"},
      {[](auto& job) { job.rounds()->rule.epochs = 0; },
       "exactly one of epochs and steps-per-round must be set"},
      {[](auto& job) { job.rounds()->rule.steps_per_round = 3; },
       "exactly one of epochs and steps-per-round must be set"},
      {[](auto& job) { job.rounds()->rule.epochs = 1'000'000'001; },
       "epochs must be an integer from 1 to 1000000000"},
      {[](auto& job) { job.rounds()->rule.standardization.mean.pop_back(); },
       "one mean and one standard deviation per column"},
      {[](auto& job) { job.rounds()->rule.standardization.mean.clear(); },
       "one mean and one standard deviation per column"},
      {[](auto& job) { job.rounds()->rule.standardization.deviation.clear(); },
       "one mean and one standard deviation per column"},
      {[](auto& job) { job.rounds()->rule.standardization.mean[1] = kNan; },
       "standardization requires finite means"},
      {[](auto& job) { job.rounds()->rule.standardization.deviation[1] = 0; },
       "standardization requires positive standard deviations"},
      {[](auto& job) { job.rounds()->rule.standardization.deviation[1] = HUGE_VAL; },
       "standardization requires positive standard deviations"},
      {[](auto& job) { job.rounds()->server.learning_rate = 0; },
       "server-learning-rate must be a number above 0"},
      {[](auto& job) { job.rounds()->server.learning_rate = kNan; },
       "server-learning-rate must be a number above 0"},
      {[](auto& job) { job.rounds()->server.momentum = 1; },
       "server-momentum must be a number of at least 0 and below"},
      {[](auto& job) { job.rounds()->server.optimizer = ml::ServerOptimizer::kAverage; },
       "server-momentum cannot be used with server-optimizer average"},
      {[](auto& job) { job.rounds()->rounds = 0; }, "rounds must be 1 to 1000000"},
      {[](auto& job) { job.rounds()->validate_every = 0; }, "validate-every must be 1 to 1000000"},
      {[](auto& job) { job.rounds()->early_stop = 1'000'001; },
       "early-stop must be at most 1000000"},
      {[](auto& job) { job.shards.clear(); }, "a job must have 1 to 50000 training shards"},
      {[](auto& job) { job.training().validation.clear(); },
       "a job must have 1 to 50000 validation shards"},
      {[](auto& job) { job.training().initial_weights = ref_of("x", 16); },
       "the size of the initial weights does not match the topology"},
  };
  for (const auto& [change, message] : wrong) {
    const std::string refused = refusal(by_batches(), change);
    EXPECT_NE(refused.find(message), std::string::npos) << refused << "; wanted: " << message;
  }
}

TEST(SpecificationCheck, GradientDescentRejectsMiniBatchSettings) {
  const std::vector<std::pair<Change, std::string>> wrong = {
      {[](auto& job) { job.rounds()->rule.steps_per_round = 1; }, "steps-per-round"},
      {[](auto& job) { job.rounds()->rule.batch_size = 1; }, "batch-size"},
      {[](auto& job) { job.rounds()->rule.weight_decay = 0.1; }, "weight-decay"},
      {[](auto& job) { job.rounds()->rule.label_smoothing = 0.1; }, "label-smoothing"},
      {[](auto& job) { job.rounds()->rule.schedule = ml::Schedule::kCosine; }, "schedule cosine"},
  };
  for (const auto& [change, field] : wrong) {
    EXPECT_EQ(refusal(by_epochs(), change), field + " cannot be used with optimizer gd");
  }
}

TEST(JobId, RejectsInvalidAndReservedIds) {
  for (const char* const id : {"j", "latest-1", "All", "a.b_c-9"}) {
    EXPECT_NO_THROW(check_job_id(id)) << id;
  }
  for (const char* const id : {"", "-j", ".j", "a b", "a/b", "latest", "all"}) {
    EXPECT_THROW(check_job_id(id), Error) << id;
  }
}

TEST(SpecificationCheck, ValidatesPredictionJobs) {
  JobSpecification sound;
  sound.plan = PredictionPlan{.model = {.model = "m",
                                        .version = 1,
                                        .file = {sha256("file"), 4},
                                        .features = 2,
                                        .labels = {"A"}},
                              .batch_rows = 10};
  sound.shards = {{sha256("one"), 1}};
  EXPECT_NO_THROW(check_specification(sound));
  const std::vector<std::function<void(JobSpecification&)>> invalid_cases = {
      [](auto& job) { job.shards.clear(); },
      [](auto& job) { job.shards.assign(kShardsMax + 1, job.shards[0]); },
      [](auto& job) { job.prediction()->batch_rows = 0; },
      [](auto& job) { job.prediction()->batch_rows = kBatchRowsMax + 1; },
      [](auto& job) { job.prediction()->model.labels.clear(); }};
  for (std::size_t n = 0; n < invalid_cases.size(); ++n) {
    JobSpecification job = sound;
    invalid_cases[n](job);
    EXPECT_THROW(check_specification(job), Error) << n;
  }
}

TEST(SpecificationCheck, ABatchFitsInACall) {
  const auto with = [](std::uint32_t features, std::uint32_t target_count = 0) {
    ServedModel model;
    model.features = features;
    model.layout.target_count = target_count;
    return model;
  };
  EXPECT_EQ(batch_rows_max(ElementType::kByte, with(16, 1024)), 512U)
      << "because of the size of the predictions";
  EXPECT_EQ(batch_rows_max(ElementType::kByte, with(16)), 262'144U);
  EXPECT_EQ(batch_rows_max(ElementType::kFloat, with(16)), 65'536U);
  EXPECT_EQ(batch_rows_max(ElementType::kByte, with(1)), kBatchRowsMax);
  EXPECT_EQ(batch_rows_max(ElementType::kFloat, with(65'536)), 16U);
}

}  // namespace
}  // namespace gradmill
