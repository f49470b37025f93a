#include "coordinator/registry/model_registry.h"

#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

ModelVersion version_of(const std::string& model, std::optional<double> error, char content = 'x') {
  ModelVersion version;
  version.model = model;
  version.row_width = 16;
  version.outputs = 26;
  version.members = {{"mlp", {"16-24-26"}, 1, 1}};
  version.file = {sha256(std::string(1, content)), 1};
  version.lineage.validation_error = error;
  version.lineage.rule = {{"optimizer", "adam"}};
  version.created_ms = 5;
  return version;
}

std::uint32_t add(ModelRegistry& registry, const std::string& model, std::optional<double> error) {
  ModelVersion version = version_of(model, error);
  registry.add(version);
  return version.version;
}

template <class Call>
std::string refusal(ErrorCode code, const Call& call) {
  try {
    static_cast<void>(call());
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), code);
    return error.what();
  }
  return "";
}

class ModelRegistryTest : public testing::Test {
 protected:
  ModelRegistryTest() {
    add(registry_, "letters", 0.3);
    add(registry_, "letters", 0.2);
    add(registry_, "letters", 0.4);
    add(registry_, "digits", std::nullopt);
  }
  std::uint32_t champion() { return registry_.resolve("letters").version; }
  ModelRegistry registry_;
};

TEST_F(ModelRegistryTest, ModelsAreCopyOnWrite) {
  const ModelRegistry copy = registry_;
  registry_.promote("letters@2", "champion", false, 9);
  registry_.remove_version("letters", 1, 9);
  add(registry_, "added", 0.1);
  EXPECT_EQ(champion(), 2U);
  EXPECT_EQ(copy.resolve("letters").version, 1U);
  EXPECT_EQ(copy.models().size(), 2U);
  EXPECT_EQ(&copy.at("digits"), &registry_.at("digits"));
}

TEST_F(ModelRegistryTest, TheFirstVersionIsTheChampion) {
  EXPECT_EQ(champion(), 1U);
  EXPECT_EQ(registry_.resolve("letters@champion").version, 1U);
  EXPECT_EQ(registry_.resolve("letters@3").lineage.validation_error, 0.4);
  EXPECT_EQ(registry_.at("letters").history,
            (std::vector{AliasMove{5, "champion", 0, 1, AliasChange::kRegistered}}));
}

TEST_F(ModelRegistryTest, ErrorsListTheAlternatives) {
  const auto resolve = [&](const char* text) {
    return refusal(ErrorCode::kNotFound, [&] { return registry_.resolve(text).version; });
  };
  EXPECT_EQ(resolve("letterz"), "no such model 'letterz'; available: 'digits', 'letters'");
  EXPECT_EQ(resolve("letters@9"), "the model 'letters' has no version 9; available: 1, 2, 3");
  EXPECT_EQ(resolve("digits@best"), "the model 'digits' has no alias 'best'; available: champion");
}

TEST_F(ModelRegistryTest, ASuspectedLeakNeitherWinsNorBlocksAPromotion) {
  ModelVersion leaky = version_of("letters", 0.0);
  leaky.lineage.suspects_leak = true;
  registry_.add(leaky);
  EXPECT_EQ(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("letters@4", "champion", false, 9); }),
            "letters@4 has a suspected target leak, unlike letters@1, which is champion; use "
            "--force to promote it anyway");
  registry_.promote("letters@4", "champion", true, 9);
  EXPECT_EQ(registry_.promote("letters@3", "champion", false, 9).to, 3U);
}

// All clients of the name send rows of its features, and know its classes.
TEST_F(ModelRegistryTest, PromotesAModelOfOtherDataOnlyByForce) {
  ModelVersion other = version_of("letters", 0.0);
  other.labels = {"another"};
  registry_.add(other);
  EXPECT_EQ(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("letters@4", "champion", false, 9); }),
            "letters@4 differs in its features or outputs from letters@1, which is champion; use "
            "--force to promote it anyway");
  EXPECT_EQ(registry_.promote("letters@4", "champion", true, 9).to, 4U);
}

TEST_F(ModelRegistryTest, PromotesAcrossBackbonesButNotAcrossKindsOfInput) {
  const auto add_head = [&](InputKind input, std::uint32_t width, double error) {
    ModelVersion version = version_of("head", error);
    version.row_width = width;
    version.backbone = BackboneInfo{.input = input, .embedding = width};
    version.has_encoder = input != InputKind::kImage;
    registry_.add(version);
  };
  add_head(InputKind::kImage, 384, 0.3);
  add_head(InputKind::kText, 384, 0.1);
  add_head(InputKind::kImage, 2048, 0.2);
  EXPECT_NE(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("head@2", "champion", false, 9); }),
            "");
  EXPECT_EQ(registry_.promote("head@3", "champion", false, 9).to, 3U);
}

