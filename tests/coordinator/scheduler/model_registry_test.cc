#include "coordinator/scheduler/registry/model_registry.h"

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

TEST_F(ModelRegistryTest, PromotesOnlyOverTheVersionThatWasCompared) {
  EXPECT_EQ(registry_.promote("letters@2", "champion", false, 9, 1).change, AliasChange::kPromoted);
  EXPECT_EQ(registry_.promote("letters@2", "champion", false, 9, 1).from, 2U);
  EXPECT_EQ(refusal(ErrorCode::kInvalidInput,
                    [&] { return registry_.promote("letters@3", "champion", false, 9, 1); }),
            "the alias champion of the model 'letters' now points to version 2, not 1");
  EXPECT_EQ(registry_.promote("letters@3", "champion", true, 9).change, AliasChange::kForced);
  EXPECT_EQ(champion(), 3U);
}

TEST_F(ModelRegistryTest, ANewAliasLeavesTheChampion) {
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

TEST_F(ModelRegistryTest, OldVersionsExcludeTheNewestAndTheAliased) {
  ModelRegistry registry;
  for (int n = 0; n < 5; ++n) {
    add(registry, "letters", 0.1);
  }
  registry.promote("letters@3", "canary", true, 0);
  ASSERT_EQ(registry.old_versions(2).size(), 1U);
  EXPECT_EQ(registry.old_versions(2)[0].version, 2U);
  EXPECT_EQ(registry.old_versions(1).size(), 2U);
}

TEST_F(ModelRegistryTest, ForgetsAModelButNotItsVersionNumbers) {
  const std::uint32_t next = registry_.at("letters").last + 1;
  ModelRegistry restored;
  restored.restore(registry_.remove_model("letters"));
  EXPECT_TRUE(restored.models().empty());
  EXPECT_EQ(add(restored, "letters", 0.1), next);
  EXPECT_NE(refusal(ErrorCode::kNotFound, [&] { return registry_.resolve("letters").version; }),
            "");
  EXPECT_EQ(registry_.models().size(), 1U);
  EXPECT_EQ(add(registry_, "letters", 0.1), next);
}

TEST_F(ModelRegistryTest, FindsAVersionByItsFile) {
  EXPECT_TRUE(registry_.with_file({sha256("y"), 1}).empty());
  ModelVersion version = version_of("other", 0.1, 'y');
  registry_.add(version);
  EXPECT_EQ(registry_.with_file({sha256("y"), 1}).at(0)->model, "other");
}

}  // namespace
}  // namespace gradmill::coordinator
