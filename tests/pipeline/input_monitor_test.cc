// Input monitoring, against the training profile of a planned job.
#include "model/input_monitor.h"

#include <fmt/core.h>
#include <gmock/gmock.h>

#include "model/drift.h"
#include "pipeline/test_tables.h"

namespace gradmill::pipeline {
namespace {

class InputMonitoring : public testing::Test {
 protected:
  using Strings = std::vector<std::string>;

  /// `gain` is mostly 0, `offset` has both signs, and every fourth row is from a new shop.
  static std::string row(int n, double mass = 1, double gain = 1, double offset = 1) {
    return fmt::format("{:f},{:f},{:f},{},shop{},{}\n",
                       mass * (4000 + 900 * std::sin(n)),
                       n % 3 == 0 ? gain * (500 + 400 * std::cos(n)) : 0,
                       offset * std::sin(7 * n),
                       n % 10 == 0  ? ""
                       : n % 2 == 0 ? "red"
                                    : "blue",
                       n % 4 == 0 ? n : n % 7,
                       n % 5 == 1 ? "yes" : "no");
  }

  void SetUp() override {
    std::string text = kHeader;
    while (next_ < 400) {
      text += row(next_++);
    }
    const TableOrigin origin = job_of({text}).specification.training().table;
    signature_ = {table::Encoder::from_text(origin.encoder), origin.labels};
    load(origin.profile);
  }

  void load(const std::string& profile) {
    signature_.training = model::TrainingProfile::from_text(profile, signature_);
    monitor_.emplace(signature_);
  }

  /// Records a request with one row, which is predicted as the first class.
  void send(const std::string& line) {
    table::Table rows = table::table_of(kHeader + line);
    signature_.interpret_table(rows);
    const model::Rows first = {0};
    const Predictions predicted = {std::string(2, '\0'), std::string(4, '\0')};
    monitor_->add(model::count_inputs(signature_, model::TableRows{&rows, first}),
                  predicted.view({}));
  }

  Strings warnings_after(int rows, double mass = 1, double gain = 1, double offset = 1) {
    for (int n = 0; n < rows; ++n) {
      send(row(next_++, mass, gain, offset));
    }
    Strings found;
    for (const Diagnostic& warning : monitor_->statistics().warnings) {
      found.push_back(warning.column + ' ' + warning.code);
    }
    return found;
  }

