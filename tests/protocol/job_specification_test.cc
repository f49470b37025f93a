#include "protocol/job_specification.h"

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "ml/other_value.h"
#include "protocol/specification_codec.h"

namespace gradmill {
namespace {

BlobRef ref_of(const std::string& content) { return {sha256(content), content.size()}; }

JobSpecification letters() {
  JobSpecification job;
  job.rounds()->rule = {.topology = {{16, 24, 26}},
                        .activation = ml::Activation::kRelu,
                        .precision = ml::Precision::kFloat,
                        .learning_rate = 0.0001,
                        .epochs = 75,
                        .min_loss_change = 0.2,
                        .seed = 1,
                        .standardization = {}};
  job.rounds()->rounds = 3;
  job.shards = {ref_of("one"), ref_of("two")};
  job.training().validation = {ref_of("three")};
  return job;
}

JobSpecification letters_by_batches() {
  JobSpecification job = letters();
  job.rounds()->rule.optimizer = ml::Optimizer::kMomentum;
  job.rounds()->rule.batch_size = 16;
  job.rounds()->rule.standardization = {std::vector<double>(16, 7.5), std::vector<double>(16, 0.1)};
  job.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.7, 0.7};
  return job;
}

TEST(JobDigest, IsTheHashOfTheCanonicalForm) {
  EXPECT_EQ(job_digest(letters()), sha256(encode_specification(letters())));
}

using Change = std::function<void(JobSpecification&)>;
using Changes = std::vector<std::pair<const char*, Change>>;

TEST(JobDigest, ChangesWithEachField) {
  const Changes changes = {
      {"hidden units", [](auto& job) { job.rounds()->rule.topology.units[1] = 25; }},
      {"layers", [](auto& job) { job.rounds()->rule.topology.units = {16, 24, 24, 26}; }},
      {"units run together", [](auto& job) { job.rounds()->rule.topology.units = {162, 4, 26}; }},
      {"activation", [](auto& job) { job.rounds()->rule.activation = ml::Activation::kMlPy; }},
      {"precision", [](auto& job) { job.rounds()->rule.precision = ml::Precision::kDouble; }},
      {"eta", [](auto& job) { job.rounds()->rule.learning_rate = 0.00010000000000000002; }},
      {"epochs", [](auto& job) { job.rounds()->rule.epochs = 76; }},
      {"steps",
       [](auto& job) {
         job.rounds()->rule.steps_per_round = 75;
         job.rounds()->rule.epochs = 0;
       }},
      {"tanh", [](auto& job) { job.rounds()->rule.activation = ml::Activation::kTanh; }},
      {"sigmoid", [](auto& job) { job.rounds()->rule.activation = ml::Activation::kSigmoid; }},
      {"optimizer", [](auto& job) { job.rounds()->rule.optimizer = ml::Optimizer::kSgd; }},
      {"standardization", [](auto& job) { job.rounds()->rule.standardization = {{1}, {2}}; }},
      {"early stop", [](auto& job) { job.rounds()->early_stop = 1; }},
      {"server optimizer",
       [](auto& job) { job.rounds()->server.optimizer = ml::ServerOptimizer::kMomentum; }},
      {"server eta", [](auto& job) { job.rounds()->server.learning_rate = 0.5; }},
      {"min loss change", [](auto& job) { job.rounds()->rule.min_loss_change = 0; }},
      {"seed", [](auto& job) { job.rounds()->rule.seed = 2; }},
      {"rounds", [](auto& job) { job.rounds()->rounds = 4; }},
      {"order of shards", [](auto& job) { std::swap(job.shards[0], job.shards[1]); }},
      {"a shard more", [](auto& job) { job.shards.push_back(ref_of("four")); }},
      {"a shard twice", [](auto& job) { job.shards.push_back(ref_of("two")); }},
      {"a shard moved",
       [](auto& job) {
         job.training().validation.insert(job.training().validation.begin(), job.shards.back());
         job.shards.pop_back();
       }},
      {"validation", [](auto& job) { job.training().validation[0] = ref_of("five"); }},
      {"initial weights", [](auto& job) { job.training().initial_weights = ref_of("six"); }},
      {"other initial weights",
       [](auto& job) { job.training().initial_weights = ref_of("seven"); }},
  };
  std::set<Digest> seen = {job_digest(letters())};
  for (const auto& [what, change] : changes) {
    JobSpecification job = letters();
    change(job);
    EXPECT_TRUE(seen.insert(job_digest(job)).second) << what;
  }
}

TEST(JobDigest, ChangesWithEachMiniBatchSetting) {
  const Changes changes = {
      {"sgd", [](auto& job) { job.rounds()->rule.optimizer = ml::Optimizer::kSgd; }},
      {"adam", [](auto& job) { job.rounds()->rule.optimizer = ml::Optimizer::kAdam; }},
      {"batch size", [](auto& job) { job.rounds()->rule.batch_size = 17; }},
      {"momentum", [](auto& job) { job.rounds()->rule.momentum = 0.8; }},
      {"weight decay", [](auto& job) { job.rounds()->rule.weight_decay = 0.01; }},
      {"label smoothing", [](auto& job) { job.rounds()->rule.label_smoothing = 0.1; }},
      {"cosine", [](auto& job) { job.rounds()->rule.schedule = ml::Schedule::kCosine; }},
      {"one-cycle", [](auto& job) { job.rounds()->rule.schedule = ml::Schedule::kOneCycle; }},
      {"a mean", [](auto& job) { job.rounds()->rule.standardization.mean[15] = 7; }},
      {"a deviation", [](auto& job) { job.rounds()->rule.standardization.deviation[0] = 0.2; }},
      {"server momentum", [](auto& job) { job.rounds()->server.momentum = 0.6; }},
  };
  std::set<Digest> seen = {job_digest(letters_by_batches())};
  for (const auto& [what, change] : changes) {
    JobSpecification job = letters_by_batches();
    change(job);
    EXPECT_TRUE(seen.insert(job_digest(job)).second) << what;
  }
}

TEST(JobDigest, ChangesWithEachHyperparameter) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    JobSpecification job = letters_by_batches();
    parameter.set(job.rounds()->rule, ml::other_value(parameter));
    EXPECT_NE(job_digest(job), job_digest(letters_by_batches())) << parameter.name;
  }
}

