#include <cmath>
#include <future>
#include <map>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <xgboost/c_api.h>

#include "base/checksum.h"
#include "base/error.h"
#include "ml/ensemble/fit_in_rounds.h"
#include "ml/inference/predictor.h"
#include "ml/learners/trees/tree_grower.h"
#include "ml/learners/trees/tree_learner.h"
#include "ml/learners/trees/tree_member.h"
#include "ml/numerics/exact_math.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {
namespace {

/// The parameter is the number of classes, or 0 for regression. Fits hold out every fourth row.
class BoostedTrees : public testing::TestWithParam<std::uint32_t> {
 protected:
  static constexpr std::uint32_t kRows = 600;

  BoostedTrees() {
    SplitMix64 random(7);
    for (std::uint32_t row = 0; row < kRows; ++row) {
      const std::uint32_t x = random.below(12);
      const std::uint32_t kind = 1 + random.below(3);
      const std::uint32_t shop = 1 + random.below(9);
      for (const std::uint32_t value : {x, kind, shop}) {
        values().push_back(static_cast<float>(value));
      }
      const std::uint32_t y = (x > 4 ? kind : shop / 4) + random.below(8) / 7;
      if (GetParam() > 0) {
        shard.labels.push_back(static_cast<std::uint16_t>(y % GetParam()));
      } else {
        shard.targets.push_back(y);
      }
      shard.weights.push_back(row / 4 % 2 == 0 ? 0.5F : 1.5F);
    }
  }

  std::vector<float>& values() { return std::get<std::vector<float>>(shard.values); }

  [[nodiscard]] FitResult fit(std::string_view checkpoint = "",
                              const FitControl& control = {}) const {
    LearnerPtr learner;
    read_json(write_json(std::make_shared<const TreeLearner>(config)), learner);
    return learner->fit(learner->prepare(shard), {}, checkpoint, control);
  }
  FitRecord fit_record() {
    bytes = fit().training.delta;
    EXPECT_EQ(fit_record_defect(bytes, TreeLearner(config), {}), "");
    return decode_fit_record(bytes);
  }

  /// Predicts all rows with a member that has been stored and loaded.
  std::vector<double> predict(const FitRecord& record, double inverse_temperature = 1) {
    const MemberPtr member = TreeLearner(config).member(record.parameters, inverse_temperature);
    const WeightedMember loaded = {
        find_member_kind("trees")(config.problem, member->settings())(member->tensors())};
    std::vector<double> outputs(std::size_t{kRows} * config.problem.outputs);
    Predictor(config.problem, {&loaded, 1})
        .predict_outputs({kRows, 3, values().data()}, outputs.data());
    return outputs;
  }

  /// Trains and predicts with XGBoost's own objectives, bins and inference.
  std::vector<float> reference(const FitRecord& record) {
    const std::vector<float> bias = TreeParameters::decode(record.parameters).bias;
    std::map<std::string, std::vector<float>> fields;
    for (std::uint32_t row = 0; row < kRows; ++row) {
      fields["label"].push_back(
          static_cast<float>(GetParam() > 0 ? shard.labels[row] : shard.targets[row]));
      fields["weight"].push_back(row % 4 == 0 ? 0 : shard.weights[row]);
      fields["base_margin"].insert(fields["base_margin"].end(), bias.begin(), bias.end());
    }
    DMatrixHandle matrix = nullptr;
    BoosterHandle booster = nullptr;
    XGDMatrixCreateFromMat(values().data(), kRows, 3, NAN, &matrix);
    for (const auto& [name, field] : fields) {
      EXPECT_EQ(XGDMatrixSetFloatInfo(matrix, name.c_str(), field.data(), field.size()), 0);
    }
    XGBoosterCreate(&matrix, 1, &booster);
    const std::array objectives = {"reg:squarederror", "", "binary:logistic", "multi:softprob"};
    for (const auto& [name, value] : {std::pair("objective", objectives.at(GetParam())),
                                      {"num_class", GetParam() == 3 ? "3" : "0"},
                                      {"tree_method", "hist"},
                                      {"nthread", "1"},
                                      {"eta", "0.1"},
                                      {"max_depth", "3"}}) {
      XGBoosterSetParam(booster, name, value);
    }
    for (int round = 0; std::cmp_less(round, record.best_epoch); ++round) {
      EXPECT_EQ(XGBoosterUpdateOneIter(booster, round, matrix), 0);
    }
    bst_ulong size = 0;
    const float* found = nullptr;
    XGBoosterPredict(booster, matrix, 0, 0, 0, &size, &found);
    std::vector<float> predictions(found, found + size);
    XGBoosterFree(booster);
    XGDMatrixFree(matrix);
    return predictions;
  }

