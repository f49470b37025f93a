#include "coordinator/service/model_report.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "wire/json.h"

namespace gradmill::coordinator {
namespace {

ModelVersion trained() {
  ModelVersion version;
  version.model = "letters";
  version.file = {sha256("file"), 100};
  version.parameters = sha256("parameters");
  version.row_width = 16;
  version.outputs = 2;
  version.members = {{"mlp", {"16-24-2", {{"activation", "sigmoid"}}}, 1, 1}};
  version.standardized = true;
  version.labels = {"zero", "one"};
  version.lineage = {.job = "j",
                     .job_digest = sha256("job"),
                     .data_digest = sha256("data"),
                     .rule = {{"eta", "0.1"}, {"optimizer", "adam"}},
                     .seed = 7,
                     .round = 3,
                     .errors = {{1, 0.5}, {3, 0.25}},
                     .validation_error = 0.25,
                     .confusion = Confusion{2, {{0, 0, 5}, {1, 0, 1}}}};
  version.created_ms = 1000;
  return version;
}

/// Two versions of `letters`, of which the second one was imported, and another model.
class ModelReportTest : public testing::Test {
 protected:
  ModelReportTest() {
    ModelVersion first = trained();
    ModelVersion second = trained();
    second.lineage = {};
    ModelVersion other = trained();
    other.model = "digits";
    for (ModelVersion* const version : {&first, &second, &other}) {
      registry_.add(*version);
    }
    registry_.promote("letters@2", "canary", false, 2000);
  }
  ModelRegistry registry_;
};

TEST_F(ModelReportTest, DescribesATrainedVersion) {
  const auto sha = [](const char* text) { return sha256(text).hex(); };
  const auto shown = nlohmann::json(wire::to_json(report_model(registry_, "letters")));
  EXPECT_EQ(shown,
            (nlohmann::json{{"model", "letters"},
                            {"version", 1},
                            {"aliases", {"champion"}},
                            {"created", "1970-01-01T00:00:01.000Z"},
                            {"created_by", ""},
                            {"data", ""},
                            {"training_rows", 0},
                            {"options", nlohmann::json::object()},
                            {"validation_error", 0.25},
                            {"outputs", 2},
                            {"objective", "cross-entropy"},
                            {"member_groups",
                             {{{"learner", "mlp"},
                               {"topology", "16-24-2"},
                               {"properties", {{"activation", "sigmoid"}}},
                               {"count", 1},
                               {"weight", 1}}}},
                            {"inputs", nlohmann::json::array()},
                            {"members", 1},
                            {"has_encoder", false},
                            {"positive_class", "one"},
                            {"metrics", nlohmann::json::object()},
                            {"metric", "error"},
                            {"leaderboard", nullptr},
                            {"validation_rows", nullptr},
                            {"quality_warning", nullptr},
                            {"warnings", nlohmann::json::array()},
                            {"suspects_leak", false},
                            {"split", ""},
                            {"row_width", 16},
                            {"backbone", nullptr},
                            {"standardized", true},
                            {"labels", {"zero", "one"}},
                            {"file_sha256", sha("file")},
                            {"file_bytes", 100},
                            {"parameters_sha256", sha("parameters")},
                            {"job_id", "j"},
                            {"job_digest", sha("job")},
                            {"data_sha256", sha("data")},
                            {"round", 3},
                            {"seed", 7},
                            {"hyperparameters",
                             {{{"name", "learning_rate"}, {"value", "0.1"}},
                              {{"name", "optimizer"}, {"value", "adam"}}}},
                            {"errors",
                             {{{"round", 1}, {"validation_error", 0.5}},
                              {{"round", 3}, {"validation_error", 0.25}}}},
                            {"crosses", nlohmann::json::array()},
                            {"derived_columns", nlohmann::json::array()},
                            {"confusion",
                             {{"classes", 2},
                              {"counts",
                               {{{"label", 0}, {"predicted", 0}, {"rows", 5}},
                                {{"label", 1}, {"predicted", 0}, {"rows", 1}}}}}},
                            {"history",
                             {{{"time", "1970-01-01T00:00:01.000Z"},
                               {"alias", "champion"},
                               {"from", nullptr},
                               {"to", 1},
                               {"change", "registered"}},
                              {{"time", "1970-01-01T00:00:02.000Z"},
                               {"alias", "canary"},
                               {"from", nullptr},
                               {"to", 2},
                               {"change", "promoted"}}}}}));
}

TEST_F(ModelReportTest, OmitsTheUnknownLineageOfAnImportedVersion) {
  const nlohmann::ordered_json shown = wire::to_json(report_model(registry_, "letters@2"));
  for (const char* const name : {"validation_error", "job_digest", "data_sha256", "confusion"}) {
    EXPECT_TRUE(shown.at(name).is_null()) << name;
  }
  EXPECT_EQ(shown.at("job_id"), "");
}

TEST_F(ModelReportTest, ListsChampionsAndVersions) {
  const std::vector<wire::ModelSummary> models = report_models(registry_);
  ASSERT_EQ(models.size(), 2U);
  EXPECT_EQ(models[0].model, "digits");
  EXPECT_EQ(models[1].version, 1);
  const std::vector<wire::ModelSummary> versions = report_versions(registry_, "letters");
  ASSERT_EQ(versions.size(), 2U);
  EXPECT_EQ(versions[0].version, 2);
  EXPECT_EQ(versions[0].aliases, std::vector<std::string>{"canary"});
  EXPECT_EQ(versions[0].optimizer, "");
  EXPECT_FALSE(versions[0].__isset.validation_error);
  EXPECT_EQ(versions[1].versions, 2);
  EXPECT_EQ(versions[1].validation_error, 0.25);
  EXPECT_EQ(versions[1].topology, "16-24-2");
  EXPECT_EQ(versions[1].optimizer, "adam");
  EXPECT_EQ(versions[1].job_id, "j");
}

}  // namespace
}  // namespace gradmill::coordinator
