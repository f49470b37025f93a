#include "wire/job_convert.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/other_value.h"
#include "protocol/portfolio_job.h"
#include "wire/refusals.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

gradmill::JobSpecification specification() {
  gradmill::JobSpecification job;
  job.training().rule = {.topology = {{2, 5, 4, 3}},
                         .activation = ml::Activation::kTanh,
                         .precision = ml::Precision::kDouble,
                         .optimizer = ml::Optimizer::kMomentum,
                         .learning_rate = 0.1,
                         .epochs = 0,
                         .steps_per_round = 7,
                         .batch_size = 16,
                         .momentum = 0.8,
                         .weight_decay = 0.01,
                         .label_smoothing = 0.1,
                         .schedule = ml::Schedule::kOneCycle,
                         .min_loss_change = 0.3,
                         .seed = 11,
                         .standardization = {{0.1, -1e-310}, {0.3, 5e300}}};
  job.training().server = {ml::ServerOptimizer::kAdam, 0.01, 0.9};
  job.training().rounds = 24;
  job.training().early_stop = 6;
  job.training().validate_every = 4;
  job.training().quorum = 1;
  job.training().round_deadline = std::chrono::milliseconds(1500);
  job.shards = {{sha256("one"), 1}, {sha256("two"), 2}};
  job.training().validation = {{sha256("three"), 3}};
  job.training().initial_weights = gradmill::BlobRef{sha256("four"), 4};
  return job;
}

void expect_equal(const gradmill::JobSpecification& a, const gradmill::JobSpecification& b) {
  EXPECT_EQ(job_digest(a), job_digest(b));
  EXPECT_EQ(a.training().rule, b.training().rule);
  EXPECT_EQ(a.training().server.momentum, b.training().server.momentum);
  EXPECT_EQ(a.training().early_stop, b.training().early_stop);
  EXPECT_EQ(a.training().validate_every, b.training().validate_every);
  EXPECT_EQ(a.training().quorum, b.training().quorum);
  EXPECT_EQ(a.training().round_deadline, b.training().round_deadline);
  EXPECT_EQ(a.blobs(), b.blobs());
}

TEST(JobConvert, SpecificationsRoundTrip) {
  const gradmill::JobSpecification job = specification();
  expect_equal(specification_from(to_wire(job)), job);
}

TEST(JobConvert, APortfolioRoundTripsAndEntersTheDigest) {
  const gradmill::JobSpecification job = portfolio_job();
  gradmill::JobSpecification back = specification_from(to_wire(job));
  expect_equal(back, job);
  EXPECT_EQ(back.training().portfolio, job.training().portfolio);
  EXPECT_EQ(back.training().table.warnings, job.training().table.warnings);
  back.training().portfolio.alternatives.at(0).inputs.clip = 6;
  EXPECT_NE(job_digest(back), job_digest(job));
}

TEST(JobConvert, EveryChoiceRoundTrips) {
  gradmill::JobSpecification job = specification();
  job.training().rule.topology.units = {2, 5, 3};
  for (const ml::Activation activation : {ml::Activation::kRelu,
                                          ml::Activation::kTanh,
                                          ml::Activation::kSigmoid,
                                          ml::Activation::kMlPy}) {
    job.training().rule.activation = activation;
    EXPECT_EQ(specification_from(to_wire(job)).training().rule.activation, activation);
  }
  for (const ml::Optimizer optimizer :
       {ml::Optimizer::kSgd, ml::Optimizer::kMomentum, ml::Optimizer::kAdam}) {
    job.training().rule.optimizer = optimizer;
    EXPECT_EQ(specification_from(to_wire(job)).training().rule.optimizer, optimizer);
  }
  for (const ml::Schedule schedule :
       {ml::Schedule::kConstant, ml::Schedule::kCosine, ml::Schedule::kOneCycle}) {
    job.training().rule.schedule = schedule;
    EXPECT_EQ(specification_from(to_wire(job)).training().rule.schedule, schedule);
  }
  for (const ml::ServerOptimizer optimizer :
       {ml::ServerOptimizer::kMomentum, ml::ServerOptimizer::kAdam}) {
    job.training().server.optimizer = optimizer;
    EXPECT_EQ(specification_from(to_wire(job)).training().server.optimizer, optimizer);
  }
  job.training().rule = {
      .topology = {{2, 3}}, .learning_rate = 1, .epochs = 2, .standardization = {}};
  job.training().server = {};
  const gradmill::JobSpecification back = specification_from(to_wire(job));
  EXPECT_EQ(back.training().rule.optimizer, ml::Optimizer::kGd);
  EXPECT_EQ(back.training().server.optimizer, ml::ServerOptimizer::kAverage);
  EXPECT_TRUE(back.training().rule.standardization.empty());
}

