#include "ml/ensemble/portfolio.h"

#include <cmath>
#include <functional>
#include <list>
#include <ranges>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/ensemble/ensemble_selection.h"
#include "ml/learners/mlp/growth.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

/// Runs the schedule of a regression job whose fits each predict one row with the target 0.
class PortfolioJob : public testing::Test {
 protected:
  /// `error_of` gives a candidate's prediction, or NaN to let it diverge.
  void run(const std::function<double(std::uint32_t)>& error_of, std::uint32_t best_epoch = 10) {
    records.clear();
    done.clear();
    double work = 0;
    for (Stage stage; !(stage = next_stage(portfolio, done)).fits.empty();) {
      for (const FitSpec& spec : stage.fits) {
        const TrainingConfig rule = config_of(spec.candidate);
        const std::string network(network_bytes(rule), '\0');
        const double error = error_of(spec.candidate);
        const HeldOut held_out = {{spec.fold}, {0}, {}, {error}};
        done.push_back(decode_fit_record(records.emplace_back(encode_fit_record(
            std::isnan(error) ? FitRecord{spec}
                              : FitRecord{spec, best_epoch, held_out, network}))));
        work += fit_work(rule, 100);
      }
      ASSERT_LE(done.size(), stage.fit_count);
      ASSERT_LE(stage.fit_count, fit_count_max(portfolio));
    }
    EXPECT_LE(work, job_work_max(portfolio, 100));
    selection = select_ensemble(portfolio, done);
    members = assemble_ensemble(portfolio, done, selection);
  }

  [[nodiscard]] TrainingConfig config_of(std::uint32_t candidate) const {
    return dynamic_cast<const MlpLearner&>(*portfolio.candidate(candidate)).config();
  }

  [[nodiscard]] std::vector<MemberSpec> networks() const {
    std::vector<MemberSpec> specs;
    for (const WeightedMember& weighted : members) {
      specs.push_back(dynamic_cast<const MlpMember&>(*weighted.member).spec());
    }
    return specs;
  }

  const TrainingConfig base = {.topology = {{2, 128, 128, 1}},
                               .objective = Objective::kSquaredError,
                               .optimizer = Optimizer::kAdam,
                               .learning_rate = 0.01,
                               .epochs = 10,
                               .members = 4};
  const LearnerPtr learner = std::make_shared<MlpLearner>(base);
  Portfolio portfolio = {.candidates = {learner, learner, learner}, .pilot_folds = 2};
  std::list<std::string> records;  // The members of `done` point into them.
  std::vector<FitRecord> done;
  Selection selection;
  std::vector<WeightedMember> members;
};

TEST_F(PortfolioJob, OneCandidateTrainsAllFoldsAtOnce) {
  portfolio = {.candidates = {learner}};
  EXPECT_EQ(next_stage(portfolio, {}).fits.size(), 4U);
  run([](std::uint32_t) { return 2; });
  EXPECT_EQ(done.size(), fit_count_max(portfolio));
  EXPECT_EQ(networks(), std::vector(4, member_spec(base)));
  EXPECT_EQ(selection.candidates.at(0).loss, 2);
}

TEST_F(PortfolioJob, CompletesOnlyUsefulCandidatesAndCancelsTheirErrors) {
  run([](std::uint32_t candidate) { return std::vector{50, 1, -3}.at(candidate); });
  EXPECT_EQ(done.size(), 2U + 4 + 4);
  ASSERT_EQ(members.size(), 8U);
  EXPECT_EQ(members.front().weight, 0.75);
  EXPECT_EQ(members.back().weight, 0.25);
  EXPECT_EQ(selection.out_of_fold.outputs, std::vector(4, 0.0));
  for (; !done.empty(); done.pop_back()) {
    EXPECT_FALSE(assemble_ensemble(portfolio, done, select_ensemble(portfolio, done)).empty())
        << "an unfinished job has a model";
  }
}

TEST_F(PortfolioJob, GrowsOnlyWhileImprovingAndKeepsOnlyAClearGain) {
  portfolio.may_grow = true;
  const auto with_grown = [](double error) {
    return [error](std::uint32_t candidate) { return candidate == 3 ? error : 1.0 + candidate; };
  };
  run(with_grown(0.5), 5);
  EXPECT_EQ(done.size(), 6U + 2);
  run(with_grown(0.99));
  EXPECT_EQ(done.size(), 6U + 1 + 2);
  EXPECT_EQ(networks().at(0).topology, base.topology);
  run(with_grown(0.5));
  EXPECT_EQ(done.size(), 6U + 4);
  EXPECT_EQ(networks().at(0).topology.units[1], 256U);
}

