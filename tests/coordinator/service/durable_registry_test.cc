#include "coordinator/service/durable_registry.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "base/blob_loader.h"
#include "base/error.h"
#include "coordinator/service/memory_store.h"
#include "coordinator/service/model_building.h"
#include "ml/shard.h"
#include "model/formats/model_file.h"
#include "model/formats/shard_blob.h"
#include "model/formats/small_model.h"

namespace gradmill::coordinator {
namespace {

constexpr std::int64_t kEnded = 1'700'000'000'000;

/// Rows of two features, whose labels are the classes 0 and 1 in turn.
Blob rows_blob() {
  ml::Shard shard;
  shard.rows = 6;
  shard.features = 2;
  shard.classes = 2;
  shard.values = std::vector<std::uint8_t>(12, 1);
  shard.labels = {0, 1, 0, 1, 0, 1};
  return make_blob(formats::encode_shard(shard));
}

/// All parameters are 0, so that every row is of the class 0.
Blob weights_of(const ml::Topology& topology) {
  return make_blob(std::string(ml::parameter_count(topology) * sizeof(float), '\0'));
}

Record end_of(const std::string& job, JobState state) {
  StateChanged moved;
  moved.job = job;
  moved.state = state;
  moved.ended_ms = kEnded;
  return moved;
}

class DurableRegistryTest : public testing::Test {
 protected:
  DurableRegistryTest() {
    spdlog::set_level(spdlog::level::off);
    auto specification = std::make_shared<JobSpecification>();
    specification->rounds()->rule.topology.units = {2, 3, 2};
    specification->rounds()->rounds = 2;
    specification->shards = {rows_.ref};
    specification->training().validation = {rows_.ref};
    trained_.specification = specification;
    trained_.round = 2;
    weights_ = weights_of(specification->rounds()->rule.topology);
    trained_.results = {weights_.ref};
    trained_.errors = {{1, 0.75}, {2, 0.5}};
  }

  ModelAdded build() {
    return trained_version(trained_,
                           job::assemble_model(trained_, loader_of({rows_, weights_})),
                           {.model = "letters"},
                           {});
  }

  /// Returns the record of a job's success, with its model version attached.
  Record success_of(const std::string& job) {
    trained_.job = job;
    const auto added = std::make_shared<ModelAdded>(build());
    added->version.created_ms = kEnded;
    Record record = end_of(job, JobState::kSucceeded);
    std::get<StateChanged>(record).version = added;
    return record;
  }

  void change(const std::function<std::vector<Record>(ModelRegistry&)>& edit) {
    store_.commit(registry_.stage(edit));
    registry_.publish();
  }

  /// Counts the durable models.
  [[nodiscard]] std::size_t models() const { return registry_.registry()->models().size(); }