TEST_F(ModelRegistryTest, PromotesOnlyWhatIsBetter) {
  EXPECT_EQ(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("letters@3", "champion", false, 9); }),
            "the validation error of letters@3 (0.4) is not lower than that of letters@1 (0.3), "
            "which is champion; use --force to promote it anyway");
  EXPECT_EQ(champion(), 1U);
  EXPECT_EQ(registry_.promote("letters@2", "champion", false, 9).change, AliasChange::kPromoted);
  EXPECT_EQ(champion(), 2U);
  EXPECT_EQ(registry_.promote("letters@2", "champion", false, 9).from, 2U) << "it stood there";
  EXPECT_EQ(registry_.promote("letters@3", "champion", true, 9).change, AliasChange::kForced);
  EXPECT_EQ(champion(), 3U);
}

TEST_F(ModelRegistryTest, AnEqualOrUnknownErrorIsNotBetter) {
  EXPECT_EQ(add(registry_, "letters", 0.3), 4U);
  EXPECT_EQ(add(registry_, "letters", std::nullopt), 5U);
  for (const char* reference : {"letters@4", "letters@5"}) {
    EXPECT_NE(refusal(ErrorCode::kInvalidInput,
                      [&] { return registry_.promote(reference, "champion", false, 9); }),
              "");
  }
  EXPECT_EQ(registry_.promote("letters@5", "champion", true, 9).to, 5U);
}

TEST_F(ModelRegistryTest, IgnoresImportedMetrics) {
  for (const double accuracy : {0.5, 0.9}) {
    ModelVersion imported = version_of("fraud", std::nullopt);
    imported.lineage.metric = "balanced_accuracy";
    imported.lineage.metrics = {{"balanced_accuracy", accuracy}};
    registry_.add(imported);
  }
  EXPECT_NE(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("fraud@2", "champion", false, 9); }),
            "");
}

TEST_F(ModelRegistryTest, AVersionDoesNotWinByChangingThePositiveClass) {
  ModelVersion version = version_of("fraud", 0.1);
  version.labels = {"no", "yes"};
  version.lineage.metric = "f1";
  version.lineage.metrics = {{"f1", 0.5}, {"f1 of no", 0.9}, {"f1 of yes", 0.5}};
  ModelVersion other = version;
  other.positive_class = 0;
  other.lineage.metrics["f1"] = 0.9;
  registry_.add(version);
  registry_.add(other);
  EXPECT_NE(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("fraud@2", "champion", false, 9); }),
            "");
}

TEST_F(ModelRegistryTest, AVersionDoesNotWinByChangingTheMetric) {
  const auto add_with = [&](const std::string& metric, double error, double balanced) {
    ModelVersion version = version_of("fraud", error);
    version.lineage.metric = metric;
    version.lineage.metrics = {{"balanced_accuracy", balanced}};
    registry_.add(version);
  };
  const auto refusal_of = [&](const char* reference) {
    return refusal(ErrorCode::kInvalidInput,
                   [&] { return registry_.promote(reference, "champion", false, 9); });
  };
  add_with("balanced_accuracy", 0.2, 0.85);
  add_with("", 0.1, 0.6);
  add_with("", 0.1, 0.85);
  add_with("balanced_accuracy", 0.3, 0.9);
  EXPECT_EQ(refusal_of("fraud@2"),
            "fraud@1, which is champion, is ranked by balanced_accuracy (0.85), and the value for "
            "fraud@2 is lower (0.6); use --force to promote it anyway");
  EXPECT_EQ(refusal_of("fraud@3"), "") << "as good by the one, and better by the other";
  EXPECT_EQ(refusal_of("fraud@4"),
            "fraud@3, which is champion, is ranked by error (0.1), and the value for fraud@4 is "
            "higher (0.3); use --force to promote it anyway");

  ModelVersion guessing = version_of("fraud", 0.05);
  guessing.lineage.metrics = {{"balanced_accuracy", 0.5}};
  guessing.lineage.warning = "it is no better than guessing";
  registry_.add(guessing);
  registry_.promote("fraud@5", "champion", true, 9);
  EXPECT_EQ(refusal_of("fraud@4"), "");
}

TEST_F(ModelRegistryTest, ANewAliasNeedsNoComparison) {
  EXPECT_EQ(registry_.promote("letters@3", "canary", false, 9).from, 0U);
  EXPECT_EQ(registry_.resolve("letters@canary").version, 3U);
  EXPECT_EQ(champion(), 1U);
}

TEST_F(ModelRegistryTest, RollsBackStepByStep) {
  registry_.promote("letters@2", "champion", false, 9);
  registry_.promote("letters@3", "champion", true, 9);
  EXPECT_EQ(registry_.roll_back("letters", "champion", 3, 9).to, 2U);
  EXPECT_EQ(registry_.roll_back("letters", "champion", 2, 9).to, 1U);
  EXPECT_NE(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.roll_back("letters", "champion", 1, 9); }),
            "");
  EXPECT_EQ(champion(), 1U);
}