TEST_F(PortfolioJob, GrowsStepByStepUntilAStepGainsLittle) {
  portfolio.may_grow = true;
  portfolio.growth_steps = 4;
  portfolio.members_max = 3;
  for (const bool is_temporal : {false, true}) {
    portfolio.is_temporal = is_temporal;
    run(
        [](std::uint32_t candidate) {
          return candidate % 3 == 1 ? std::vector{1.0, 0.5, 0.2, 0.199}.at(candidate / 3) : 9;
        },
        /*best_epoch=*/100);
    EXPECT_EQ(done.size(), is_temporal ? 6U + 3 : 12U + 1);
    EXPECT_EQ(networks(), std::vector(3, member_spec(config_of(10))));
    EXPECT_GT(fit_work(config_of(10), 1), 2 * fit_work(config_of(7), 1));
  }
}

TEST_F(PortfolioJob, FurtherCandidatesExtendTheJobWithoutThemAndMayDiverge) {
  const auto error_of = [](std::uint32_t candidate) {
    return candidate == 8 ? 0.1 : candidate % 2 == 1 ? NAN : 1.0;
  };
  const auto specs = [&] {
    return done | std::views::transform(&FitRecord::spec) | std::ranges::to<std::vector>();
  };
  for (const bool is_temporal : {false, true}) {
    portfolio = {.candidates = {3, learner}, .pilot_folds = 2, .is_temporal = is_temporal};
    run(error_of);
    const std::vector<FitSpec> shorter = specs();
    portfolio.candidates.resize(3 + 4, std::make_shared<MlpLearner>(grown_config(base)));
    portfolio.further = 4;
    run(error_of);
    EXPECT_TRUE(std::ranges::starts_with(specs(), shorter));
    EXPECT_EQ(networks(), std::vector(4, member_spec(config_of(8))));

    // A stopped job has the model of its complete candidates.
    std::vector<double> before;
    for (std::size_t fits = shorter.size(); fits <= done.size(); ++fits) {
      const std::vector<double> outputs =
          select_ensemble(portfolio, std::span(done).first(fits)).out_of_fold.outputs;
      EXPECT_TRUE(may_change_model(portfolio, done[fits - 1].spec) || outputs == before) << fits;
      EXPECT_TRUE(before.empty() || outputs.front() <= before.front());
      before = outputs;
    }
    EXPECT_EQ(before.front(), 0.1);
  }
}

TEST_F(PortfolioJob, ATemporalJobIsScoredOnItsLatestRowsAndRefitted) {
  portfolio.is_temporal = true;
  run([](std::uint32_t candidate) { return 3 - candidate; }, 7);
  EXPECT_EQ(done.size(), 3U + 4);
  EXPECT_EQ(done.back().spec, (FitSpec{.candidate = 2, .fold = 3}));
  EXPECT_EQ(selection.out_of_fold.rows, std::vector{portfolio.folds()});
  EXPECT_EQ(members.size(), 4U);
}

TEST_F(PortfolioJob, RejectsDefectiveRecords) {
  run([](std::uint32_t) { return 1; });
  FitRecord& record = done.front();
  const std::string valid = encode_fit_record(record);
  EXPECT_EQ(fit_record_defect(valid, *learner, {}), "");
  EXPECT_NE(fit_record_defect(valid, *learner, {.fold = 1}), "");
  EXPECT_NE(fit_record_defect(valid + valid, *learner, {}), "");
  EXPECT_NE(fit_record_defect(valid.substr(0, 60), *learner, {}), "");
  record.held_out.outputs = {NAN};
  EXPECT_EQ(fit_record_defect(encode_fit_record(record), *learner, {}), "it is not finite");
  record.held_out.outputs = {};
  EXPECT_NE(fit_record_defect(encode_fit_record(record), *learner, {}), "");
}

TEST(TemperatureScaling, MatchesTheWeightedFrequencyAndScalesOnlyTheLastLayer) {
  const TrainingConfig rule = {.topology = {{1, 1, 2}}, .epochs = 1, .members = 2};
  const std::string ones = bytes_from<float>(std::vector(6, 1.0F));
  const std::vector<FitRecord> done = {{{}, 1, {{0, 2}, {0, 1}, {3, 1}, {3, 0, 3, 0}}, ones}};
  const Portfolio portfolio = {.candidates = {std::make_shared<MlpLearner>(rule)}};
  const Selection selection = select_ensemble(portfolio, done);
  EXPECT_NEAR(selection.out_of_fold.outputs.at(0), 0.75, 1e-3);
  const MemberPtr member = assemble_ensemble(portfolio, done, selection).at(0).member;
  const auto parameters =
      parameters_from<float>(dynamic_cast<const MlpMember&>(*member).parameters());
  for (std::size_t n = 0; n < 6; ++n) {
    EXPECT_NEAR(parameters.at(n), n < 2 ? 1 : std::log(3) / 3, 1e-3);
  }
}

TEST(TemperatureScaling, IsBoundedForSeparableAndForWrongPredictions) {
  HeldOut right = {{0}, {0}, {}, {2, 0}};
  HeldOut wrong = {{0}, {1}, {}, {900, 0}};
  EXPECT_NEAR(calibrate(right), 2, 0.02);
  EXPECT_NEAR(calibrate(wrong), 0.25, 0.02);
}

}  // namespace
}  // namespace gradmill::ml
