#include "pipeline/evaluate/promotion.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "model/formats/small_model.h"

namespace gradmill::pipeline {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

/// The candidate m@2 has a higher error than the incumbent m@1, but a better F1 score.
class PromotionRule : public testing::Test {
 protected:
  static VersionSummary summary(std::uint32_t number, double error, double f1) {
    VersionSummary version;
    version.model = "m";
    version.version = number;
    version.labels = {"no", "yes"};
    version.metric = "error";
    version.metrics = {{"error", error}, {"f1", f1}};
    version.validation_key = "rows";
    return version;
  }
  Promotion check(bool force = false) {
    const auto find = [&](const std::string& name) {
      return name == "m@champion" ? incumbent_ : candidate_;
    };
    const auto file = [](const BlobRef&) {
      return make_blob(formats::file_bytes(formats::zero_model({1, 2})));
    };
    return check_promotion({.version = find, .blob = file}, {"m@staging", "champion", force});
  }
  /// Returns the note, the warning or the refusal.
  std::string verdict() try {
    const Promotion promotion = check();
    return promotion.notes.empty() ? promotion.warnings.at(promotion.warnings.size() - 1).message
                                   : promotion.notes.front();
  } catch (const Error& error) {
    return "refused: " + error.diagnostic().message;
  }

  VersionSummary incumbent_ = summary(1, 0.1, 0.5);
  VersionSummary candidate_ = summary(2, 0.2, 0.7);
};

TEST_F(PromotionRule, RefusesAWorseVersionUnlessForced) {
  EXPECT_THAT(verdict(), StartsWith("refused: m@2 is worse than m@1 by error"));
  EXPECT_FALSE(check(true).incumbent);
}

TEST_F(PromotionRule, AcceptsATieAndPinsBothVersions) {
  candidate_.metrics = incumbent_.metrics;
  EXPECT_EQ(check().reference, "m@2");
  EXPECT_EQ(check().incumbent, 1U);
}

TEST_F(PromotionRule, UsesOnlyTheCandidatesMetric) {
  candidate_.metric = "f1";
  EXPECT_EQ(verdict(), "f1 on the same validation rows: 0.7 for m@2, 0.5 for m@1");
  incumbent_.metrics.erase("f1");
  EXPECT_THAT(verdict(), HasSubstr("not comparable: f1 is not available"));
  candidate_.positive_class = "no";
  EXPECT_THAT(verdict(), HasSubstr("not comparable: their positive classes differ"));
  EXPECT_EQ(check().warnings.front().code, "positive_class_changed");
}

TEST_F(PromotionRule, AcceptsScoresFromOtherOrUnknownRows) {
  candidate_.validation_key = "more rows";
  EXPECT_THAT(verdict(), HasSubstr("not comparable: they were not validated on the same rows"));
  candidate_.validation_key = incumbent_.validation_key = "";
  EXPECT_EQ(check().warnings.at(0).code, "not_comparable");
}

TEST_F(PromotionRule, AnOptimisticScoreCanOnlyLose) {
  candidate_.is_optimistic = true;
  EXPECT_THAT(verdict(), StartsWith("refused"));
  incumbent_.is_optimistic = true;
  EXPECT_THAT(verdict(), HasSubstr("not comparable: m@1 may have been trained"));
  candidate_.metrics["error"] = 0;
  EXPECT_THAT(verdict(), HasSubstr("not comparable: m@2 may have been trained"));
}

TEST_F(PromotionRule, ALeakDoesNotWinAgainstAnHonestVersion) {
  incumbent_.suspects_leak = true;
  EXPECT_THAT(verdict(), HasSubstr("not comparable: m@1 has a suspected target leak"));
  candidate_.suspects_leak = true;
  EXPECT_THAT(verdict(), HasSubstr("refused: m@2 is worse than m@1"));
}

}  // namespace
}  // namespace gradmill::pipeline
