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

#include "base/blob_loader.h"
#include "base/diagnostic_texts.h"
#include "base/error.h"
#include "base/number_text.h"
#include "model/formats/shard_blob.h"
#include "model/formats/small_model.h"
#include "pipeline/plan/budget.h"
#include "pipeline/test_tables.h"
#include "protocol/promotion.h"
#include "sweep.h"

namespace gradmill::pipeline {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

/// Returns CSV text with `header`, followed by row(n) for each n in [0, rows).
std::string generate_csv(const std::string& header,
                         int rows,
                         const std::function<std::string(int)>& row) {
  std::string text = header + '\n';
  for (int n = 0; n < rows; ++n) {
    text += row(n) + '\n';
  }
  return text;
}

TEST(LocalTraining, GeneralizesAndIsBitIdenticalForAnyThreadCount) {
  const std::vector<std::string> rows = tree_rows(150);
  const TrainingOptions search = with(small_recipe(), {{"search", "6"}});
  for (const TrainingOptions& options : {small_recipe(), small_rounds(), search}) {
    const TrainingJob job = job_of({text_of({rows.begin(), rows.begin() + 90})}, options);
    const formats::ModelFile model = model_of(job);
    EXPECT_LT(metrics_on(model, text_of({rows.begin() + 90, rows.end()})).at("error"), 0.06);
    EXPECT_EQ(file_bytes(model), file_bytes(model_of(job, {.threads = 3})));
  }
}

TEST(LocalTraining, TheBudgetBoundsTheSearch) {
  const TrainingJob job = job_of({text_of(tree_rows(60))});
  const ml::Portfolio& portfolio = job.specification.ensemble()->portfolio;
  const std::vector networks = {first_candidate(job)};
  const Blob shard = loader_of(job.blobs)(job.specification.shards.front());
  ml::Shard sample = formats::decode_rows(formats::view_shard(*shard.bytes), 0, 60);
  sample.labels.clear();
  ml::Portfolio search = portfolio;
  search.further = 256;
  search.candidates.resize(portfolio.listed() + 256, portfolio.candidates.front());
  const ml::Portfolio longest = search;
  const double total = ml::job_work_max(search, 1000);
  EXPECT_EQ(work_per_slot(search, 1000, {1}), total);
  EXPECT_GT(work_per_slot(search, 1000, {8}), total / 8);
  EXPECT_LT(work_per_slot(search, 1000, {8}), total / 6);
  search.further = 2;
  search.candidates.resize(portfolio.listed() + 2);
  search.members_max = 1;
  EXPECT_LT(work_per_slot(search, 1000, {.slots = 32, .shards = 32}),
            ml::job_work_max(search, 1000) / 8);
  EXPECT_EQ(candidates_within_budget(std::chrono::hours(100), longest, networks, 60, sample), 256U);
  EXPECT_EQ(
      candidates_within_budget(std::chrono::minutes(1), longest, networks, 1'000'000'000, sample),
      0U);
}

TEST(LocalTraining, PredictsCalibratedProbabilitiesForARareClass) {
  // One row in 50 is positive, independently of x. The true probability gives a log loss of 0.098;
  // label smoothing of 0.1 would give 0.123.
  const std::string text = generate_csv(
      "x,y", 4000, [](int n) { return std::to_string(n % 7) + (n % 50 == 0 ? ",yes" : ",no"); });
  EXPECT_LT(metrics_on(model_of(job_of({text})), text).at("log_loss"), 0.102);
}

TEST(LocalTraining, AnEnsembleRoundTripsThroughEachFormat) {
  const formats::ModelFile model = model_of(job_of({text_of(tree_rows(30))}));
  std::string bytes = file_bytes(model);
  EXPECT_EQ(file_bytes(formats::decode_model(bytes, "m")), bytes);
  bytes = unchecked_file_bytes(model);
  bytes.replace(bytes.find("members.3.layers.1.bias"), 9, "members.4");
  EXPECT_THAT([&] { return formats::decode_model(bytes, "m"); },
              ThrowsMessage<Error>(HasSubstr("belongs to none of its 4 members")));
}

TEST(LocalTraining, MatchesColumnsByNameAndReportsMissingColumns) {
  const formats::ModelFile model = model_of(job_of({text_of(tree_rows(60))}));
  EXPECT_EQ(
      metrics_on(model, "kind,\"x, in m\",more,colour,size\nfir,4,1,green,20\nelm,0,2,red,0\n")
          .at("error"),
      0);
  EXPECT_THAT([&] { metrics_on(model, "kind,\"x, in m\",colour\nfir,4,red\n"); },
              ThrowsMessage<Error>(HasSubstr("no column 'size'")));
}

TEST(LocalTraining, FitsMultipleTargetsDespiteLargeOffsetsAndAnOutlier) {
  const std::string text = generate_csv("time,a,b", 200, [](int n) {
    const double x = std::sin(n);
    return (n == 11 ? "-1e30" : number_text(1.7e9 + 50 * x)) + ',' + number_text(1e9 + x) + ',' +
           number_text(x * x / 1e6);
  });
  const TrainingOptions options = with(small_recipe(), {{"label", "a,b"}});
  EXPECT_GT(metrics_on(model_of(job_of({text}, options)), text).at("r2"), 0.95);
}

TEST(LocalTraining, LearnsTheDayOfTheWeekFromDates) {
  const auto month = [](const std::string& name, int days_before) {
    return generate_csv("day,kind", 21, [&](int n) {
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

TEST(LocalTraining, PeriodicEmbeddingsLearnAFastWaveInWholeFitsAndInRounds) {
  const std::string text = generate_csv("x,y", 1500, [](int n) {
    const double x = n * 0.618034 - std::floor(n * 0.618034);
    return std::to_string(x) + ',' + std::to_string(std::sin(100 * x));
  });
  for (const char* const strategy : {"ensemble", "rounds"}) {
    const TrainingJob job =
        job_of({text}, parse_training_options({{"preset", "fast"}, {"strategy", strategy}}));
    ASSERT_EQ(first_candidate(job).inputs.periodic_fields(), 1U);
    const formats::ModelFile model = model_of(job);
    EXPECT_LT(metrics_on(model, text).at("rmse"), 0.4) << strategy;  // A constant has 0.71.
    EXPECT_EQ(file_bytes(model), file_bytes(model_of(job, {.threads = 3}))) << strategy;
  }
}

TEST(LocalTraining, WeightsImproveRecallOfARareClass) {
  // A quarter of the rows on the left are rare, and none on the right.
  const std::string text = generate_csv("side,w,kind", 320, [](int n) {
    return n % 2 == 1 ? "right,1,common" : n % 8 == 0 ? "left,9,rare" : "left,1,common";
  });
  const TrainingOptions alike = with(small_recipe(), {{"ignore", "w"}});
  EXPECT_EQ(metrics_on(model_of(job_of({text}, alike)), text).at("balanced_accuracy"), 0.5);
  const std::vector weighted = {with(alike, {{"class_weight", "balanced"}}),
                                with(alike, {{"class_weight", "rare=9"}}),
                                with(alike, {{"sample_weight", "w"}})};
  for (const TrainingOptions& options : weighted) {
    EXPECT_GT(metrics_on(model_of(job_of({text}, options)), text).at("balanced_accuracy"), 0.78);
  }
}

TEST(LocalTraining, AlsoScoresTheRowsThatDoNotRepeat) {
  // The labels are random, so only the copies of a row can predict it.
  std::mt19937 random(3);
  std::vector<std::string> rows(330);
  for (std::string& row : rows) {
    row = std::to_string(random() % 1000) + ".5," + std::to_string(random() % 1000) +
          (random() % 2 == 0 ? ",yes" : ",no");
  }
  const std::string text =
      generate_csv("a,b,y", 900, [&](int n) { return rows[n < 300 ? n : 300 + n % 30]; });
  for (const char* const strategy : {"ensemble", "rounds"}) {
    const TrainingJob job =
        job_of({text}, parse_training_options({{"strategy", strategy}, {"preset", "fast"}}));
    EXPECT_THAT(lines_for(job.schema.notes),
                testing::Contains(HasSubstr("66% of the rows have the same features")));
    const Metrics metrics = train_locally(job).metrics;
    EXPECT_EQ(metrics.at("unrepeated_rows"), 300);
    EXPECT_NEAR(metrics.at("unrepeated_accuracy"), 0.5, 0.12);
    EXPECT_GT(metrics.at("accuracy"), metrics.at("unrepeated_accuracy") + 0.1);
  }
  EXPECT_FALSE(train_locally(job_of({text_of(tree_rows(60))})).metrics.contains("unrepeated_rows"));
}

TEST(LocalTraining, StoppingKeepsTheCompletedMembers) {
  const TrainingJob job = job_of({text_of(tree_rows(60))});
  std::stop_source stop;
  LocalOptions options = {.stop = stop.get_token()};
  options.on_commit = [&](const job::Commit& commit) {
    if (commit.summary.round == 2) {
      stop.request_stop();
    }
  };
  const formats::ModelFile model = model_of(job, options);
  EXPECT_EQ(model.members.size(), 2U);
  // Only the last layer differs, because its temperature is fitted on the completed folds.
  const std::size_t hidden =
      ml::layer_views(formats::first_network(model).spec().topology).back().weight * sizeof(float);
  EXPECT_TRUE(formats::parameters_of(model_of(job))
                  .starts_with(formats::parameters_of(model).substr(0, hidden)));
}

TEST(LocalTraining, FurtherCandidatesWaitForTheModelOfTheDefaultPreset) {
  const std::string text = text_of(tree_rows(300));
  const TrainingJob job = job_of({text}, parse_training_options({{"preset", "best"}}));
  const std::uint32_t default_fits = 8 * job.specification.ensemble()->portfolio.listed();
  std::stop_source stop;
  LocalOptions options = {.threads = 1, .stop = stop.get_token()};
  std::uint32_t committed = 0;
  options.on_commit = [&](const job::Commit& commit) { committed = commit.summary.round; };
  options.on_fit_progress = [&](std::uint32_t fit, const ml::FitProgress& /*progress*/) {
    if (fit >= default_fits + 16) {
      stop.request_stop();
    }
  };
  static_cast<void>(model_of(job, options));
  EXPECT_GE(committed, default_fits);
}

TEST(LocalTraining, StoppingWithinTheFirstMemberKeepsItsBestEpoch) {
  std::stop_source stop;
  LocalOptions options = {.stop = stop.get_token()};
  std::size_t epochs = 0;
  options.on_fit_progress = [&](std::uint32_t fit, const ml::FitProgress& progress) {
    EXPECT_EQ(fit, 0U);
    epochs = progress.curve.size();
    if (epochs == 3) {
      stop.request_stop();
    }
  };
  double fraction = 0;
  options.on_progress = [&](const JobProgress& progress) { fraction = progress.fraction; };
  EXPECT_EQ(train_locally(job_of({text_of(tree_rows(60))}), options).file.members.size(), 1U);
  EXPECT_EQ(epochs, 3U);
  EXPECT_LT(fraction, 1);
}

TEST(LocalTraining, TheCurveAgreesWithCrossValidation) {
  for (const char* const label : {"kind", "size"}) {
    const TrainingOptions recipe = with(small_recipe(), {{"label", label}, {"epochs", "1"}});
    std::vector<double> from_curves;
    std::vector<double> validated;
    LocalOptions options;
    options.on_fit_progress = [&](std::uint32_t /*fit*/, const ml::FitProgress& progress) {
      from_curves.push_back(progress.curve.at(0).validation_error);
    };
    options.on_commit = [&](const job::Commit& commit) {
      if (commit.report) {
        validated.push_back(commit.report->validation_error.value());
      }
    };
    model_of(job_of({text_of(tree_rows(90))}, recipe), options);
    EXPECT_GT(validated.at(0), 0);
    EXPECT_NEAR(from_curves.at(0), validated.at(0), 1e-4);
  }
}

/// Generates columns that are constant, huge, tiny, sparse, categorical or often missing. The label
/// is derived from the first column.
std::string pathological_table(std::mt19937& random, int rows, int columns) {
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

/// Generates random integers in [0, 999]. `label` maps the first value of a row to its class.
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

TEST(LocalTraining, FindsOneInformativeColumnAmongNoise) {
  std::mt19937 random(1);
  const auto label = [](unsigned first) { return first > 500; };
  const TrainingJob job = job_of({table_of_noise(random, 200, 60, label)});
  EXPECT_LT(metrics_on(model_of(job), table_of_noise(random, 1000, 60, label)).at("error"), 0.1);
  const TrainingJob narrow = job_of({table_of_noise(random, 200, 10, label)});
  EXPECT_EQ(first_candidate(narrow).relevance_power, 0);
}

TEST(LocalTraining, WarnsAboutRandomLabels) {
  std::mt19937 random(2);
  const TrainingOptions options = with(small_recipe(), {{"members", "8"}, {"epochs", "100"}});
  for (int n = 0; n < 8; ++n) {
    const std::string text =
        table_of_noise(random, 60, 5, [&](unsigned) { return random() % 2 == 0; });
    EXPECT_THAT(train_locally(job_of({text}, options), {}).quality_warning,
                HasSubstr("no better than"))
        << n;
  }
}

TEST(LocalTraining, WarnsAboutARareClassOfRandomRows) {
  std::mt19937 random(3);
  const TrainingOptions options =
      with(small_recipe(), {{"members", "8"}, {"epochs", "100"}, {"hidden", "64,64"}});
  for (int n = 0; n < 8; ++n) {
    int row = 0;
    const std::string text = table_of_noise(random, 100, 3, [&](unsigned) { return row++ < 4; });
    EXPECT_THAT(train_locally(job_of({text}, options), {}).quality_warning,
                HasSubstr("no better than"))
        << n;
  }
}

TEST(LocalTraining, BeatsTheBaselineOrWarnsOnAnyTable) {
  std::mt19937 random(5);
  int good = 0;
  const std::vector<std::pair<int, int>> shapes = {
      {1, 1}, {2, 500}, {5, 3}, {30, 500}, {100, 1}, {300, 9}, {10'000, 2}};
  for (std::size_t n = 0; n < 3 * shapes.size(); ++n) {
    SCOPED_TRACE(n);
    const auto [rows, columns] = shapes[n % shapes.size()];
    const std::string text = pathological_table(random, rows, columns);
    TrainingOptions options =
        with(small_recipe(), {{"epochs", rows * columns > 10'000 ? "2" : "20"}});
#ifndef __SANITIZE_ADDRESS__  // The full default recipe would take minutes under ASan.
    if (n % sweep_stride() == 0) {
      options = parse_training_options({});
    }
#endif
    try {
      const TrainingJob job = job_of({text}, options);
      const job::AssembledModel result = train_locally(job);
      // A label that is derived from a column can look like a leak, which promises a good score
      // too.
      if (allows_automatic_promotion(decode_diagnostic(result.quality_warning))) {
        ++good;
        const Metrics& metrics = result.metrics;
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

TEST(LocalTraining, PredictsAllRowsOfAColumnWithSubnormalValues) {
  const std::string text = generate_csv("a,p,kind", 400, [](int n) {
    const std::string p = n % 5 == 1 ? "1e-320" : n % 5 == 0 ? number_text(n * 0.1) : "0";
    return number_text(n * 0.37) + ',' + p + ',' + (n % 5 == 0 ? "high" : "low");
  });
  const auto loaded = model::load_model(
      model_of(job_of({text}, small_recipe())), "model", model::Probabilities::kAll);
  const table::Table table = table::table_of(text);
  const model::Rows rows = model::rows_from(0, table.rows());
  const Predictions said = loaded->predict(model::TableRows{&table, rows}, {.threads = 2});
  EXPECT_TRUE(std::ranges::all_of(
      rows, [&](std::uint32_t row) { return said.view(loaded->layout()).at(row).has_value(); }));
}

TEST(LocalTraining, FloatOverflowAffectsOnlyItsOwnRow) {
  std::vector<std::string> rows = tree_rows(30);
  const auto loaded = model::load_model(
      model_of(job_of({text_of(rows)}, small_rounds())), "model", model::Probabilities::kAll);
  rows[7] = "1e39,red,1,elm";
  table::Table table = table::table_of(text_of(rows));
  model::Rows incomplete;
  loaded->signature().prepare_table(table, "table", &incomplete);
  EXPECT_EQ(incomplete, model::Rows{7});
  EXPECT_THAT(
      lines_for(job_of({text_of(tree_rows(60))}, small_rounds(), text_of(rows)).schema.notes),
      testing::Contains(HasSubstr("in row 8; they are treated as missing")));
}

}  // namespace
}  // namespace gradmill::pipeline
