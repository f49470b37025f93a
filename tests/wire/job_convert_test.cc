#include "wire/job_convert.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/other_value.h"
#include "protocol/portfolio_job.h"
#include "wire/refusals.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

JobSpecification specification() {
  JobSpecification job;
  job.rounds()->rule = {.topology = {{2, 5, 4, 3}},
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
  job.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.01, 0.9};
  job.rounds()->rounds = 24;
  job.rounds()->early_stop = 6;
  job.rounds()->validate_every = 4;
  job.shards = {{sha256("one"), 1}, {sha256("two"), 2}};
  job.training().validation = {{sha256("three"), 3}};
  job.training().initial_weights =
      gradmill::BlobRef{sha256("four"), ml::weight_bytes(job.rounds()->rule)};
  return job;
}

JobSpecification round_trip(const JobSpecification& job) {
  return decode_specification(to_wire("j", job, {}).specification);
}

/// Expects the specification to be rejected after each change to its JSON.
void expect_rejections(const JobSpecification& job,
                       const std::vector<std::array<const char*, 3>>& pointer_value_message) {
  InvalidCases<nlohmann::json> cases;
  for (const auto& change : pointer_value_message) {
    cases.emplace_back(change[2], [change](nlohmann::json& document) {
      document[nlohmann::json::json_pointer(change[0])] = parse_json(change[1]);
    });
  }
  expect_refusals(parse_json(encode_specification(job)), cases, [](const nlohmann::json& document) {
    return decode_specification(document.dump());
  });
}

void expect_equal(const JobSpecification& a, const JobSpecification& b) {
  EXPECT_EQ(job_digest(a), job_digest(b));
  EXPECT_EQ(a.rounds()->rule, b.rounds()->rule);
  EXPECT_EQ(a.rounds()->server.momentum, b.rounds()->server.momentum);
  EXPECT_EQ(a.rounds()->early_stop, b.rounds()->early_stop);
  EXPECT_EQ(a.rounds()->validate_every, b.rounds()->validate_every);
  EXPECT_EQ(a.blobs(), b.blobs());
}

TEST(JobConvert, SpecificationsRoundTrip) {
  const JobSpecification job = specification();
  expect_equal(round_trip(job), job);
}

TEST(JobConvert, APortfolioRoundTripsAndEntersTheDigest) {
  const JobSpecification job = portfolio_job();
  JobSpecification back = round_trip(job);
  EXPECT_EQ(job_digest(back), job_digest(job));
  EXPECT_EQ(back.training().table.warnings, job.training().table.warnings);
  ml::Portfolio& portfolio = back.ensemble()->portfolio;
  EXPECT_EQ(
      std::tie(portfolio.further, portfolio.pilot_folds, portfolio.may_grow, portfolio.is_temporal),
      std::tuple(1U, 2U, true, true));
  ml::TrainingConfig second =
      dynamic_cast<const ml::MlpLearner&>(*portfolio.candidates.at(1)).config();
  EXPECT_EQ(second,
            dynamic_cast<const ml::MlpLearner&>(*job.ensemble()->portfolio.candidates[1]).config());
  second.inputs.clip = 6;
  portfolio.candidates[1] = std::make_shared<ml::MlpLearner>(second);
  EXPECT_NE(job_digest(back), job_digest(job));
}

// Stores hold this form, so it must not change without a migration.
TEST(JobConvert, ASourcePlanHasACanonicalForm) {
  const std::string text =
      R"({"shards":[],"source":{"backbone":null,"backbone_info":{"embedding":8,"input":"text",)"
      R"("revision":"r","source":"hf:a/b"},"manifest":[")" +
      sha256("manifest").hex() +
      R"(",8],"options":{"label":"y"},"precedent":["",""],"runtime":"avx2",)"
      R"("trains_network":true}})";
  EXPECT_EQ(encode_specification(decode_specification(text)), text);
}