TEST(JobConvert, KeepsEveryHyperparameter) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    ml::TrainingConfig rule = specification().training().rule;
    rule.optimizer = parameter.optimizers.back();
    if (rule.optimizer == ml::Optimizer::kGd) {
      rule = {.topology = {{2, 3}}, .learning_rate = 1, .epochs = 1};
    }
    ml::set_other_value(parameter, rule);
    EXPECT_EQ(rule_from(to_wire(rule)), rule) << parameter.name;
  }
}

TEST(JobConvert, NamesTheFieldThatIsWrong) {
  constexpr double kNan = std::numeric_limits<double>::quiet_NaN();
  using Change = std::function<void(JobSpecification&)>;
  const std::vector<std::pair<std::string, Change>> wrong = {
      {"a layer's number of units", [](auto& job) { job.training.rule.units[1] = -1; }},
      {"too many layers", [](auto& job) { job.training.rule.units.assign(66, 1); }},
      {"the topology", [](auto& job) { job.training.rule.units.clear(); }},
      {"the activation", [](auto& job) { job.training.rule.activation = Activation::UNKNOWN; }},
      {"the activation",
       [](auto& job) { job.training.rule.activation = static_cast<Activation::type>(5); }},
      {"the precision", [](auto& job) { job.training.rule.precision = Precision::UNKNOWN; }},
      {"the optimizer", [](auto& job) { job.training.rule.optimizer = Optimizer::UNKNOWN; }},
      {"the optimizer",
       [](auto& job) { job.training.rule.optimizer = static_cast<Optimizer::type>(7); }},
      {"the schedule", [](auto& job) { job.training.rule.schedule = Schedule::UNKNOWN; }},
      {"learning-rate", [](auto& job) { job.training.rule.numbers["learning_rate"] = kNan; }},
      {"learning-rate", [](auto& job) { job.training.rule.numbers.erase("learning_rate"); }},
      {"epochs", [](auto& job) { job.training.rule.numbers["epochs"] = -1; }},
      {"epochs and steps", [](auto& job) { job.training.rule.numbers["epochs"] = 1; }},
      {"steps-per-round", [](auto& job) { job.training.rule.numbers["steps_per_round"] = 1.5; }},
      {"batch-size", [](auto& job) { job.training.rule.numbers["batch_size"] = 1e300; }},
      {"batch-size", [](auto& job) { job.training.rule.numbers.erase("batch_size"); }},
      {"momentum", [](auto& job) { job.training.rule.numbers["momentum"] = 1; }},
      {"weight-decay", [](auto& job) { job.training.rule.numbers["weight_decay"] = -1; }},
      {"label-smoothing", [](auto& job) { job.training.rule.numbers["label_smoothing"] = kNan; }},
      {"'patience'; use the same release",
       [](auto& job) { job.training.rule.numbers["patience"] = 1; }},
      {"the seed", [](auto& job) { job.training.rule.seed = -1; }},
      {"one mean and one standard deviation per column",
       [](auto& job) { job.training.rule.mean.assign(65'536, 0); }},
      {"one mean and one standard deviation per column",
       [](auto& job) { job.training.rule.deviation.clear(); }},
      {"finite means", [](auto& job) { job.training.rule.mean[0] = kNan; }},
      {"positive standard deviations", [](auto& job) { job.training.rule.deviation[1] = 0; }},
      {"the server optimizer", [](auto& job) { job.training.server = {}; }},
      {"server-learning-rate", [](auto& job) { job.training.server.learning_rate = -1; }},
      {"server-momentum", [](auto& job) { job.training.server.momentum = 1; }},
      {"the number of rounds", [](auto& job) { job.training.rounds = -1; }},
      {"early stopping", [](auto& job) { job.training.early_stop = -1; }},
      {"the quorum", [](auto& job) { job.training.quorum = -1; }},
      {"the round deadline", [](auto& job) { job.training.round_deadline_ms = -1; }},
      {"the round deadline",
       [](auto& job) {
         job.training.round_deadline_ms = std::numeric_limits<std::int64_t>::max();
       }},
      {"a shard", [](auto& job) { job.shards[0].digest = "short"; }},
  };
  for (const auto& [field, change] : wrong) {
    JobSpecification job = to_wire(specification());
    change(job);
    try {
      static_cast<void>(specification_from(job));
      ADD_FAILURE() << field << " was accepted";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_NE(std::string(error.what()).find(field), std::string::npos) << error.what();
    }
  }
}

gradmill::JobSpecification prediction_job() {
  gradmill::JobSpecification job;
  job.plan = gradmill::PredictionPlan{.model = {.model = "m",
                                                .version = 3,
                                                .file = {sha256("file"), 7},
                                                .features = 2,
                                                .labels = {"A", "B"}},
                                      .batch_rows = 100,
                                      .labelled = true};
  job.shards = {{sha256("one"), 1}, {sha256("two"), 2}};
  return job;
}

TEST(JobConvert, APredictionJobRoundTrips) {
  const gradmill::JobSpecification job = prediction_job();
  const gradmill::JobSpecification back = specification_from(to_wire(job));
  ASSERT_NE(back.prediction(), nullptr);
  EXPECT_EQ(job_digest(back), job_digest(job));
  EXPECT_EQ(back.blobs(), job.blobs());
  EXPECT_EQ(back.prediction()->model.model, "m");
  EXPECT_EQ(back.prediction()->model.version, 3U);
  EXPECT_EQ(back.prediction()->model.file, job.prediction()->model.file);
  EXPECT_EQ(back.prediction()->model.features, 2U);
  EXPECT_EQ(back.prediction()->model.labels, job.prediction()->model.labels);
  EXPECT_EQ(back.prediction()->batch_rows, 100U);
  EXPECT_TRUE(back.prediction()->labelled);
}

TEST(JobConvert, NamesTheInvalidFieldOfAPredictionJob) {
  const InvalidCases<JobSpecification> invalid_cases = {
      {"the model", [](auto& job) { job.prediction.model = "a/b"; }},
      {"the version of the model", [](auto& job) { job.prediction.version = -1; }},
      {"the version of the model", [](auto& job) { job.prediction.version = 0; }},
      {"the model file", [](auto& job) { job.prediction.file.digest = "short"; }},
      {"the model file", [](auto& job) { job.prediction.file.bytes = -1; }},
      {"the model file", [](auto& job) { job.prediction.file.bytes = 0; }},
      {"the number of features", [](auto& job) { job.prediction.features = -1; }},
      {"features", [](auto& job) { job.prediction.features = 0; }},
      {"features", [](auto& job) { job.prediction.features = 65'537; }},
      {"classes", [](auto& job) { job.prediction.labels.clear(); }},
      {"classes", [](auto& job) { job.prediction.labels.assign(65'537, "x"); }},
      {"labelled", [](auto& job) { job.prediction.labels.assign(65'536, "x"); }},
      {"the batch size", [](auto& job) { job.prediction.batch_rows = -1; }},
      {"batch-size", [](auto& job) { job.prediction.batch_rows = 0; }},
      {"batch-size", [](auto& job) { job.prediction.batch_rows = 1'000'001; }},
      {"a shard", [](auto& job) { job.shards[0].digest = "short"; }},
      {"exactly one plan", [](auto& job) { job.__set_training({}); }},
      {"exactly one plan", [](auto& job) { job.__isset.prediction = false; }},
  };
  expect_refusals(to_wire(prediction_job()), invalid_cases, specification_from);
}

TEST(JobConvert, TermsRoundTrip) {
  const gradmill::SubmitOptions options = {.model = "m", .priority = {.level = -5, .weight = 7}};
  const gradmill::SubmitOptions back = submit_options_from(to_wire("j", specification(), options));
  EXPECT_EQ(back.model, "m");
  EXPECT_EQ(back.priority, options.priority);
}

}  // namespace
}  // namespace gradmill::wire