  const Blob rows_ = rows_blob();
  Blob weights_;
  job::TrainingOutputs trained_{"", {}, {}, {}};
  MemoryStore store_;
  BlobRepository blobs_{store_};
  DurableRegistry registry_{blobs_};
};

TEST_F(DurableRegistryTest, ASuccessAndItsVersionAreOneCommit) {
  std::vector<Record> records = {success_of("a"), end_of("b", JobState::kFailed)};
  registry_.complete(records);
  ASSERT_EQ(records.size(), 5U);
  EXPECT_EQ(std::get<ResultTaken>(records[4]).job, "a");
  EXPECT_EQ(std::get<StateChanged>(records[0]).job, "a");
  EXPECT_EQ(std::get<StateChanged>(records[1]).job, "b");
  EXPECT_EQ(std::get<ModelAdded>(records[2]).version.lineage.job, "a");
  EXPECT_TRUE(std::get<ModelAliases>(records[3]).stations.empty()) << "no better than chance";
  EXPECT_EQ(models(), 0U) << "it is not durable yet";
  EXPECT_EQ(registry_.registered("letters", "a", kEnded), "");
  store_.commit(std::vector<Record>{records[2], records[3]});
  registry_.publish();
  const auto version = registry_.resolve("letters@1");
  EXPECT_EQ(registry_.file(version->file)->bytes, registry_.file(version->file)->bytes);
  EXPECT_EQ(version->version, 1U);
  EXPECT_EQ(registry_.registered("letters", "a", kEnded), "letters@1");
  EXPECT_EQ(registry_.registered("letters", "b", kEnded), "");
  const std::optional<Blob> file = registry_.file(version->file);
  ASSERT_TRUE(file);
  EXPECT_EQ(file->ref, version->file);
  EXPECT_EQ(formats::parameters_of(formats::decode_model(*file->bytes, "file")), *weights_.bytes);
}

TEST_F(DurableRegistryTest, AJobWithoutAVersionRegistersNone) {
  std::vector<Record> records = {end_of("a", JobState::kSucceeded)};
  registry_.complete(records);
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(std::get<StateChanged>(records[0]).state, JobState::kSucceeded);
  registry_.publish();
  EXPECT_EQ(models(), 0U);
}

TEST_F(DurableRegistryTest, HidesAChangeUntilItIsDurable) {
  std::vector<Record> records = {success_of("a")};
  registry_.complete(records);
  store_.commit(std::vector<Record>{records[1], records[2]});
  registry_.publish();
  const auto remove = [](ModelRegistry& registry) -> std::vector<Record> {
    registry.remove_model("letters");
    return {ModelRemoved{"letters"}};
  };
  EXPECT_EQ(registry_.stage(remove).size(), 1U);
  EXPECT_EQ(models(), 1U);
  registry_.publish();
  EXPECT_EQ(models(), 0U);
}

TEST_F(DurableRegistryTest, KeepsASharedFileUntilItsLastVersionIsDeleted) {
  const ModelAdded built = build();
  for (const char* const name : {"dev", "prod"}) {
    change([&](ModelRegistry& registry) -> std::vector<Record> {
      ModelAdded added = built;
      added.version.model = name;
      registry.add(added.version);
      return {added};
    });
  }
  std::vector<bool> found;
  for (const char* const name : {"dev", "prod"}) {
    change([&](ModelRegistry& registry) -> std::vector<Record> {
      registry.remove_model(name);
      return {ModelRemoved{name}};
    });
    found.push_back(registry_.file(built.file.ref).has_value());
  }
  EXPECT_EQ(found, (std::vector{true, false}));
}

TEST_F(DurableRegistryTest, NamesTheVersionWhoseFileIsLost) {
  std::vector<Record> records = {success_of("a")};
  registry_.complete(records);
  registry_.publish();
  try {
    static_cast<void>(registry_.file(registry_.resolve("letters@1")->file));
    FAIL();
  } catch (const Error& error) {
    EXPECT_STREQ(error.what(),
                 "the file of letters@1 is missing or corrupt in the store; import a copy or "
                 "restore a backup");
  }
}

using ModelBuildingTest = DurableRegistryTest;

TEST_F(ModelBuildingTest, WarnsIfTheLastRoundIsFarWorseThanTheBest) {
  trained_.errors = {{1, 0}, {2, 1}};
  EXPECT_NE(build().version.lineage.warning.find("far worse than its best"), std::string::npos);
}

TEST_F(ModelBuildingTest, RecordsTheErrorAndConfusionMatrixOfItsRound) {
  trained_.round = 1;
  const ModelVersion version = build().version;
  EXPECT_EQ(version.lineage.round, 1U);
  EXPECT_EQ(version.lineage.validation_error, 0.75);
  EXPECT_EQ(version.lineage.errors.size(), 2U);
  EXPECT_EQ(version.labels, (std::vector<std::string>{"0", "1"}));
  ASSERT_TRUE(version.lineage.confusion);
  const auto& counts = version.lineage.confusion->counts;
  ASSERT_EQ(counts.size(), 2U);
  EXPECT_EQ(counts[0], (ConfusionCount{0, 0, 3}));
  EXPECT_EQ(counts[1], (ConfusionCount{1, 0, 3}));
}

TEST_F(ModelBuildingTest, SubsamplesLongErrorHistories) {
  trained_.errors.clear();
  for (std::uint32_t round = 1; round <= 25'001; ++round) {
    trained_.errors[round] = 0.5;
  }
  const auto errors = build().version.lineage.errors;
  EXPECT_LE(errors.size(), 10'000U);
  EXPECT_GE(errors.size(), 5'000U);
  EXPECT_EQ(errors.back().round, 25'001U);
}

TEST_F(ModelBuildingTest, AnExportedFileIsImportedWithItsLineage) {
  trained_.job = "a";
  const ModelAdded built = build();
  const ModelVersion imported = imported_version("other", built.file, kEnded + 1).version;
  EXPECT_EQ(imported.model, "other");
  EXPECT_EQ(imported.file, built.version.file);
  EXPECT_EQ(imported.parameters, built.version.parameters);
  EXPECT_EQ(imported.members, built.version.members);
  EXPECT_EQ(imported.lineage.data_digest, built.version.lineage.data_digest);
  EXPECT_EQ(imported.lineage.round, 2U);
  EXPECT_EQ(imported.lineage.rule, built.version.lineage.rule);
}

TEST_F(ModelBuildingTest, AnImportKeepsTheSelectionMetric) {
  formats::ModelFile file = formats::decode_model(*build().file.bytes, "the file");
  const auto metric_imported = [&](const std::string& said) {
    file.metadata["hyperparameters"] = "optimizer adam, metric " + said;
    const Blob blob = make_blob(formats::file_bytes(file));
    return imported_version("other", blob, kEnded).version.lineage.metric;
  };
  EXPECT_EQ(metric_imported("balanced_accuracy"), "balanced_accuracy");
  EXPECT_EQ(metric_imported("rmse"), "") << "not a classification metric";
  EXPECT_EQ(metric_imported("beauty"), "");
}

TEST_F(ModelBuildingTest, RejectsInvalidLabels) {
  formats::ModelFile file = formats::zero_model({2, 2});
  const auto refusal = [&](const std::string& second) {
    file.metadata["labels"] = R"(["a",")" + second + R"("])";
    const Blob blob = make_blob(formats::file_bytes(file));
    try {
      static_cast<void>(imported_version("other", blob, kEnded));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      return std::string(error.what());
    }
    return std::string("accepted");
  };
  EXPECT_EQ(refusal(R"(b","c)"),
            "the model file has 3 class labels, but its output layer has 2 classes");
  EXPECT_EQ(refusal("a"), "the model file has the class label 'a' twice");
  EXPECT_EQ(refusal(std::string(1001, 'x')),
            "the model has a class label of 1001 bytes; at most 1000 are allowed, so use a shorter "
            "label");
  EXPECT_EQ(refusal(std::string(1000, 'x')), "accepted");
}

}  // namespace
}  // namespace gradmill::coordinator
