#include "protocol/job_specification.h"

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "ml/other_value.h"

namespace gradmill {
namespace {

BlobRef ref_of(const std::string& content) { return {sha256(content), content.size()}; }

JobSpecification letters() {
  JobSpecification job;
  job.training().rule = {.topology = {{16, 24, 26}},
                         .activation = ml::Activation::kRelu,
                         .precision = ml::Precision::kFloat,
                         .learning_rate = 0.0001,
                         .epochs = 75,
                         .min_loss_change = 0.2,
                         .seed = 1,
                         .standardization = {}};
  job.training().rounds = 3;
  job.shards = {ref_of("one"), ref_of("two")};
  job.training().validation = {ref_of("three")};
  return job;
}

JobSpecification letters_by_batches() {
  JobSpecification job = letters();
  job.training().rule.optimizer = ml::Optimizer::kMomentum;
  job.training().rule.batch_size = 16;
  job.training().rule.standardization = {std::vector<double>(16, 7.5),
                                         std::vector<double>(16, 0.1)};
  job.training().server = {ml::ServerOptimizer::kMomentum, 0.7, 0.7};
  return job;
}

std::string blob_lines() {
  return "shard " + sha256("one").hex() + "\nshard " + sha256("two").hex() + "\nvalidation " +
         sha256("three").hex() + "\n";
}

std::string repeated(const std::string& word) {
  std::string text;
  for (int n = 0; n < 16; ++n) {
    text += ' ' + word;
  }
  return text;
}

// The digest seeds every random draw, so changing it changes every job's result. The next test
// spells out the hashed text.
TEST(JobDigest, MatchesTheGoldenValue) {
  EXPECT_EQ(job_digest(letters()).hex(),
            "d7872df99b200d5a812aabb2b1466e0b62179b0ebcb899c0a59e0cd8f97c2202");
  EXPECT_EQ(job_digest(letters_by_batches()).hex(),
            "e0e946b03f00836214d9100dbe8a3b827e6c5688c8c6728aa5cb2216b6b6bf5c");
}

TEST(JobDigest, IsTheHashOfACanonicalText) {
  EXPECT_EQ(job_digest(letters()),
            sha256("gradmill job 2\nunits 16 24 26\nactivation relu\nprecision float\n"
                   "optimizer gd\neta 1e-04\nepochs 75\nmin-loss-change 0.2\n"
                   "server-optimizer average\nserver-eta 1\nrounds 3\nearly-stop 0\nseed 1\n" +
                   blob_lines()));
  EXPECT_EQ(job_digest(letters_by_batches()),
            sha256("gradmill job 2\nunits 16 24 26\nactivation relu\nprecision float\n"
                   "optimizer momentum\neta 1e-04\nepochs 75\nbatch-size 16\nmomentum 0.9\n"
                   "weight-decay 0\nlabel-smoothing 0\nschedule constant\n"
                   "server-optimizer momentum\nserver-eta 0.7\nserver-momentum 0.7\n"
                   "rounds 3\nearly-stop 0\nseed 1\nmean" +
                   repeated("7.5") + "\ndeviation" + repeated("0.1") + "\n" + blob_lines()));
}

using Change = std::function<void(JobSpecification&)>;
using Changes = std::vector<std::pair<const char*, Change>>;

TEST(JobDigest, ChangesWithEachField) {
  const Changes changes = {
      {"hidden units", [](auto& job) { job.training().rule.topology.units[1] = 25; }},
      {"layers",
       [](auto& job) {
         job.training().rule.topology.units = {16, 24, 24, 26};
       }},
      {"units run together",
       [](auto& job) {
         job.training().rule.topology.units = {162, 4, 26};
       }},
      {"activation", [](auto& job) { job.training().rule.activation = ml::Activation::kMlPy; }},
      {"precision", [](auto& job) { job.training().rule.precision = ml::Precision::kDouble; }},
      {"eta", [](auto& job) { job.training().rule.learning_rate = 0.00010000000000000002; }},
      {"epochs", [](auto& job) { job.training().rule.epochs = 76; }},
      {"steps",
       [](auto& job) {
         job.training().rule.steps_per_round = 75;
         job.training().rule.epochs = 0;
       }},
      {"tanh", [](auto& job) { job.training().rule.activation = ml::Activation::kTanh; }},
      {"sigmoid", [](auto& job) { job.training().rule.activation = ml::Activation::kSigmoid; }},
      {"optimizer", [](auto& job) { job.training().rule.optimizer = ml::Optimizer::kSgd; }},
      {"standardization",
       [](auto& job) {
         job.training().rule.standardization = {{1}, {2}};
       }},
      {"early stop", [](auto& job) { job.training().early_stop = 1; }},
      {"server optimizer",
       [](auto& job) { job.training().server.optimizer = ml::ServerOptimizer::kAdam; }},
      {"server eta", [](auto& job) { job.training().server.learning_rate = 0.5; }},
      {"min loss change", [](auto& job) { job.training().rule.min_loss_change = 0; }},
      {"seed", [](auto& job) { job.training().rule.seed = 2; }},
      {"rounds", [](auto& job) { job.training().rounds = 4; }},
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
      {"sgd", [](auto& job) { job.training().rule.optimizer = ml::Optimizer::kSgd; }},
      {"adam", [](auto& job) { job.training().rule.optimizer = ml::Optimizer::kAdam; }},
      {"batch size", [](auto& job) { job.training().rule.batch_size = 17; }},
      {"momentum", [](auto& job) { job.training().rule.momentum = 0.8; }},
      {"weight decay", [](auto& job) { job.training().rule.weight_decay = 0.01; }},
      {"label smoothing", [](auto& job) { job.training().rule.label_smoothing = 0.1; }},
      {"cosine", [](auto& job) { job.training().rule.schedule = ml::Schedule::kCosine; }},
      {"one-cycle", [](auto& job) { job.training().rule.schedule = ml::Schedule::kOneCycle; }},
      {"a mean", [](auto& job) { job.training().rule.standardization.mean[15] = 7; }},
      {"a deviation", [](auto& job) { job.training().rule.standardization.deviation[0] = 0.2; }},
      {"server adam",
       [](auto& job) { job.training().server.optimizer = ml::ServerOptimizer::kAdam; }},
      {"server momentum", [](auto& job) { job.training().server.momentum = 0.6; }},
  };
  std::set<Digest> seen = {job_digest(letters_by_batches())};
  for (const auto& [what, change] : changes) {
    JobSpecification job = letters_by_batches();
    change(job);
    EXPECT_TRUE(seen.insert(job_digest(job)).second) << what;
  }
}

TEST(JobDigest, ChangesWithEachHyperparameterThatItsOptimizerHas) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    for (const ml::Optimizer optimizer : {ml::Optimizer::kGd, ml::Optimizer::kMomentum}) {
      JobSpecification job = letters_by_batches();
      job.training().rule.optimizer = optimizer;
      const Digest before = job_digest(job);
      parameter.set(job.training().rule, ml::other_value(parameter));
      EXPECT_EQ(job_digest(job) != before,
                parameter.applies_to(optimizer) || job.training().is_ensemble())
          << parameter.name;
    }
  }
}