TEST(JobDigest, IgnoresWhatMayDifferInAResubmission) {
  JobSpecification job = letters();
  job.training().table.warnings = {"a warning that names a path"};
  EXPECT_EQ(job_digest(job), job_digest(letters()));
  EXPECT_EQ(job_digest({SourcePlan{.runtime = "avx2"}, {}}), job_digest({SourcePlan(), {}}));
}

TEST(JobSpecification, AnImageNetworkNeedsItsRuntimeInBothPhases) {
  const JobSpecification reading = {
      SourcePlan{.backbone = BlobRef(), .runtime = "torch", .trains_network = true}, {}};
  EXPECT_FALSE(reading.runs_backbone());
  EXPECT_EQ(*reading.finetune_runtime(), "torch");

  JobSpecification fitting = {EnsemblePlan(), {}};
  EXPECT_EQ(fitting.finetune_runtime(), nullptr);
  const Digest digest = job_digest(fitting);
  fitting.ensemble()->runtime = "torch";
  EXPECT_EQ(*fitting.finetune_runtime(), "torch");
  EXPECT_EQ(job_digest(fitting), digest);
}

TEST(JobSpecification, NamesEveryBlobThatItNeedsOnce) {
  JobSpecification job = letters();
  job.shards.push_back(job.shards.front());
  EXPECT_EQ(job.blobs(), (std::vector{ref_of("one"), ref_of("two"), ref_of("three")}));
  job.training().initial_weights = ref_of("six");
  EXPECT_EQ(job.blobs(),
            (std::vector{ref_of("one"), ref_of("two"), ref_of("three"), ref_of("six")}));
}

TEST(IsValidated, EveryNthAndTheLastRound) {
  JobSpecification job = letters();
  job.rounds()->rounds = 7;
  job.rounds()->validate_every = 3;
  std::vector<std::uint32_t> validated;
  for (std::uint32_t round = 1; round <= job.rounds()->rounds; ++round) {
    if (job.rounds()->validates(round)) {
      validated.push_back(round);
    }
  }
  EXPECT_EQ(validated, (std::vector<std::uint32_t>{3, 6, 7}));
}

TEST(IsValidated, EveryRoundWithEarlyStopping) {
  JobSpecification job = letters();
  job.rounds()->rounds = 7;
  job.rounds()->validate_every = 3;
  job.rounds()->early_stop = 2;
  EXPECT_TRUE(job.rounds()->validates(1));
  EXPECT_TRUE(job.rounds()->validates(2));
}

// The interval does not affect the result, so it must not affect simulated load either.
TEST(JobDigest, DoesNotChangeWithTheRoundsBetweenValidations) {
  JobSpecification job = letters();
  job.rounds()->validate_every = 3;
  EXPECT_EQ(job_digest(job), job_digest(letters()));
}

TEST(JobDigest, CoversAPredictionJobsModelAndRows) {
  JobSpecification job;
  job.plan = PredictionPlan{.model = {.model = "m",
                                      .version = 1,
                                      .file = {sha256("file"), 4},
                                      .features = 2,
                                      .labels = {"A"}},
                            .batch_rows = 10};
  job.shards = {{sha256("one"), 1}};
  const Digest digest = job_digest(job);
  EXPECT_EQ(job.blobs(), job.shards);
  job.prediction()->batch_rows = 20;
  EXPECT_EQ(job_digest(job), digest) << "the size of a batch decides no bit";
  job.prediction()->labelled = true;
  EXPECT_NE(job_digest(job), digest);
  job.prediction()->labelled = false;
  job.prediction()->model.file.digest = sha256("other");
  EXPECT_NE(job_digest(job), digest);
}

}  // namespace
}  // namespace gradmill