  Shard shard = {kRows, 3, GetParam(), GetParam() == 0 ? 1U : 0U, std::vector<float>()};
  TreeConfig config = {
      .problem = {GetParam() > 0 ? Objective::kCrossEntropy : Objective::kSquaredError,
                  3,
                  std::max(GetParam(), 1U)},
      .folds = 4,
      .inputs = {{{InputEncoding::kNumber},
                  {InputEncoding::kOneHot, 1, 3},
                  {InputEncoding::kDense}}},
      .rounds = 48,
      .patience = 48,
      .learning_rate = 0.1,
      .depth = 3,
      .min_child_weight = 1};
  std::string bytes;
};

INSTANTIATE_TEST_SUITE_P(Classes, BoostedTrees, testing::Values(0, 2, 3));

TEST_P(BoostedTrees, MatchTheTrainingLoopOfXgboost) {
  config.inputs = {{{InputEncoding::kDense, 3}}};
  config.row_fraction = config.column_fraction = 1;
  const FitRecord record = fit_record();
  ASSERT_GT(record.best_epoch, 16U);
  const std::vector<double> ours = predict(record);
  const std::vector<float> theirs = reference(record);
  ASSERT_EQ(theirs.size(), kRows * trees_per_round(config.problem));
  for (std::size_t n = 0; n < theirs.size(); ++n) {
    ASSERT_NEAR(ours[GetParam() == 2 ? 2 * n + 1 : n], theirs[n], 1e-5) << n;
  }
}

TEST_P(BoostedTrees, AMemberRepeatsItsTemperedHeldOutPredictions) {
  FitRecord record = fit_record();
  const double factor = GetParam() > 0 ? 0.5 : 1;
  const std::vector<double> predicted = predict(record, factor);
  const std::size_t width = config.problem.outputs;
  ASSERT_EQ(record.held_out.rows.size(), kRows / 4);
  for (double& output : record.held_out.outputs) {
    output *= factor;
  }
  for (std::size_t n = 0; n < kRows / 4; ++n) {
    const std::span expected(&record.held_out.outputs[n * width], width);
    ASSERT_TRUE(GetParam() == 0 || exact_softmax(expected));
    ASSERT_TRUE(std::ranges::equal(expected, std::span(&predicted[4 * n * width], width)));
  }
}

TEST_P(BoostedTrees, ResumeOnAnyThreadWithTheSameResult) {
  config.rows_max = 300;
  auto uninterrupted = std::async(std::launch::async, [&] { return fit(); });
  const std::stop_source yield;
  yield.request_stop();
  const FitControl control = {.threads = 2, .yield = yield.get_token()};
  const std::string first = fit("", control).checkpoint;
  const std::string second =
      std::async(std::launch::async, [&] { return fit(first, control); }).get().checkpoint;
  ASSERT_TRUE(is_intact_checkpoint(second));
  const FitResult resumed = fit(second, control);
  const FitResult expected = uninterrupted.get();
  EXPECT_EQ(resumed.training.delta, expected.training.delta);
  EXPECT_EQ(resumed.progress.curve, expected.progress.curve);
  EXPECT_THROW((void)fit(first + "x"), Error);
  config.folds = 3;
  EXPECT_THROW((void)fit(first), Error);
}

TEST_P(BoostedTrees, TrainToAKnownChecksum) {
  const std::map<std::uint32_t, std::uint64_t> known = {
      {0, 3155216970592237649U}, {2, 6263829067395887425U}, {3, 17190112944545747545U}};
  EXPECT_EQ(checksum(fit().training.delta), known.at(GetParam()))
      << "XGBoost " << xgboost_version();
}

TEST_P(BoostedTrees, HeldOutLabelsDoNotReachTheTrees) {
  config.rounds = 16;
  const std::string before(fit_record().parameters);
  for (std::size_t row = 0; row < kRows; row += 4) {
    if (GetParam() > 0) {
      shard.labels[row] = 0;
    } else {
      shard.targets[row] = 9;
    }
  }
  EXPECT_EQ(fit_record().parameters, before);
}

TEST_P(BoostedTrees, RoundingAnInputChangesNoPrediction) {
  const FitRecord record = fit_record();
  const std::vector<double> before = predict(record);
  for (std::size_t row = 0; row < kRows; ++row) {
    values()[3 * row] += row % 2 == 0 ? 0.01F : -0.01F;
  }
  EXPECT_EQ(predict(record), before);
}

TEST_P(BoostedTrees, StopEarlyAtTheirSizeLimitAndWhenCancelled) {
  config.rounds = 10'000;
  const FitResult early = fit();
  EXPECT_EQ(early.training.steps, early.training.epochs + config.patience);

  const std::stop_source stop;
  const FitResult cancelled =
      fit("", {.stop = stop.get_token(), .on_progress = [&](auto&) { stop.request_stop(); }});
  EXPECT_TRUE(cancelled.training.cancelled);
  config.nodes_max = 1;
  EXPECT_LE(fit_record().parameters.size(), TreeLearner(config).cost(kRows).bytes_max);
  EXPECT_EQ(bytes, cancelled.training.delta);
}

TEST_P(BoostedTrees, InRoundsApproachAWholeFit) {
  config.row_fraction = 1;
  config.rounds = config.patience = 128;
  const double whole = fit().training.loss;
  constexpr std::uint32_t kShards = 3;
  constexpr std::uint32_t kShardRows = kRows / kShards;
  const auto part = [&](const auto& all, std::size_t n) {
    const auto size = static_cast<std::ptrdiff_t>(all.size() / kShards);
    const auto first = all.begin() + static_cast<std::ptrdiff_t>(n) * size;
    return std::decay_t<decltype(all)>(first, first + size);
  };
  const TreeLearner learner(config);
  const auto rounds = learner.in_rounds();
  std::array<ShardMemo, kShards> memos;
  RoundState state = rounds->start({}, std::vector<std::uint64_t>(kShards, kShardRows));
  while (!state.result) {
    std::vector<std::string> answers;
    for (std::uint32_t n = 0; n < kShards; ++n) {
      const Shard rows = {kShardRows,
                          3,
                          shard.classes,
                          shard.target_count,
                          part(values(), n),
                          part(shard.labels, n),
                          part(shard.targets, n),
                          part(shard.weights, n)};
      const std::string_view message = *state.blobs.front().bytes;
      answers.push_back(rounds->run({learner.prepare(rows), n, memos[n]}, message, {}));
      ShardMemo empty;
      ASSERT_TRUE(rounds->run({learner.prepare(rows), n, empty}, message, {}) == answers.back());
      EXPECT_THROW((void)rounds->run({learner.prepare(rows), kShards, empty}, message, {}), Error);
    }
    state = rounds->merge(
        state.blobs, std::vector<std::string_view>(answers.begin(), answers.end()), 0);
  }
  EXPECT_EQ(fit_record_defect(state.result->delta, learner, {}), "");
  EXPECT_LT(state.result->loss, 1.1 * whole);
}

TEST_P(BoostedTrees, ConstantInputsGiveOnlyLeaves) {
  std::ranges::fill(values(), 0.0F);
  const Forest forest = TreeParameters::decode(fit_record().parameters).forest;
  EXPECT_EQ(forest.nodes(), forest.trees());
}

TEST_P(BoostedTrees, RejectMalformedParametersAndSettings) {
  const TreeParameters valid = TreeParameters::decode(fit_record().parameters);
  std::vector broken(6, valid);
  broken[0].forest.features[0] = 1000;
  broken[1].forest.features.back() = 0;
  broken[2].forest.values[0] = NAN;
  broken[3].forest.values.pop_back();
  broken[4].statistics.push_back(0);
  broken[5].bias.clear();
  const TreeLearner learner(config);
  for (const TreeParameters& parameters : broken) {
    EXPECT_FALSE(learner.accepts(parameters.encode()));
  }
  for (const char* const name : {"depth", "bins", "folds", "outputs", "row_width", "rows_max"}) {
    nlohmann::json settings = learner.settings();
    settings.at(name) = 0;
    EXPECT_THROW((void)TreeLearner::from_settings(settings), Error) << name;
  }
}

TEST(Forests, HaveALimitedDepth) {
  Forest chain = {{Forest::kLeaf}, {0}};
  for (std::uint32_t depth = 0; depth <= kTreeDepthMax; ++depth) {
    ASSERT_TRUE(chain.is_valid(1));
    const float input = 100;
    double sum = 0;
    PackedForest(chain, 1).add_to(&input, 1, 1, &sum);
    EXPECT_EQ(sum, depth);
    chain.features.back() = 0;
    chain.append({{Forest::kLeaf, Forest::kLeaf}, {-1, static_cast<float>(depth + 1)}});
  }
  EXPECT_FALSE(chain.is_valid(1));
}

}  // namespace
}  // namespace gradmill::ml