  static constexpr const char* kHeader = "mass,gain,offset,colour,shop,label\n";
  int next_ = 0;
  model::Signature signature_;
  std::optional<model::InputMonitor> monitor_;
};

TEST_F(InputMonitoring, CountsValuesBesideTheTrainingShares) {
  send("4.2,0,0.5,mauve,shop1,no\n");
  send(",0,0.5,,shop1,no\n");
  const InputStatistics all = monitor_->statistics();
  EXPECT_EQ(all.rows, 2U);
  EXPECT_EQ(all.columns.at(0).missing.count, 1U);
  EXPECT_EQ(all.columns.at(0).out_of_range.value().share, 0.5);
  EXPECT_EQ(all.columns.at(3).unknown.value().count, 1U);
  EXPECT_EQ(all.columns.at(3).missing.training_share, 0.1);
  EXPECT_EQ(all.classes.at(0).predicted.count, 2U);
  EXPECT_EQ(all.classes.at(1).predicted.training_share, 0.2);
}

TEST_F(InputMonitoring, CountsTheClassesOfABatchExceptRowsWithErrors) {
  for (const PredictionLayout layout :
       {PredictionLayout{}, {.probabilities = 2}, {.probabilities = 2, .has_warnings = true}}) {
    Predictions batch = {std::string("\1\0\0\0\0\0\1\0", 8),
                         std::string(4 * layout.value_bytes(), '\0')};
    mark_incomplete(batch, layout, 2);
    monitor_.emplace(signature_);
    monitor_->add({}, batch.view(layout));
    const InputStatistics all = monitor_->statistics();
    EXPECT_EQ(all.rows, 3U);
    EXPECT_EQ(all.classes.at(0).predicted.count, 1U);
    EXPECT_EQ(all.classes.at(1).predicted.count, 2U);
  }
}

TEST_F(InputMonitoring, WarnsOnlyWhileTheUnitIsWrong) {
  for (int n = 0; n < 500; ++n) {
    ASSERT_EQ(warnings_after(1), Strings()) << n;
  }
  for (const double factor : {1000.0, 0.001}) {
    EXPECT_EQ(warnings_after(40, factor), Strings{"mass out_of_range"});
    EXPECT_EQ(warnings_after(500), Strings());
  }
}

TEST_F(InputMonitoring, WarnsOfAShiftInsideTheRange) {
  EXPECT_EQ(warnings_after(1000), Strings());
  EXPECT_EQ(warnings_after(250, 1, 1, 0), Strings{"offset input_drift"});
}

TEST(PopulationStabilityIndex, EqualsTheTextbookSum) {
  EXPECT_NEAR(model::population_stability_index({50, 30, 20}, {10, 15, 25}),
              0.3 * std::log(2.5) + 0.3 * std::log(2.5),
              1e-12);
}

TEST_F(InputMonitoring, AcceptsARunOfTheLargestTrainingValue) {
  for (int n = 0; n < 30; ++n) {
    send(fmt::format("{},0,0.5,red,shop1,no\n", signature_.training.columns.at(0).maximum));
  }
  EXPECT_EQ(warnings_after(0), Strings());
}

TEST_F(InputMonitoring, WarnsOfMissingAndUnknownValues) {
  for (int n = 0; n < 10; ++n) {
    send(",0,0.5,mauve,shop1,no\n");
  }
  EXPECT_THAT(warnings_after(0),
              testing::UnorderedElementsAre("mass missing_values", "colour unseen_values"));
}

TEST_F(InputMonitoring, OnlyCountsIfTheProfileIsAbsentOrInvalid) {
  for (const char* const profile :
       {"", "{", R"({"rows":5,"columns":[[]]})", R"({"histograms":[[]]})"}) {
    load(profile);
    EXPECT_EQ(warnings_after(50, 0.001), Strings());
    EXPECT_EQ(monitor_->statistics().columns.at(0).missing.training_share, std::nullopt);
  }
}

TEST_F(InputMonitoring, ReadsTheProfileOfVersion03) {
  load(fmt::format(
      R"({{"rows":400,"classes":[320,80],"columns":[[3100,4900,1,2,0,0,0,0,0,400,0,0],{0},{0},{0},{0}]}})",
      R"(["-inf","inf",0,"inf",0.25,8,0,0,0,0,0,0])"));
  EXPECT_THAT(warnings_after(50, 0.001), testing::Contains("mass out_of_range"));
  EXPECT_EQ(monitor_->statistics().columns.at(3).missing.training_share, 0.02);
}

TEST_F(InputMonitoring, ARequestIsWarnedOfOneMissingValueOrTenShiftedValues) {
  const auto codes = [&](int rows, table::Cell mass) {
    table::CellRows request;
    for (int n = 0; n < rows; ++n) {
      for (const table::EncodedColumn& column : signature_.encoder.columns()) {
        request.cells.push_back(column.name == "mass" ? mass : table::Cell::of_number(0));
      }
    }
    Strings found;
    const InputCounts counts = model::count_inputs(
        signature_,
        model::RecordRows{&request, request.cells.size() / signature_.encoder.columns().size()});
    for (const Diagnostic& warning : signature_.input_warnings(request, {}, counts)) {
      if (warning.column == "mass") {
        found.push_back(warning.code);
      }
    }
    return found;
  };
  EXPECT_EQ(codes(1, table::Cell()), Strings{"unseen_values"});
  EXPECT_EQ(codes(9, table::Cell::of_number(4e6)), Strings());
  EXPECT_EQ(codes(10, table::Cell::of_number(4e6)), Strings{"out_of_range"});
}

}  // namespace
}  // namespace gradmill::pipeline
