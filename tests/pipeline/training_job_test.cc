#include <algorithm>
#include <cmath>
#include <cstddef>
#include <random>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/diagnostic_texts.h"
#include "base/error.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "model/evaluation/totals.h"
#include "model/formats/shard_blob.h"
#include "model/signature.h"
#include "pipeline/embed/head_training.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/recipe.h"
#include "pipeline/plan/row_split.h"
#include "pipeline/test_tables.h"

namespace gradmill::pipeline {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::ThrowsMessage;

std::vector<BlobRef> blobs_of(const std::vector<std::string>& files,
                              const TrainingOptions& options) {
  return job_of(files, options).specification.blobs();
}

TrainingOptions one_step_of_gd() {
  return parse_training_options({{"rounds", "1"},
                                 {"epochs", "1"},
                                 {"hidden", "4"},
                                 {"optimizer", "gd"},
                                 {"learning_rate", "0.1"}});
}

TEST(TrainingJob, IsIndependentOfDialectRowOrderFilesAndColumnNames) {
  std::vector<std::string> rows = tree_rows(2500);
  std::mt19937 random(1);
  for (const TrainingOptions& options : {small_recipe(), small_rounds()}) {
    const std::vector<BlobRef> expected = blobs_of({text_of(rows)}, options);
    for (const char delimiter : {',', ';', '\t', '|'}) {
      std::shuffle(rows.begin(), rows.end(), random);
      std::vector<std::string> files(1 + random() % 11, delimiter == '|' ? "" : "z,b,a,c\r\n");
      for (const std::string& row : rows) {
        files[random() % files.size()] += row + "\r\n";
      }
      for (std::string& file : files) {
        std::replace(file.begin(), file.end(), ',', delimiter);
        std::replace(file.begin(), file.end(), '.', delimiter == ';' ? ',' : '.');
      }
      EXPECT_EQ(blobs_of(files, options), expected) << delimiter;
    }
  }
}

TEST(TrainingJob, RejectsATableWhoseEncodingExceedsTheLimit) {
  TrainingOptions options = small_recipe();
  options.feature_bytes_max = 100;
  EXPECT_THAT([&] { return blobs_of({text_of(tree_rows(100))}, options); },
              ThrowsMessage<Error>(HasSubstr("the encoded table needs")));
}

TEST(TrainingJob, CreatesEqualStratifiedShards) {
  const TrainingJob job = job_of({text_of(tree_rows(4500))}, small_rounds());
  ASSERT_EQ(job.specification.shards.size(), 3U);
  ASSERT_EQ(job.blobs.size(), 4U);
  for (const Blob& blob : job.blobs) {
    const ml::Shard shard = formats::decode_shard(*blob.bytes);
    EXPECT_EQ(shard.rows, &blob == &job.blobs.back() ? 900U : 1200U);
    EXPECT_EQ(std::count(shard.labels.begin(), shard.labels.end(), 1), shard.rows / 3);
  }
}

TEST(TrainingJob, ChecksValidationRowsWithoutFittingToThem) {
  const std::vector<std::string> rows = tree_rows(60);
  const TrainingJob job =
      job_of({text_of(rows)}, small_recipe(), text_of({rows[0], "1e9,green,3,oak", "1,red,3,"}));
  EXPECT_EQ(job.specification.shards, job_of({text_of(rows)}).specification.shards);
  EXPECT_THAT(lines_for(job.schema.warnings),
              Contains(HasSubstr("1 of 2 validation rows also occur in the training data")));
  EXPECT_THAT(lines_for(job.schema.warnings),
              Contains(HasSubstr("not seen in training: 1 of 2, e.g. row 2 with 'oak'")));
  EXPECT_THAT(lines_for(job.schema.warnings),
              Contains(HasSubstr("validation rows without a label: 1")));
}

TEST(TrainingJob, WarnsAboutDifferentlySpelledValidationValues) {
  const TrainingJob job =
      job_of({text_of(tree_rows(60))}, small_recipe(), text_of({"1,Rot,0,Elm", "20,Blau,4,Fir"}));
  EXPECT_THAT(lines_for(job.schema.notes),
              Contains(HasSubstr("'colour': 2 of 2 values were not seen in training, e.g. 'Rot'")));
  EXPECT_THAT(train_locally(job, {}).quality_warning,
              HasSubstr("no validation row has a label that the model knows"));
}

TEST(TrainingJob, DropsANonNumericTargetAndWarnsAboutAnOutlier) {
  std::vector<std::string> rows = tree_rows(60);
  rows.insert(rows.end(), {"1,red,unknown,elm", "600,red,100,elm"});
  const TrainingOptions options = with(small_recipe(), {{"label", "3"}});
  const TrainingJob job = job_of({text_of(rows)}, options);
  EXPECT_EQ(formats::view_shard(*job.blobs.front().bytes).rows, 61U);
  EXPECT_THAT(lines_for(job.schema.warnings),
              Contains(HasSubstr("1 of 62 rows with a missing or non-numeric")));
  EXPECT_THAT(lines_for(job.schema.warnings), Contains(HasSubstr("has 100, an extreme outlier")));
}

TEST(TrainingJob, ShardsByFileForGdAndWarnsAboutClassSkew) {
  std::vector<std::string> files(3);
  std::size_t n = 0;
  for (const std::string& row : tree_rows(90)) {
    files[n++ % 3] += row + '\n';
  }
  const TrainingOptions options = one_step_of_gd();
  const TrainingJob job = job_of(files, options);
  EXPECT_EQ(job.specification.shards.size(), 3U);
  EXPECT_FALSE(job.specification.rounds()->keep_best);
  EXPECT_THAT(lines_for(job.schema.warnings),
              Contains(HasSubstr("class distribution differs between shards")));
}

TEST(TrainingJob, WarnsAboutADoubledTableButNotAboutALookupTable) {
  const auto warnings = [](int distinct) {
    std::string text = "x,y\n";
    for (int n = 0; n < 200; ++n) {
      text += std::to_string(n % distinct) + (n % 4 < 2 ? ".5,a\n" : ".5,b\n");
    }
    return lines_for(job_of({text}).schema.warnings);
  };
  EXPECT_THAT(warnings(100), Contains(HasSubstr("remove the copies")));
  EXPECT_THAT(warnings(10), testing::Not(Contains(HasSubstr("copies"))));
}

// A CNN has its labels and weights planned in this way.
TEST(TrainingJob, PlansImagesWithoutABackbone) {
  Manifest manifest = {.training_images = 8};
  ItemEmbeddings items = {.width = 1};
  for (int n = 0; n < 8; ++n) {
    manifest.images.push_back({std::to_string(n), n % 2 == 0 ? "cat" : "dog", {}});
    items.keys.push_back(sha256(std::to_string(n)));
  }
  const EncodedTable encoded = encode_image_table(manifest, parse_training_options({}), items);
  EXPECT_THAT(encoded.plan.training.labels, testing::ElementsAre("cat", "dog"));
}

TEST(TrainingJob, DoesNotBalanceACnnThatTakesOverAPlan) {
  JobSpecification job = job_of({"x,y\n1.5,a\n2,b\n7,a\n4,b\n3,a\n5,b\n"}).specification;
  ASSERT_TRUE(evaluation::balances_totals(job));
  job.ensemble()->portfolio.candidates = {
      ml::make_cnn_learner({.source = "test", .epochs = 3, .batch_size = 8, .learning_rate = 0.1})};
  EXPECT_FALSE(evaluation::balances_totals(job));
}

TEST(TrainingJob, RejectsUnusableData) {
  EXPECT_THAT([] { job_of({"x,y\n1.5,a\n2,a\n7,a\n4,a\n"}); },
              ThrowsMessage<Error>(HasSubstr("all 4 rows have the label 'a'")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,a\n2,b\n7,c\n4,d\n"}); },
              ThrowsMessage<Error>(HasSubstr("too many")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,0.5\n2,1\n"}); },
              ThrowsMessage<Error>(HasSubstr("at least 4")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,0.5\n2,1e160\n7,2\n4,3\n"}); },
              ThrowsMessage<Error>(HasSubstr("rescale the targets")));
}

TEST(TrainingJob, EncodedRowsDecodeToTheOriginalValues) {
  const table::Table table = table::table_of(text_of(tree_rows(60)));
  const TrainingJob job = job_of({text_of(tree_rows(60))});
  const TableOrigin& origin = job.specification.training().table;
  const model::Signature signature = {table::Encoder::from_text(origin.encoder), origin.labels};
  const ml::Shard shard = signature.shard(table, model::rows_from(0, 60));
  const table::Table again = signature.decode_shards({&shard, 1});
  EXPECT_EQ(table::column_strings(again, 1), table::column_strings(table, 1));
  EXPECT_EQ(table::column_strings(again, 3), table::column_strings(table, 3));
  for (std::size_t row = 0; row < 60; ++row) {
    EXPECT_THAT(again.columns[0].cells[row].number(),
                testing::NanSensitiveDoubleNear(table.columns[0].cells[row].number(), 1e-5));
  }
}

TEST(Recipe, ComparesCandidatesUnlessTheTableIsTinyOrTheNetworkIsGiven) {
  const auto candidates = [](int rows, const TrainingOptions& options) {
    const TrainingJob job = job_of({text_of(tree_rows(rows))}, options);
    return job.specification.ensemble()->portfolio.listed();
  };
  TrainingOptions automatic = parse_training_options({});
  EXPECT_EQ(candidates(600, automatic), 5U);  // One reads a derived column.
  automatic = with(automatic, {{"learners", "mlp"}});
  EXPECT_EQ(candidates(600, automatic), 4U);
  EXPECT_EQ(candidates(100, automatic), 1U);
  EXPECT_EQ(candidates(600, small_recipe()), 1U);
}

TEST(Recipe, ReportsCandidatesBeyondTheParameterLimit) {
  const TrainingJob job = job_of({text_of(tree_rows(100))}, small_recipe());
  ml::TrainingConfig large = first_candidate(job);
  large.topology.units = {large.topology.features(), 4096, 4096, large.topology.outputs()};
  const ml::LearnerPtr small = job.specification.learner();
  EnsembleRecipe recipe = {{.candidates = {small, small, small}, .further = 2}};
  ml::Portfolio& portfolio = recipe.portfolio;
  recipe.candidates.resize(3);
  EXPECT_TRUE(limit_parameters(recipe).empty());
  recipe.candidates.resize(9);
  portfolio.candidates.insert(
      portfolio.candidates.begin() + 1, 6, std::make_shared<ml::MlpLearner>(large));
  portfolio.further += 6;
  EXPECT_THAT(limit_parameters(recipe).at(0).message, testing::HasSubstr("of 9 candidates"));
  EXPECT_EQ(portfolio.listed(), 1U);
  EXPECT_EQ(portfolio.candidates.back(), small);
}

TEST(Recipe, EachPresetExtendsTheCandidatesOfTheOneBefore) {
  std::vector<nlohmann::json> before;
  for (const OptionValues& values : std::vector<OptionValues>{
           {}, {{"search", "2"}}, {{"preset", "accurate"}}, {{"preset", "best"}}}) {
    const TrainingJob job = job_of({text_of(tree_rows(600))}, parse_training_options(values));
    std::vector<nlohmann::json> settings;
    for (const ml::LearnerPtr& candidate : job.specification.ensemble()->portfolio.candidates) {
      EXPECT_FALSE(std::ranges::contains(settings, candidate->settings()));
      settings.push_back(candidate->settings());
    }
    EXPECT_GT(settings.size(), before.size());
    EXPECT_TRUE(std::ranges::starts_with(settings, before));
    before = settings;
  }
}

TEST(Recipe, ABudgetPlansTheSameCandidatesAsTheSearchThatItReports) {
  std::string text = "shop,y\n";
  for (int n = 0; n < 400; ++n) {
    text += "s" + std::to_string(n % 50) + (n % 50 < 20 ? ",yes\n" : ",no\n");
  }
  const auto portfolio_of = [&](const std::string& option, const std::string& value) {
    const TrainingJob job = job_of({text}, with(small_recipe(), {{option, value}}));
    return job.specification.ensemble()->portfolio;
  };
  const ml::Portfolio budgeted = portfolio_of("budget", "60s");
  const ml::Portfolio counted = portfolio_of("search", std::to_string(budgeted.further));
  ASSERT_GT(budgeted.further, 0U);
  EXPECT_TRUE(std::ranges::equal(
      budgeted.candidates, counted.candidates, {}, &ml::Learner::settings, &ml::Learner::settings));
}

TEST(Recipe, FurtherCandidatesForTextKeepExplicitOptions) {
  std::string text = "note,y\n";
  for (int n = 0; n < 60; ++n) {
    text += "order " + std::to_string(n) + (n % 2 == 0 ? " was late,no\n" : " was fine,yes\n");
  }
  const TrainingOptions options = parse_training_options(
      {{"as", "note=text"}, {"search", "3"}, {"dropout", "0"}, {"learning_rate", "0.002"}});
  const TrainingJob job = job_of({text}, options);
  const ml::Portfolio& portfolio = job.specification.ensemble()->portfolio;
  EXPECT_EQ(portfolio.further, 3U);
  for (const ml::LearnerPtr& candidate : portfolio.candidates) {
    const ml::TrainingConfig& rule = dynamic_cast<const ml::MlpLearner&>(*candidate).config();
    EXPECT_EQ(std::pair(rule.dropout, rule.learning_rate), std::pair(0.0, 0.002));
  }
  EXPECT_THAT([&] { return job_of({text}, with(options, {{"weight_decay", "0"}})); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("no further candidates")));
}

TEST(Recipe, AWideTableGetsShallowTreesOnce) {
  std::string text;
  for (int row = 0; row <= 100; ++row) {
    for (int column = 0; column <= 40; ++column) {
      text += row == 0 ? "c" + std::to_string(column)
                       : std::to_string(row * (column + 1) % (column < 40 ? 43 : 2));
      text += column < 40 ? ',' : '\n';
    }
  }
  for (const char* const preset : {"auto", "accurate"}) {
    const TrainingJob job = job_of({text}, parse_training_options({{"preset", preset}}));
    const auto is_shallow = [](const ml::LearnerPtr& candidate) {
      const auto* const trees = dynamic_cast<const ml::TreeLearner*>(candidate.get());
      return trees != nullptr && trees->config().depth == 4;
    };
    EXPECT_EQ(std::ranges::count_if(job.specification.ensemble()->portfolio.candidates, is_shallow),
              1);
  }
}

TEST(Recipe, UsesTheLogLinkOnlyForNonNegativeTargetsWithALongTail) {
  const auto output = [](double offset) {
    std::string text = "x,y\n";
    for (int n = 0; n < 100; ++n) {
      text += std::to_string(n % 7) + ',' + std::to_string(offset + std::exp(n / 12.0)) + '\n';
    }
    return first_candidate(job_of({text})).output;
  };
  EXPECT_EQ(output(0).link, ml::Link::kGamma);
  EXPECT_EQ(output(100).link, ml::Link::kLog);
  EXPECT_EQ(output(1e6), ml::OutputTransform{.lowest = 0});
  EXPECT_EQ(output(-5), ml::OutputTransform{});
}

TEST(Recipe, KeepsThePoissonLossForSmallCounts) {
  std::string text = "x,y\n";
  for (int n = 0; n < 400; ++n) {
    text += std::to_string(n % 7) + ',' + std::to_string(std::lround(std::exp(n / 60.0))) + '\n';
  }
  const TrainingJob job = job_of({text}, parse_training_options({{"task", "regression"}}));
  EXPECT_EQ(first_candidate(job).output.link, ml::Link::kLog);
}

TEST(TrainingJob, DropsATotalsRowWithAWarning) {
  std::string text = "x,tip\n";
  for (int n = 1; n <= 40; ++n) {
    text += std::to_string(n % 7) + ',' + std::to_string(n) + ".5\n";
  }
  const TrainingJob job = job_of({text + "120,840\n"});
  EXPECT_EQ(job.specification.shards, job_of({text}).specification.shards);
  EXPECT_THAT(lines_for(job.schema.warnings),
              testing::Contains(testing::HasSubstr("840, the sum")));
  EXPECT_NE(job_of({text + "120,850\n"}).specification.shards, job.specification.shards);
}

/// Generates a regression table with feature x, sample weight w and a nearly linear target y.
std::string linear_regression_csv(int rows, double first) {
  std::string text = "x,w,y\n";
  for (int n = 0; n < rows; ++n) {
    text += std::to_string(first + n) + ',' + std::to_string(1 + n % 3) + ',' +
            std::to_string(n * 0.3 + n % 2) + '\n';
  }
  return text;
}

TEST(TrainingJob, ExcludesOutliersFromRegressionValidation) {
  const std::string training = linear_regression_csv(60, 0.5);
  const std::string clean = linear_regression_csv(20, 0.25);
  const TrainingJob expected = job_of({training}, small_rounds(), clean);
  for (const std::string odd : {"1,1,-3.4028235e38\n", "1,1,-999\n", "9.96921e36,1,1\n"}) {
    const TrainingJob job = job_of({training}, small_rounds(), clean + odd);
    EXPECT_EQ(job.specification.blobs(), expected.specification.blobs()) << odd;
    EXPECT_THAT(lines_for(job.schema.warnings),
                Contains(HasSubstr("in row 21; these rows are excluded")));
  }
  EXPECT_THAT(
      lines_for(job_of({training}, small_rounds(), linear_regression_csv(20, 1e6)).schema.warnings),
      Contains(
          HasSubstr("20 of 20, e.g. column 'x' has 1000000 in row 1; check that the units match")));
}

TEST(TrainingJob, ExcludesAnOverflowingTargetUnlessValidationSkipsIt) {
  const std::string training = linear_regression_csv(60, 0.5);
  const std::string clean = linear_regression_csv(20, 0.25);
  const std::vector all = {small_recipe(),
                           with(small_rounds(), {{"precision", "double"}}),
                           with(small_rounds(), {{"metric", "mae"}})};
  for (const TrainingOptions& options : all) {
    EXPECT_EQ(job_of({training}, options, clean + "1,1,1e60\n").specification.blobs(),
              job_of({training}, options, clean).specification.blobs());
  }
  EXPECT_THAT(lines_for(job_of({training}, small_rounds(), clean + "1,1,1e60\n").schema.warnings),
              Contains(HasSubstr("in row 21; these rows are excluded")));
  // This target fits in a float after standardization.
  EXPECT_EQ(job_of({training}, small_rounds(), clean + "1,1,2e39\n").specification.blobs(),
            job_of({training}, small_rounds(), clean).specification.blobs());
}

TEST(TrainingJob, IsNamedAfterItsFileUnlessReadFromAStream) {
  EXPECT_EQ(default_model_name("/dev/shm/fruit.csv.gz"), "fruit");
  for (const char* const path :
       {"store:fruit/train/", "store:a/fruit/train", "store:fruit.csv@2"}) {
    EXPECT_EQ(default_model_name(path), "fruit") << path;
  }
  EXPECT_EQ(default_model_name("store:train/"), "train");
  EXPECT_EQ(default_model_name("store:fruit.v2/"), "fruit.v2");
  EXPECT_EQ(default_model_name("fruit/train.csv"), "train");
  EXPECT_EQ(default_model_name("-a@b.csv"), "a_b");
  for (const char* const stream : {"-", "/dev/stdin", "/dev/fd/63"}) {
    EXPECT_EQ(default_model_name(stream), "model");
  }
}

TEST(TrainingJob, ReportsTheLocationOfAnOutlier) {
  const std::string clean = linear_regression_csv(60, 0.5);
  const TrainingOptions options = with(small_rounds(), {{"sample_weight", "w"}});
  const auto warnings = [&](const std::string& odd) {
    return lines_for(
        job_of({clean + odd}, options, linear_regression_csv(20, 0.25)).schema.warnings);
  };
  EXPECT_THAT(warnings("300,30,1\n"), testing::IsEmpty());
  EXPECT_THAT(warnings("-1e30,1,1\n"),
              Contains(HasSubstr("'x' has -1e+30 in row 61, an extreme outlier")));
  EXPECT_THAT(warnings("999999,1,1\n-999999,1,1\n999998,1,1\n"),
              Contains(HasSubstr("an extreme outlier")));
  EXPECT_THAT(warnings("1,1,9999\n1,1,-9999\n"), Contains(HasSubstr("the label 'y' has")));
  EXPECT_THAT(warnings("1,999999,1\n"),
              Contains(HasSubstr("'w' has 999999 in row 61, more weight")));
}

TEST(TrainingJob, ReportsOutliersInLowCardinalityColumns) {
  const auto warnings = [](int rows, const std::string& odd) {
    std::string text = "flag,stars,y\n";
    for (int n = 0; n < rows; ++n) {
      text += std::to_string(n % 2) + ',' + std::to_string(1 + n % 5) + ',' +
              std::to_string(n % 7 * 0.5) + '\n';
    }
    return lines_for(job_of({text + odd}, small_rounds()).schema.warnings);
  };
  const auto has_far_cell = Contains(HasSubstr("an extreme outlier"));
  EXPECT_THAT(warnings(60, "-9999,1,1\n"),
              Contains(HasSubstr("'flag' has -9999 in row 61, an extreme")));
  EXPECT_THAT(warnings(60, "-9999,1,1\n9999,1,1\n"), has_far_cell);
  EXPECT_THAT(warnings(60, "1,9998,1\n1,9999,1\n"), Contains(HasSubstr("'stars' has 9998")));
  EXPECT_THAT(warnings(60, "1,1,-9999\n"),
              Contains(HasSubstr("the label 'y' has -9999, an extreme")));
  EXPECT_THAT(warnings(60, ""), testing::Not(has_far_cell));
  EXPECT_THAT(warnings(60, "200,1,1\n300,1,1\n500,1,1\n"), testing::Not(has_far_cell))
      << "these are most of its values";
  std::string codes;
  std::string level;
  for (int n = 0; n < 10; ++n) {
    codes += "-9999,1,1\n-9998,1,1\n";
    level += "1000,1,1\n1000,2,1\n1000,3,1\n";
  }
  EXPECT_THAT(warnings(200, codes), Contains(HasSubstr("'flag' has -9998")));
  EXPECT_THAT(warnings(60, level), testing::Not(has_far_cell)) << "a third of the rows have it";
  EXPECT_THAT(warnings(15, "-9999,1,1\n"), testing::Not(has_far_cell)) << "too few rows to decide";
}

TEST(TrainingJob, WarnsAboutAValidationColumnInAnotherUnit) {
  const std::string training = linear_regression_csv(200, 1000.500001);
  EXPECT_THAT(
      lines_for(job_of({training}, small_recipe(), linear_regression_csv(20, 1.25)).schema.notes),
      Contains(HasSubstr("'x': 100% of the values are below the training range "
                         "of 1000.5 to 1199.5;")));
  EXPECT_THAT(
      lines_for(job_of({training}, small_recipe(), linear_regression_csv(20, 1100.5)).schema.notes),
      testing::Not(Contains(HasSubstr("training range"))));
}

TEST(TrainingJob, WarnsAboutAMisplacedLabelInAHeaderlessTable) {
  std::string label_last;
  std::string label_first;
  for (int n = 0; n < 60; ++n) {
    const std::string features = std::to_string(std::sin(n)) + ',' + std::to_string(std::cos(n));
    label_last += features + ',' + std::to_string(n % 2) + '\n';
    label_first += std::to_string(n % 2) + ',' + features + '\n';
  }
  EXPECT_THAT(lines_for(job_of({label_last}, small_recipe(), label_first).schema.notes),
              Contains(HasSubstr("column '1' contains only class labels")));
  EXPECT_THAT(lines_for(job_of({label_last}, small_recipe(), label_last).schema.notes),
              testing::Not(Contains(HasSubstr("only class labels"))));
}

TEST(TrainingJob, RejectsASingleClassWithGradientDescent) {
  const TrainingOptions options = one_step_of_gd();
  std::string text;
  for (int n = 0; n < 100; ++n) {
    // The first column triggers an unrelated warning, which must not become the error.
    text += std::to_string(n) + ',' + std::to_string(n % 7) + ",3\n";
  }
  EXPECT_THAT([&] { job_of({text}, options); }, ThrowsMessage<Error>(HasSubstr("--label")));
  EXPECT_NO_THROW(job_of({text}, with(options, {{"classes", "4"}})));
}

TEST(Recipe, ExplicitEpochsSetThePassesOverTablesOfAnySize) {
  TrainingOptions options;
  options.rule = default_recipe_rule();
  ml::TrainingConfig expected = ensemble_recipe({1000, 150, 7}, options).networks.at(0);
  options.rule.epochs = expected.epochs = 50;
  options.given = {"epochs"};
  EXPECT_EQ(ensemble_recipe({1000, 150, 7}, options).networks.at(0), expected);

  constexpr std::size_t kRows = 1'000'000;
  for (const Effort effort : {Effort::kAuto, Effort::kFast, Effort::kAccurate}) {
    options.effort = effort;
    EXPECT_EQ(ensemble_recipe({kRows, 150, 7}, options).networks.at(0).epochs, 50U);
  }
}

TEST(GroundTruth, TellsInterleavedSpellingsOfOneNumberApart) {
  std::string text = "x,y\n";
  for (int n = 0; n < 60; ++n) {
    text += std::to_string(std::sin(n)) + (n % 2 == 0 ? ",3.1\n" : ",3.10\n");
  }
  const TableOrigin origin = job_of({text}).specification.training().table;
  const model::Signature signature = {table::Encoder::from_text(origin.encoder), origin.labels};
  const table::Table rows = table::table_of("x,y\n0,3.10\n0,3.1\n0,7\n0,3.10\n0,7\n0,3.1\n");
  EXPECT_THAT(signature.ground_truth(rows, model::rows_from(0, 6)).labels,
              testing::ElementsAre(1, 0, 2, 1, 2, 0));
}

}  // namespace
}  // namespace gradmill::pipeline