TEST(JobDigest, IgnoresSettingsThatDoNotAffectResults) {
  JobSpecification gd = letters();
  gd.training().rule.momentum = 0.5;
  EXPECT_EQ(job_digest(gd), job_digest(letters()));
  JobSpecification batches = letters_by_batches();
  batches.training().rule.min_loss_change = 1;
  EXPECT_EQ(job_digest(batches), job_digest(letters_by_batches()));
  JobSpecification adam = letters_by_batches();
  adam.training().rule.optimizer = ml::Optimizer::kAdam;
  const Digest digest = job_digest(adam);
  adam.training().rule.momentum = 0.5;
  EXPECT_EQ(job_digest(adam), digest);
}

TEST(JobDigest, DependsOnTheContentAlone) {
  // Ids, paths, nodes and blob sizes are excluded.
  JobSpecification job = letters();
  job.shards[0].bytes += 1;
  EXPECT_EQ(job_digest(job), job_digest(letters()));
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
  job.training().rounds = 7;
  job.training().validate_every = 3;
  std::vector<std::uint32_t> validated;
  for (std::uint32_t round = 1; round <= job.training().rounds; ++round) {
    if (is_validated(job.training(), round)) {
      validated.push_back(round);
    }
  }
  EXPECT_EQ(validated, (std::vector<std::uint32_t>{3, 6, 7}));
}

TEST(IsValidated, EveryRoundWithEarlyStopping) {
  JobSpecification job = letters();
  job.training().rounds = 7;
  job.training().validate_every = 3;
  job.training().early_stop = 2;
  EXPECT_TRUE(is_validated(job.training(), 1));
  EXPECT_TRUE(is_validated(job.training(), 2));
}

// The interval does not affect the result, so it must not affect simulated load either.
TEST(JobDigest, DoesNotChangeWithTheRoundsBetweenValidations) {
  JobSpecification job = letters();
  job.training().validate_every = 3;
  EXPECT_EQ(job_digest(job), job_digest(letters()));
}

TEST(JobDigest, HasAQuorumOnlyWhereThereIsOne) {
  JobSpecification job = letters();
  job.training().quorum = 2;
  job.training().round_deadline = std::chrono::milliseconds(1500);
  EXPECT_EQ(job_digest(job),
            sha256("gradmill job 2\nunits 16 24 26\nactivation relu\nprecision float\n"
                   "optimizer gd\neta 1e-04\nepochs 75\nmin-loss-change 0.2\n"
                   "server-optimizer average\nserver-eta 1\nrounds 3\nearly-stop 0\n"
                   "quorum 2\nround-deadline-ms 1500\nseed 1\n" +
                   blob_lines()));
  const Digest digest = job_digest(job);
  job.training().round_deadline = std::chrono::milliseconds(1501);
  EXPECT_NE(job_digest(job), digest);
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
  EXPECT_EQ(digest,
            sha256("gradmill prediction 1\nmodel " + sha256("file").hex() +
                   "\nlabelled no\nshard " + sha256("one").hex() + "\n"));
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