TEST(JobConvert, RejectsMalformedSpecifications) {
  for (const char* const text :
       {"", "{", "[]", "{}", R"({"shards":[]})", R"({"shards":[],"x":{}})"}) {
    EXPECT_THROW(static_cast<void>(decode_specification(text)), Error) << text;
  }
  expect_rejections(specification(),
                    {{"/shards/0/0", R"("short")", "invalid digest"},
                     {"/rounds/rounds", "-1", "invalid integer"},
                     {"/rounds/early_stop", "1.5", "invalid integer"},
                     {"/rounds/server_optimizer", R"("sgd")", "invalid name"},
                     {"/rounds/server_momentum", "1", "server-momentum"},
                     {"/rounds/network/learning_rate", R"("nan")", "learning-rate"},
                     {"/rounds/network/units", "[]", "the topology"},
                     {"/network", "{}", "exactly one plan"}});
  expect_rejections(portfolio_job(),
                    {{"/shards", "[]", "training shards"},
                     {"/ensemble/growth_steps", "99", "growth steps"},
                     {"/ensemble/candidates", "[]", "1 to 16 candidates"},
                     {"/ensemble/pilot_folds", "0", "a pilot fold"},
                     {"/ensemble/candidates/0/learner", R"("oracle")", "unknown learner"},
                     {"/ensemble/candidates/0/settings/units", "[]", "the topology"},
                     {"/ensemble/candidates/1/settings/members", "2", "must share"}});
}

TEST(JobConvert, EveryChoiceRoundTrips) {
  JobSpecification job = specification();
  job.rounds()->rule.topology.units = {2, 5, 3};
  job.training().initial_weights.reset();
  for (const ml::Activation activation : {ml::Activation::kRelu,
                                          ml::Activation::kTanh,
                                          ml::Activation::kSigmoid,
                                          ml::Activation::kMlPy}) {
    job.rounds()->rule.activation = activation;
    EXPECT_EQ(round_trip(job).rounds()->rule.activation, activation);
  }
  for (const ml::Optimizer optimizer :
       {ml::Optimizer::kSgd, ml::Optimizer::kMomentum, ml::Optimizer::kAdam}) {
    job.rounds()->rule.optimizer = optimizer;
    EXPECT_EQ(round_trip(job).rounds()->rule.optimizer, optimizer);
  }
  for (const ml::Schedule schedule :
       {ml::Schedule::kConstant, ml::Schedule::kCosine, ml::Schedule::kOneCycle}) {
    job.rounds()->rule.schedule = schedule;
    EXPECT_EQ(round_trip(job).rounds()->rule.schedule, schedule);
  }
  EXPECT_EQ(round_trip(job).rounds()->server.optimizer, ml::ServerOptimizer::kMomentum);
  job.rounds()->rule = {
      .topology = {{2, 3}}, .learning_rate = 1, .epochs = 2, .standardization = {}};
  job.rounds()->server = {};
  const JobSpecification back = round_trip(job);
  EXPECT_EQ(back.rounds()->rule.optimizer, ml::Optimizer::kGd);
  EXPECT_EQ(back.rounds()->server.optimizer, ml::ServerOptimizer::kAverage);
  EXPECT_TRUE(back.rounds()->rule.standardization.empty());
}

TEST(JobConvert, KeepsEveryHyperparameter) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    ml::TrainingConfig rule = specification().rounds()->rule;
    rule.optimizer = parameter.optimizers.back();
    if (rule.optimizer == ml::Optimizer::kGd) {
      rule = {.topology = {{2, 3}}, .learning_rate = 1, .epochs = 1};
    }
    ml::set_other_value(parameter, rule);
    EXPECT_EQ(rule_from(to_wire(rule)), rule) << parameter.name;
    const ml::LearnerPtr back = ml::MlpLearner::from_settings(ml::MlpLearner(rule).settings());
    EXPECT_EQ(dynamic_cast<const ml::MlpLearner&>(*back).config(), rule) << parameter.name;
  }
}

