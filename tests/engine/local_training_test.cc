#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <random>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/number_text.h"
#include "engine/clouds.h"
#include "formats/npz_file.h"
#include "sweep.h"

namespace gradmill::engine {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

std::string bytes_of(const formats::ModelFile& model) {
  return formats::encode_model_header(model) + model.parameters;
}

/// A header and a row for each number from 0.
std::string table_by(const std::string& header,
                     int rows,
                     const std::function<std::string(int)>& row) {
  std::string text = header + '\n';
  for (int n = 0; n < rows; ++n) {
    text += row(n) + '\n';
  }
  return text;
}

TEST(LocalTraining, TellsRowsThatItHasNotSeenWithTheSameBitsOnAnyThreads) {
  const std::vector<std::string> rows = rows_of_kinds(150);
  TrainingWishes search = small_recipe();
  search.rule.search = 6;
  for (const TrainingWishes& wishes : {small_recipe(), small_rounds(), search}) {
    const TrainingJob job = job_of({text_of({rows.begin(), rows.begin() + 90})}, wishes);
    const formats::ModelFile model = model_of(job);
    EXPECT_LT(metrics_on(model, text_of({rows.begin() + 90, rows.end()})).at("error"), 0.06);
    EXPECT_EQ(bytes_of(model), bytes_of(model_of(job, {.threads = 3})));
  }
}

TEST(LocalTraining, MakesOneFileOfAllMembersInEachFormat) {
  const formats::ModelFile model = model_of(job_of({text_of(rows_of_kinds(30))}));
  std::string bytes = bytes_of(model);
  EXPECT_EQ(bytes_of(formats::decode_model(bytes, "m")), bytes);
  EXPECT_EQ(bytes_of(formats::decode_npz(formats::encode_npz(model), "m")), bytes);
  bytes.replace(bytes.find("members.3.layers.1.bias"), 9, "members.4");
  EXPECT_THAT([&] { return formats::decode_model(bytes, "m"); },
              ThrowsMessage<Error>(HasSubstr("its members are not")));
}

TEST(LocalTraining, FindsColumnsByNameAndNamesWhatIsMissing) {
  const formats::ModelFile model = model_of(job_of({text_of(rows_of_kinds(60))}));
  EXPECT_EQ(
      metrics_on(model, "kind,\"x, in m\",more,colour,size\nfir,4,1,green,20\nelm,0,2,red,0\n")
          .at("error"),
      0);
  EXPECT_THAT([&] { metrics_on(model, "kind,\"x, in m\",colour\nfir,4,red\n"); },
              ThrowsMessage<Error>(HasSubstr("no column 'size'")));
}

TEST(LocalTraining, TellsSeveralAmountsFarFromZeroBesideAnOutlier) {
  const std::string text = table_by("time,a,b", 200, [](int n) {
    const double x = std::sin(n);
    return (n == 11 ? "-1e30" : number_text(1.7e9 + 50 * x)) + ',' + number_text(1e9 + x) + ',' +
           number_text(x * x / 1e6);
  });
  TrainingWishes wishes = small_recipe();
  wishes.columns.label = "a,b";
  EXPECT_GT(metrics_on(model_of(job_of({text}, wishes)), text).at("r2"), 0.95);
}

TEST(LocalTraining, LearnsTheDayOfTheWeekFromDates) {
  const auto month = [](const std::string& name, int days_before) {
    return table_by("day,kind", 21, [&](int n) {
      return "2024-" + name + '-' + std::to_string(10 + n) +
             ((days_before + n) % 7 < 2 ? ",free" : ",work");
    });
  };
  const TrainingJob job = job_of({month("01", 0),
                                  month("03", 60),
                                  month("04", 91),
                                  month("05", 121),
                                  month("07", 182),
                                  month("08", 213)});
  EXPECT_EQ(metrics_on(model_of(job), month("06", 152)).at("error"), 0);
}

TEST(LocalTraining, FindsRareRowsOnceTheyWeighMore) {
  // A quarter of the rows on the left are rare, and none on the right.
  const std::string text = table_by("side,w,kind", 320, [](int n) {
    return n % 2 == 1 ? "right,1,common" : n % 8 == 0 ? "left,9,rare" : "left,1,common";
  });
  TrainingWishes alike = small_recipe();
  alike.columns.ignored = {"w"};
  EXPECT_EQ(metrics_on(model_of(job_of({text}, alike)), text).at("balanced_accuracy"), 0.5);
  std::vector<TrainingWishes> weighted(3, alike);
  weighted[0].class_weights.balanced = true;
  weighted[1].class_weights.by_label["rare"] = 9;
  weighted[2].columns.weight = "w";
  for (const TrainingWishes& wishes : weighted) {
    EXPECT_GT(metrics_on(model_of(job_of({text}, wishes)), text).at("balanced_accuracy"), 0.78);
  }
}

TEST(LocalTraining, GoesOnFromAModelAndGivesNewLabelsAPlace) {
  std::vector<std::string> rows = rows_of_kinds(120);
  const std::string all = text_of(rows);
  std::erase_if(rows, [](const std::string& row) { return row.ends_with("ash"); });
  const formats::ModelFile before = model_of(job_of({text_of(rows)}));
  const table::TableFile file(bytes_of(before));
  TrainingWishes wishes = small_recipe();
  wishes.given = {"epochs", "eta"};
  wishes.init_from = file.path();
  const formats::ModelFile after = model_of(job_of({all}, wishes));
  EXPECT_THAT(formats::labels_of(after), testing::ElementsAre("elm", "fir", "ash"));
  EXPECT_EQ(after.said("encoder"), before.said("encoder"));
  EXPECT_EQ(after.topology.units[1], 16U);
  EXPECT_EQ(after.members, 4U);
  EXPECT_LT(metrics_on(after, all).at("error"), 0.05);

  wishes.rule.eta = 1e-12;  // So that the weights stay those of the start.
  EXPECT_EQ(metrics_on(model_of(job_of({all}, wishes)), text_of(rows)).at("error"), 0);
}

TEST(LocalTraining, EndsWithTheMembersSoFarOnceItIsStopped) {
  const TrainingJob job = job_of({text_of(rows_of_kinds(60))});
  std::stop_source stop;
  const formats::ModelFile model =
      model_of(job, {1, stop.get_token(), [&](const LocalRound& round) {
                       if (round.round == 2) {
                         stop.request_stop();
                       }
                     }});
  EXPECT_EQ(model.members, 2U);
  EXPECT_TRUE(model_of(job).parameters.starts_with(model.parameters));
}

/// Columns that are constant, huge, tiny, sparse, words or full of gaps; the label follows from the
/// first.
std::string odd_table(std::mt19937& random, int rows, int columns) {
  std::vector<int> kinds(columns);
  std::generate(kinds.begin(), kinds.end(), [&] { return random() % 7; });
  const auto of_label = random() % 3;
  std::string text;
  for (int n = 0; n < rows; ++n) {
    const double first = std::sin(n);
    for (int k = 0; k < columns; ++k) {
      const double x = k == 0 ? first : std::sin(static_cast<double>(random()));
      const std::array<std::string, 7> cells = {number_text(x),
                                                "7",
                                                number_text(x * 1.7e308),
                                                number_text(x * 1e-305),
                                                x > 0.99 ? "1" : "0",
                                                x > 0 ? "up" : "down",
                                                x > 0 ? number_text(x) : ""};
      text += cells.at(kinds[k]) + ',';
    }
    text += of_label == 0                         ? number_text(first * 1e12 + 0.5)
            : (of_label == 1 ? first > 0 : n < 2) ? "1"
                                                  : "0";
    text += '\n';
  }
  return text;
}

/// Random numbers from 0 to 999; `label` sees the first of a row.
std::string table_of_noise(std::mt19937& random,
                           int rows,
                           int columns,
                           const std::function<bool(unsigned)>& label) {
  std::string text;
  for (int n = 0; n < rows; ++n) {
    const auto first = static_cast<unsigned>(random() % 1000);
    text += std::to_string(first);
    for (int k = 1; k < columns; ++k) {
      text += ',' + std::to_string(random() % 1000);
    }
    text += label(first) ? ",yes\n" : ",no\n";
  }
  return text;
}

TEST(LocalTraining, FindsTheOneColumnThatCountsAmongManyOfNoise) {
  std::mt19937 random(1);
  const auto label = [](unsigned first) { return first > 500; };
  const TrainingJob job = job_of({table_of_noise(random, 200, 60, label)});
  EXPECT_THAT(job.schema.notes, testing::Contains(HasSubstr("tell nothing of the label")));
  EXPECT_LT(metrics_on(model_of(job), table_of_noise(random, 1000, 60, label)).at("error"), 0.1);
  EXPECT_THAT(job_of({table_of_noise(random, 200, 10, label)}).schema.notes,
              testing::Not(testing::Contains(HasSubstr("tell nothing"))));
}

TEST(LocalTraining, DoubtsWhatItSeemsToLearnOfRandomLabels) {
  std::mt19937 random(2);
  TrainingWishes wishes = small_recipe();
  wishes.rule.members = 8;
  wishes.rule.epochs = 100;
  for (int n = 0; n < 8; ++n) {
    const std::string text =
        table_of_noise(random, 60, 5, [&](unsigned) { return random() % 2 == 0; });
    EXPECT_THAT(train_locally(job_of({text}, wishes), {}).doubt, HasSubstr("no better than")) << n;
  }
}

TEST(LocalTraining, OfAnyTableBeatsGuessingOrSaysSo) {
  std::mt19937 random(5);
  int good = 0;
  const std::vector<std::pair<int, int>> shapes = {
      {1, 1}, {2, 500}, {5, 3}, {30, 500}, {100, 1}, {300, 9}, {10'000, 2}};
  for (std::size_t n = 0; n < 3 * shapes.size(); ++n) {
    SCOPED_TRACE(n);
    const auto [rows, columns] = shapes[n % shapes.size()];
    const std::string text = odd_table(random, rows, columns);
    TrainingWishes wishes = small_recipe();
    wishes.rule.epochs = rows * columns > 10'000 ? 2 : 20;
#ifndef __SANITIZE_ADDRESS__  // Under which the recipe as it is would take minutes.
    if (n % sweep_stride() == 0) {
      wishes.given.clear();
    }
#endif
    try {
      const TrainingJob job = job_of({text}, wishes);
      const LocalResult result = train_locally(job, {});
      ASSERT_FALSE(result.diverged);
      if (result.doubt.empty()) {
        ++good;
        const Metrics& metrics = result.outcome.metrics;
        EXPECT_GT(metrics.contains("r2") ? metrics.at("r2") : metrics.at("balanced_accuracy") - 0.5,
                  0);
      }
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_TRUE(rows <= 5 || columns <= 2) << error.what();
    }
  }
  EXPECT_GE(good, 4);
}

TEST(LocalTraining, AnswersSoundRowsOfAColumnThatHadASubnormalNumber) {
  const std::string text = table_by("a,p,kind", 400, [](int n) {
    const std::string p = n % 5 == 1 ? "1e-320" : n % 5 == 0 ? number_text(n * 0.1) : "0";
    return number_text(n * 0.37) + ',' + p + ',' + (n % 5 == 0 ? "high" : "low");
  });
  const LocalModel model(model_of(job_of({text}, small_recipe())), "model");
  const table::Table table = table::table_of(text);
  const Rows rows = rows_from(0, table.rows());
  const Predictions said = model.predict(table, rows, 2);
  EXPECT_TRUE(std::ranges::all_of(
      rows, [&](std::uint32_t row) { return said.view(model.layout()).at(row).has_value(); }));
}

TEST(LocalTraining, GivesANumberBeyondFloatsAnErrorOfItsOwnRow) {
  std::vector<std::string> rows = rows_of_kinds(30);
  const LocalModel model(model_of(job_of({text_of(rows)}, small_rounds())), "model");
  rows[7] = "1e39,red,1,elm";
  table::Table table = table::table_of(text_of(rows));
  Rows incomplete;
  model.signature().adopt(table, "table", &incomplete);
  EXPECT_EQ(incomplete, Rows{7});
  EXPECT_THAT(job_of({text_of(rows_of_kinds(60))}, small_rounds(), text_of(rows)).schema.notes,
              testing::Contains(HasSubstr("in row 8; they count as gaps")));
}

}  // namespace
}  // namespace gradmill::engine
