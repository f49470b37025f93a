#include <algorithm>
#include <cmath>

#include <fmt/core.h>
#include <gmock/gmock.h>

#include "gradmill/gradmill.h"
#include "model/formats/small_model.h"
#include "table/table_file.h"

namespace gradmill {
namespace {

using testing::ElementsAre;

auto throws_error(const std::string& text) {
  return testing::ThrowsMessage<Error>(testing::HasSubstr(text));
}

/// The same table in memory and as CSV, and options that train on it quickly.
class PublicApi : public testing::Test {
 protected:
  PublicApi() {
    std::vector<double> sizes;
    std::vector<std::string_view> colours;
    std::vector<std::string_view> kinds;
    for (int n = 0; n < 90; ++n) {
      sizes.push_back(n == 4 ? std::nan("") : n % 30 * 0.5);
      colours.emplace_back(n % 2 == 0 ? "red" : "blue");
      kinds.emplace_back(n % 30 < 15 ? "plum" : "apple");
      csv_ += fmt::format("{},{},{}\n", sizes.back(), colours.back(), kinds.back());
    }
    data_.add_column("size", sizes);
    data_.add_column("colour", colours);
    data_.add_column("kind", kinds);
  }

  Dataset data_;
  std::string csv_ = "size,colour,kind\n";
  TrainOptions options_ = {
      .values = {{"hidden", "16"}, {"members", "3"}, {"epochs", "40"}, {"learning_rate", "0.01"}}};
};

TEST_F(PublicApi, TrainsTheSameModelFromMemoryAndFromAFile) {
  const table::TableFile file(csv_);
  const Model trained = train(data_, options_, {.threads = 1}).model;
  EXPECT_TRUE(train(Dataset::read(file.path()), options_, {.threads = 2}).model.to_bytes() ==
              trained.to_bytes());
  EXPECT_THAT(trained.labels(), ElementsAre("apple", "plum"));
  EXPECT_THAT(trained.input_names(), ElementsAre("size", "colour"));
  EXPECT_THAT(trained.target_names(), ElementsAre("kind"));
  EXPECT_GT(trained.evaluate(data_).at("accuracy"), 0.9);
  options_.values["seed"] = "2";
  EXPECT_NE(train(data_, options_).model.parameters_sha256(), trained.parameters_sha256());
}

TEST_F(PublicApi, SerialisationPreservesPredictions) {
  options_.validation = data_;
  const Model trained = train(data_, options_).model;
  const PredictionResult expected = trained.predict(data_);
  ASSERT_EQ(expected.values.size(), 180U);
  EXPECT_EQ(trained.labels().at(expected.classes[0]), "plum");
  const table::TableFile file("");
  trained.save(file.path());
  EXPECT_EQ(Model::load(file.path()).predict(data_).values, expected.values);
  EXPECT_EQ(Model::from_bytes(trained.to_bytes()).predict(data_).values, expected.values);
  EXPECT_THROW(static_cast<void>(Model::from_bytes("garbage")), Error);
}

TEST_F(PublicApi, RegressesOnAMatrixWithAnUnusedColumn) {
  std::vector<float> features;
  std::vector<double> targets;
  for (int n = 0; n < 200; ++n) {
    const auto x = static_cast<float>(std::sin(n));
    features.insert(features.end(), {1, x});
    targets.push_back(3 * x + 10);
  }
  const MatrixView matrix = {features, 2};
  Dataset inputs;
  inputs.add_columns(matrix);
  Dataset labelled = inputs;
  labelled.add_column("", targets);
  EXPECT_THAT(inputs.column_names(), ElementsAre("1", "2"));
  const Model trained = train(labelled, options_).model;
  const PredictionResult result = trained.predict(matrix);
  EXPECT_THAT(result.values, testing::Pointwise(testing::DoubleNear(1), targets));
  EXPECT_EQ(result.values, trained.predict(inputs).values);
  EXPECT_THAT(([&] { return trained.predict(MatrixView{features, 4}); }),
              throws_error("expects 2"));
  EXPECT_THROW(static_cast<void>(trained.predict(Dataset())), Error);
}

TEST_F(PublicApi, ReportsAnErrorPerUnusableRow) {
  const formats::ModelFile file = formats::float_model();
  const Model plain = Model::from_bytes(formats::file_bytes(file));
  std::vector<double> values(12, 1);
  values[4] = std::nan("");
  Dataset rows;
  rows.add_columns({values, 3});
  const PredictionResult result = plain.predict(rows);
  EXPECT_THAT(result.classes, ElementsAre(3, -1, 3, 3));
  EXPECT_THAT(result.errors, ElementsAre(testing::Key(1)));
  EXPECT_TRUE(std::isnan(result.values[result.outputs]));
}

TEST_F(PublicApi, ReportsProgressAndStopsOnRequest) {
  std::vector<double> fractions;
  options_.on_progress = [&](const TrainProgress& progress) {
    fractions.push_back(progress.fraction);
  };
  EXPECT_FALSE(train(data_, options_).interrupted);
  ASSERT_GT(fractions.size(), 3U);
  EXPECT_TRUE(std::ranges::is_sorted(fractions));
  EXPECT_EQ(fractions.back(), 1);

  std::stop_source stop;
  options_.on_progress = [&](const TrainProgress& progress) {
    if (progress.fit == 1 && progress.epoch > 0) {
      stop.request_stop();
    }
  };
  const TrainResult partial = train(data_, options_, {1, stop.get_token()});
  EXPECT_TRUE(partial.interrupted);
  EXPECT_EQ(partial.model.predict(data_).rows, 90U);
}

TEST_F(PublicApi, StopsBeforeItHasEncodedTheTable) {
  std::stop_source stop;
  stop.request_stop();
  options_.values["hidden"] = "60000,60000";  // Only a complete plan finds that this is too large.
  EXPECT_THAT([&] { return train(data_, options_, {1, stop.get_token()}); },
              throws_error("interrupted"));
}

TEST_F(PublicApi, AFailingProgressCallbackDoesNotEndTheTraining) {
  int calls = 0;
  options_.on_progress = [&](const TrainProgress& /*progress*/) {
    throw std::out_of_range(std::to_string(++calls));
  };
  EXPECT_FALSE(train(data_, options_).interrupted);
  EXPECT_EQ(calls, 1);
}

TEST_F(PublicApi, RejectsInvalidOptions) {
  const std::vector<std::pair<std::string, TrainOptions>> cases = {
      {"nonesuch", {.values = {{"label", "nonesuch"}}}},
      {"validation data has no rows", {.validation = Dataset()}},
      {"'lr' is not a training option", {.values = {{"lr", "1"}}}},
      {"read from files", {.values = {{"delimiter", ";"}}}}};
  for (const auto& invalid : cases) {
    EXPECT_THAT([&] { return train(data_, invalid.second); }, throws_error(invalid.first));
  }
  EXPECT_THAT([&] { return train(data_, {}, {.threads = -1}); }, throws_error("threads"));
}

TEST_F(PublicApi, RejectsInconsistentColumns) {
  const std::vector<double> three(3);
  EXPECT_THAT([&] { data_.add_column("size", three); }, throws_error("already has a column"));
  EXPECT_THAT([&] { data_.add_column("x", three); }, throws_error("3 rows, but the data has 90"));
  EXPECT_THAT([&] { data_.add_columns({three, 2}); }, throws_error("do not form rows"));
  EXPECT_EQ(data_.column_names().size(), 3U);
}

}  // namespace
}  // namespace gradmill