TEST(JobConvert, NamesTheFieldThatIsWrong) {
  constexpr double kNan = std::numeric_limits<double>::quiet_NaN();
  const InvalidCases<TrainingConfig> wrong = {
      {"a layer's number of units", [](auto& rule) { rule.units[1] = -1; }},
      {"too many layers", [](auto& rule) { rule.units.assign(66, 1); }},
      {"the topology", [](auto& rule) { rule.units.clear(); }},
      {"the activation", [](auto& rule) { rule.activation = Activation::UNKNOWN; }},
      {"the activation", [](auto& rule) { rule.activation = static_cast<Activation::type>(5); }},
      {"the precision", [](auto& rule) { rule.precision = Precision::UNKNOWN; }},
      {"the optimizer", [](auto& rule) { rule.optimizer = Optimizer::UNKNOWN; }},
      {"the optimizer", [](auto& rule) { rule.optimizer = static_cast<Optimizer::type>(7); }},
      {"the schedule", [](auto& rule) { rule.schedule = Schedule::UNKNOWN; }},
      {"learning-rate", [](auto& rule) { rule.numbers["learning_rate"] = kNan; }},
      {"learning-rate", [](auto& rule) { rule.numbers.erase("learning_rate"); }},
      {"epochs", [](auto& rule) { rule.numbers["epochs"] = -1; }},
      {"epochs and steps", [](auto& rule) { rule.numbers["epochs"] = 1; }},
      {"steps-per-round", [](auto& rule) { rule.numbers["steps_per_round"] = 1.5; }},
      {"batch-size", [](auto& rule) { rule.numbers["batch_size"] = 1e300; }},
      {"batch-size", [](auto& rule) { rule.numbers.erase("batch_size"); }},
      {"momentum", [](auto& rule) { rule.numbers["momentum"] = 1; }},
      {"weight-decay", [](auto& rule) { rule.numbers["weight_decay"] = -1; }},
      {"label-smoothing", [](auto& rule) { rule.numbers["label_smoothing"] = kNan; }},
      {"'patience'; use the same release", [](auto& rule) { rule.numbers["patience"] = 1; }},
      {"the seed", [](auto& rule) { rule.seed = -1; }},
      {"one mean and one standard deviation per column",
       [](auto& rule) { rule.mean.assign(65'536, 0); }},
      {"one mean and one standard deviation per column",
       [](auto& rule) { rule.deviation.clear(); }},
      {"finite means", [](auto& rule) { rule.mean[0] = kNan; }},
      {"positive standard deviations", [](auto& rule) { rule.deviation[1] = 0; }},
  };
  expect_refusals(to_wire(specification().rounds()->rule), wrong, rule_from);
}

JobSpecification prediction_job() {
  JobSpecification job;
  job.plan = PredictionPlan{.model = {.model = "m",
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
  const JobSpecification job = prediction_job();
  const JobSpecification back = round_trip(job);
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

TEST(JobConvert, RejectsInvalidPredictionJobs) {
  const std::string most_labels = nlohmann::json(std::vector<std::string>(65'536, "x")).dump();
  const std::string too_many_labels = R"(["x",)" + most_labels.substr(1);
  expect_rejections(prediction_job(),
                    {{"/prediction/model", R"("a/b")", "the model"},
                     {"/prediction/version", "0", "the version of the model"},
                     {"/prediction/file/1", "-1", "invalid integer"},
                     {"/prediction/file/1", "0", "the model file"},
                     {"/prediction/features", "0", "features"},
                     {"/prediction/features", "65537", "features"},
                     {"/prediction/labels", "[]", "classes"},
                     {"/prediction/labels", too_many_labels.c_str(), "classes"},
                     {"/prediction/labels", most_labels.c_str(), "labelled"},
                     {"/prediction/batch_rows", "0", "batch-size"},
                     {"/prediction/batch_rows", "1000001", "batch-size"}});
}

TEST(JobConvert, TermsRoundTrip) {
  const gradmill::SubmitOptions options = {.model = "m", .priority = {.level = -5, .weight = 7}};
  const gradmill::SubmitOptions back = submit_options_from(to_wire("j", specification(), options));
  EXPECT_EQ(back.model, "m");
  EXPECT_EQ(back.priority, options.priority);
}

}  // namespace
}  // namespace gradmill::wire
