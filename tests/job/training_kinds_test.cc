#include <algorithm>
#include <chrono>
#include <cmath>
#include <ranges>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "job/assembly.h"
#include "job/kind_driver.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/parameter_bytes.h"

namespace gradmill::job {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;

/// Returns the six parameters of a 2-2 network, all equal to `value`.
std::string network_of(float value) { return ml::bytes_from<float>(std::vector(6, value)); }

class TrainingKind : public KindDriver {
 protected:
  TrainingKind() {
    plan.rule.topology.units = {2, 2};
    validate = [this](std::uint32_t round, const Blob&, const std::stop_token&) {
      return validations.contains(round) ? validations.at(round) : ValidationResult{1.0 / round};
    };
  }

  void start(std::uint32_t rounds, const std::vector<std::uint64_t>& shard_rows) {
    plan.rounds = rounds;
    definition.shard_rows = shard_rows;
    specification->shards.resize(shard_rows.size());
    const Blob zeros = make_blob(network_of(0));
    plan.initial_weights = zeros.ref;
    load = loader_of({zeros});
    submit();
  }

  RoundsPlan& plan = *specification->rounds();
  std::map<std::uint32_t, ValidationResult> validations;
};

class Rounds : public TrainingKind {
 protected:
  /// Runs a job with one shard to its end, restarting after every round.
  void run_with_restarts(std::uint32_t rounds, float delta = 1) {
    start(rounds, {1});
    for (std::uint32_t round = 1; !outcome; ++round) {
      restart();
      finish({round, 0}, network_of(delta));
      settle();
    }
  }
};

TEST_F(Rounds, AveragesByRowCountAndReportsInShardOrder) {
  start(1, {1, 3});
  finish({1, 1}, network_of(8));
  EXPECT_TRUE(computations.empty());
  now += 2s;
  finish({1, 0}, network_of(4));
  settle();
  EXPECT_EQ(outputs.at(kWeightsOutput), network_of(7));
  EXPECT_EQ(reports.at(0).tasks.at(1).shard, 1U);
  EXPECT_EQ(reports.at(0).seconds, 2);
  restart();
  EXPECT_TRUE(outcome.value().succeeded);
  EXPECT_TRUE(tasks.empty());
}

TEST_F(Rounds, RestoresTheServerOptimizer) {
  plan.server = {ml::ServerOptimizer::kMomentum, 1, 0.5};
  run_with_restarts(3);
  const std::string delta = network_of(1);
  const std::vector<ml::WeightedDelta> deltas = {{delta, 1}};
  std::string expected = network_of(0);
  ml::ServerState state;
  for (std::uint32_t round = 1; round <= 3; ++round) {
    expected = ml::server_step(expected, deltas, plan.rule.precision, plan.server, state);
  }
  EXPECT_EQ(outputs.at(kWeightsOutput), expected);
}

TEST_F(Rounds, StopsEarlyAndKeepsTheFirstBestRound) {
  plan.early_stop = 2;
  validations = {{2, {0.2}}, {3, {0.2}}, {4, {.error = 0.1, .rows_left_out = 1}}};
  run_with_restarts(9);
  EXPECT_EQ(durable.summary.round, 4U);
  EXPECT_EQ(outputs.at(kWeightsOutput), network_of(2));
  EXPECT_THAT(outcome->message, HasSubstr("than in round 2 on the same number of rows"));
}

TEST_F(Rounds, SkipsValidationAsPlanned) {
  plan.validate_every = 2;
  run_with_restarts(3);
  EXPECT_FALSE(reports.at(0).validation_error);
  EXPECT_TRUE(reports.at(1).validation_error && reports.at(2).validation_error);
}

TEST_F(Rounds, ValidationLagsByAtMostTwoRounds) {
  start(9, {1});
  for (const std::uint32_t round : {1U, 2U}) {
    finish({round, 0}, network_of(1));
    compute();
  }
  finish({3, 0}, network_of(1));
  EXPECT_EQ(computations.size(), 1U);  // Only the validation of round 1.
  settle();
  EXPECT_EQ(durable.summary.round, 3U);
}

TEST_F(Rounds, EarlyStoppingWinsOverDivergenceInALaterRound) {
  plan.early_stop = 1;
  validations = {{1, {0.1}}};
  start(9, {1});
  for (const std::uint32_t round : {1U, 2U}) {
    finish({round, 0}, network_of(1));
    compute();
  }
  diverge({3, 0});
  settle();
  EXPECT_TRUE(outcome.value().succeeded);
}

TEST_F(Rounds, DivergenceKeepsTheLastGoodRound) {
  run_with_restarts(9, 3e38F);
  EXPECT_THAT(outcome->message, HasSubstr("the weights are no longer finite after round 2"));
  EXPECT_THAT(outcome->message, HasSubstr("the weights of round 1 are kept"));
  validations = {{3, {NAN}}};
  run_with_restarts(9);
  EXPECT_EQ(outcome->reason, "diverged");
  EXPECT_EQ(outputs.at(kWeightsOutput), network_of(2));
}

TEST_F(Rounds, WaitsForASlowStore) {
  start(9, {1});
  finish({1, 0}, network_of(1));
  compute();
  compute();
  now += 1s;
  finish({2, 0}, network_of(1));
  compute();
  EXPECT_TRUE(tasks.empty());
  settle();
  EXPECT_THAT(tasks, ElementsAre(Key(TaskKey{3, 0})));
}

TEST_F(Rounds, RejectsInvalidDeltas) {
  start(1, {1});
  const auto& verify = tasks.at({1, 0}).verify;
  EXPECT_THAT(verify({.output = make_blob("abcd")}), HasSubstr("4 bytes; the weights have 24"));
  EXPECT_THAT(verify({.output = make_blob(network_of(NAN))}), HasSubstr("not finite"));
  EXPECT_THAT(verify({.output = make_blob(network_of(1)), .epochs = 9}), HasSubstr("epochs"));
}

class Ensembles : public KindDriver {
 protected:
  void start_fits(std::uint32_t further = 0, std::size_t listed = 1) {
    const ml::LearnerPtr learner = std::make_shared<ml::MlpLearner>(
        ml::TrainingConfig{.topology = {{2, 2}}, .epochs = 1, .members = 3});
    *specification = {EnsemblePlan{{}, {std::vector(listed + further, learner), further}},
                      {BlobRef()}};
    definition.shard_rows = {10};
    load = [this](const BlobRef& ref) {
      for (const auto& [fit, output] : durable.outputs) {
        if (output == ref) {
          return make_blob(outputs.at(fit));
        }
      }
      throw blob_not_found(ref);
    };
    submit();
  }