TEST_F(ModelRegistryTest, ASecondCallDoesNotRollBackFurther) {
  registry_.promote("letters@2", "champion", false, 9);
  registry_.promote("letters@3", "champion", true, 9);
  registry_.roll_back("letters", "champion", 3, 9);
  EXPECT_EQ(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.roll_back("letters", "champion", 3, 9); }),
            "the alias champion of the model 'letters' now points to version 2, not 3");
}

TEST_F(ModelRegistryTest, FindsTheVersionOfAModelThatHasAFile) {
  ModelVersion trained = *registry_.share("letters@1");
  trained.file = {sha256("t"), 1};
  trained.lineage.job = "j";
  registry_.add(trained);
  EXPECT_EQ(registry_.with_file("letters", {sha256("x"), 1})->version, 1U);
  EXPECT_EQ(registry_.with_file("letters", {sha256("t"), 1})->version, 4U);
  EXPECT_EQ(registry_.with_file("letters", {sha256("z"), 1}), nullptr);
  EXPECT_EQ(registry_.with_file("none", {sha256("x"), 1}), nullptr);
}

TEST_F(ModelRegistryTest, DistinguishesJobsWithTheSameId) {
  for (const std::int64_t ended_ms : {7, 8}) {
    ModelVersion version = *registry_.share("letters@1");
    version.lineage.job = "j";
    version.created_ms = ended_ms;
    registry_.add(version);
  }
  EXPECT_EQ(registry_.version_by("letters", "j", 7), 4U);
  EXPECT_EQ(registry_.version_by("letters", "j", 8), 5U);
  EXPECT_EQ(registry_.version_by("letters", "", 5), std::nullopt) << "imported ones have no job";
  EXPECT_EQ(registry_.version_by("digits", "j", 8), std::nullopt);
  EXPECT_EQ(registry_.version_by("none", "j", 8), std::nullopt);
  registry_.remove_version("letters", 5, 9);
  EXPECT_EQ(registry_.version_by("letters", "j", 8), std::nullopt);
}

TEST_F(ModelRegistryTest, AliasesOutliveTheirHistory) {
  registry_.promote("letters@2", "champion", false, 9);
  for (std::size_t n = 0; n < kHistoryMax; ++n) {
    registry_.promote(n % 2 == 0 ? "letters@1" : "letters@3", "candidate", true, 9);
  }
  EXPECT_EQ(registry_.aliases("letters").history.size(), kHistoryMax);
  ModelRegistry again;
  for (const std::uint32_t number : {1U, 2U, 3U}) {
    again.restore(registry_.resolve("letters@" + std::to_string(number)));
  }
  again.restore(registry_.aliases("letters"));
  for (ModelRegistry* const registry : {&registry_, &again}) {
    EXPECT_EQ(registry->resolve("letters").version, 2U);
    EXPECT_EQ(registry->roll_back("letters", "champion", 2, 9).to, 1U);
  }
}

TEST_F(ModelRegistryTest, RollsBackPastDeletedVersions) {
  registry_.promote("letters@2", "champion", false, 9);
  registry_.promote("letters@3", "champion", true, 9);
  registry_.remove_version("letters", 2, 9);
  EXPECT_EQ(registry_.roll_back("letters", "champion", 3, 9).to, 1U);
}

TEST_F(ModelRegistryTest, KeepsVersionsWithAnAlias) {
  EXPECT_EQ(
      refusal(ErrorCode::kInvalidInput, [&] { return registry_.remove_version("letters", 1, 9); }),
      "version 1 of the model 'letters' has the alias champion; promote another version to that "
      "alias first, or delete the whole model");
  EXPECT_EQ(registry_.at("letters").versions.size(), 3U);
}

TEST_F(ModelRegistryTest, NeverReusesAVersionNumber) {
  registry_.remove_version("letters", 3, 9);
  EXPECT_EQ(add(registry_, "letters", 0.1), 4U);
  EXPECT_EQ(registry_.at("letters").history.back().change, AliasChange::kDeleted);
  registry_.remove_version("letters", 4, 9);

  ModelRegistry again;
  for (std::uint32_t number : {1U, 2U}) {
    again.restore(registry_.resolve("letters@" + std::to_string(number)));
  }
  again.restore(registry_.aliases("letters"));
  EXPECT_EQ(add(again, "letters", 0.1), 5U);
  EXPECT_EQ(again.resolve("letters").version, 1U);
}

TEST_F(ModelRegistryTest, ForgetsAModel) {
  registry_.remove_model("letters");
  EXPECT_NE(refusal(ErrorCode::kNotFound, [&] { return registry_.resolve("letters").version; }),
            "");
  EXPECT_EQ(registry_.models().size(), 1U);
  EXPECT_EQ(add(registry_, "letters", 0.1), 1U);
}

TEST_F(ModelRegistryTest, FindsAVersionByItsFile) {
  EXPECT_TRUE(registry_.with_file({sha256("y"), 1}).empty());
  ModelVersion version = version_of("other", 0.1, 'y');
  registry_.add(version);
  EXPECT_EQ(registry_.with_file({sha256("y"), 1}).at(0)->model, "other");
}

}  // namespace
}  // namespace gradmill::coordinator