  /// Restarts, and lets the kind reload its accepted fits.
  void resume() {
    restart();
    settle();
  }

  [[nodiscard]] ml::FitSpec spec_of(std::uint32_t fit) const {
    return ml::decode_fit_request(*tasks.at({1, fit}).input.weights.bytes).spec;
  }

  /// Finishes a fit with weights of fit + 1, and one row whose true class leads by `margin`.
  void finish_fit(std::uint32_t fit, double margin = 0) {
    const ml::FitSpec spec = spec_of(fit);
    const std::string network = network_of(static_cast<float>(fit + 1));
    finish({1, fit},
           ml::encode_fit_record({spec, 1, {{spec.fold}, {0}, {}, {margin, 0}}, network}));
  }
};

TEST_F(Ensembles, MembersJoinInOrderAndAreNotTrainedAgainAfterARestart) {
  start_fits();
  finish_fit(2);
  finish_fit(1);
  settle();
  EXPECT_TRUE(reports.empty());
  resume();
  EXPECT_THAT(tasks, ElementsAre(Key(TaskKey{1, 0})));
  finish_fit(0);
  settle();
  EXPECT_TRUE(outcome.value().succeeded);
  EXPECT_EQ(formats::parameters_digest(unevaluated_model({"", definition, durable, reports}, load)),
            sha256(network_of(1) + network_of(2) + network_of(3)));
  EXPECT_THAT(reports.at(2).tasks.at(0).curve, ElementsAre(ml::EpochMetrics{1, 0.1, 0.2}));
  EXPECT_EQ(reports.at(2).tasks.at(0).node, "a:1");
  EXPECT_TRUE(durable.entries.empty());
  EXPECT_THAT(durable.outputs, ElementsAre(Key(0), Key(1), Key(2)));
}

TEST_F(Ensembles, CommitsCheckpointsAtALimitedRateAndResumesFromThem) {
  start_fits();
  const auto checkpoint = [&](const char* bytes) {
    send(TaskCheckpointed{{1, 1}, make_blob(bytes)});
  };
  checkpoint("first");
  now += 8s;
  checkpoint("while the first is not durable");
  EXPECT_EQ(commits.size(), 1U);
  settle();
  checkpoint("second");
  settle();
  now += 1s;
  checkpoint("too soon");
  settle();
  resume();
  EXPECT_FALSE(tasks.at({1, 0}).input.checkpoint);
  EXPECT_EQ(*tasks.at({1, 1}).input.checkpoint.value().bytes, "second");
}

TEST_F(Ensembles, DivergenceWaitsForEarlierMembersAndCancelsLaterMembers) {
  start_fits();
  diverge({1, 1});
  ASSERT_FALSE(outcome);
  EXPECT_THAT(tasks, ElementsAre(Key(TaskKey{1, 0})));
  finish_fit(0);
  settle();
  EXPECT_THAT(outcome.value().message, HasSubstr("the loss of fit 2 has diverged"));
  EXPECT_EQ(durable.summary.round, 1U);
}

TEST_F(Ensembles, TheLastStageFollowsFromAllPilotsAndSurvivesRestarts) {
  start_fits(1, 3);
  diverge({1, 1});
  finish_fit(2, 5);
  settle();
  resume();
  ASSERT_THAT(tasks, ElementsAre(Key(TaskKey{1, 0})));
  finish_fit(0);
  settle();
  resume();
  EXPECT_EQ(tasks.size(), 2U + 3);  // The best listed candidate, and the further one.
  EXPECT_EQ(spec_of(3), (ml::FitSpec{.candidate = 2, .fold = 1}));
  EXPECT_EQ(std::ranges::count(tasks | std::views::keys, 1U, &TaskKey::step), 2)
      << "the further candidate waits for every other fit";
  EXPECT_EQ(reports.at(2).tasks.at(0).candidate, 2U);
}

TEST_F(Ensembles, EndsBeforeItsUpperBoundIfACandidateIsDropped) {
  start_fits(0, 2);
  EXPECT_EQ(durable.summary.rounds, 6U);
  for (std::uint32_t fit = 0; fit < 4; ++fit) {
    finish_fit(fit, fit);
    settle();
  }
  EXPECT_EQ(durable.summary.rounds, 4U);
  resume();
  EXPECT_TRUE(outcome.value().succeeded);
}

}  // namespace
}  // namespace gradmill::job
