#include <algorithm>
#include <cmath>
#include <cstddef>
#include <random>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "engine/clouds.h"
#include "engine/recipe.h"
#include "engine/row_split.h"
#include "formats/shard_blob.h"
#include "table/peak_memory.h"

namespace gradmill::engine {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::ThrowsMessage;

std::vector<BlobRef> blobs_of(const std::vector<std::string>& files, const TrainingWishes& wishes) {
  return job_of(files, wishes).specification.blobs();
}

TEST(TrainingJob, IsTheSameForAnyDialectOrderFilesAndNames) {
  std::vector<std::string> rows = rows_of_kinds(2500);
  std::mt19937 random(1);
  for (const TrainingWishes& wishes : {small_recipe(), small_rounds()}) {
    const std::vector<BlobRef> expected = blobs_of({text_of(rows)}, wishes);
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
      EXPECT_EQ(blobs_of(files, wishes), expected) << delimiter;
    }
  }
}

TEST(TrainingJob, HasEvenShardsWithTheirShareOfEachClass) {
  const TrainingJob job = job_of({text_of(rows_of_kinds(4500))}, small_rounds());
  ASSERT_EQ(job.specification.shards.size(), 3U);
  ASSERT_EQ(job.blobs.size(), 4U);
  for (const Blob& blob : job.blobs) {
    const ml::Shard shard = formats::decode_shard(*blob.bytes);
    EXPECT_EQ(shard.rows, &blob == &job.blobs.back() ? 900U : 1200U);
    EXPECT_EQ(std::count(shard.labels.begin(), shard.labels.end(), 1), shard.rows / 3);
  }
}

TEST(TrainingJob, KnowsNothingOfTheValidationRowsAndSaysWhatIsWrongWithThem) {
  const std::vector<std::string> rows = rows_of_kinds(60);
  const TrainingJob job =
      job_of({text_of(rows)}, small_recipe(), text_of({rows[0], "1e9,green,3,oak", "1,red,3,"}));
  EXPECT_EQ(job.specification.shards, job_of({text_of(rows)}).specification.shards);
  EXPECT_THAT(job.schema.warnings,
              Contains(HasSubstr("1 of 2 validation rows are equal to training rows")));
  EXPECT_THAT(job.schema.warnings,
              Contains(HasSubstr("no training row has: 1 of 2, as row 2 with 'oak'")));
  EXPECT_THAT(job.schema.warnings, Contains(HasSubstr("validation rows without a label: 1")));
}

TEST(TrainingJob, SaysIfValidationSpellsWordsAndLabelsOtherwise) {
  const TrainingJob job = job_of(
      {text_of(rows_of_kinds(60))}, small_recipe(), text_of({"1,Red,0,Elm", "20,Blue,4,Fir"}));
  EXPECT_THAT(job.schema.notes,
              Contains(HasSubstr("'colour': 2 of 2 values are new to the model, as 'Red'")));
  EXPECT_THAT(train_locally(job, {}).doubt,
              HasSubstr("no validation row has a label that the model knows"));
}

TEST(TrainingJob, LeavesOutAWordAmongAmountsAndWarnsOfATotal) {
  std::vector<std::string> rows = rows_of_kinds(60);
  rows.insert(rows.end(), {"1,red,unknown,elm", "600,red,100,elm"});
  TrainingWishes wishes = small_recipe();
  wishes.columns.label = "3";
  const TrainingJob job = job_of({text_of(rows)}, wishes);
  EXPECT_EQ(formats::view_shard(*job.blobs.front().bytes).rows, 61U);
  EXPECT_THAT(job.schema.warnings, Contains(HasSubstr("that is a number: 1 of 62")));
  EXPECT_THAT(job.schema.warnings, Contains(HasSubstr("has 100, far from all")));
}

TEST(TrainingJob, KeepsAFileAShardForGdAndWarnsOfSortedOnes) {
  std::vector<std::string> files(3);
  std::size_t n = 0;
  for (const std::string& row : rows_of_kinds(90)) {
    files[n++ % 3] += row + '\n';
  }
  TrainingWishes wishes;
  wishes.rounds = wishes.rule.epochs = 1;
  wishes.rule.eta = 0.1;
  const TrainingJob job = job_of(files, wishes);
  EXPECT_EQ(job.specification.shards.size(), 3U);
  EXPECT_FALSE(job.specification.training().keep_best);
  EXPECT_THAT(job.schema.warnings, Contains(HasSubstr("the shards differ in their labels")));
}

TEST(TrainingJob, RefusesWhatNobodyCouldLearnFrom) {
  EXPECT_THAT([] { job_of({"x,y\n1.5,a\n2,a\n7,a\n4,a\n"}); },
              ThrowsMessage<Error>(HasSubstr("all 4 rows have the label 'a'")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,a\n2,b\n7,c\n4,d\n"}); },
              ThrowsMessage<Error>(HasSubstr("too many")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,0.5\n2,1\n"}); },
              ThrowsMessage<Error>(HasSubstr("at least 4")));
  EXPECT_THAT([] { job_of({"x,y\n1.5,0.5\n2,1e160\n7,2\n4,3\n"}); },
              ThrowsMessage<Error>(HasSubstr("in another unit")));
}

TEST(TrainingJob, DecodesToTheRowsThatItWasMadeOf) {
  const table::Table table = table::table_of(text_of(rows_of_kinds(60)));
  const TrainingJob job = job_of({text_of(rows_of_kinds(60))});
  const TableOrigin& origin = job.specification.training().table;
  const Signature signature = {table::Encoder::from_text(origin.encoder), origin.labels};
  const ml::Shard shard = signature.shard(table, rows_from(0, 60));
  const table::Table again = signature.table_of({&shard, 1});
  EXPECT_EQ(table::words_of(again, 1), table::words_of(table, 1));
  EXPECT_EQ(table::words_of(again, 3), table::words_of(table, 3));
  for (std::size_t row = 0; row < 60; ++row) {
    EXPECT_THAT(again.columns[0].cells[row].number(),
                testing::NanSensitiveDoubleNear(table.columns[0].cells[row].number(), 1e-5));
  }
}

TEST(TrainingJob, NeverHasItsRowsTwiceInMemory) {
  constexpr std::size_t kFeatures = 80;  // The kernels pad such rows with nothing.
  const std::size_t rows = table::has_plain_allocator() ? 100'000 : 3000;
  std::mt19937 random(1);
  std::string text;
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t n = 0; n < kFeatures; ++n) {
      text += std::to_string(random() % 1'000'000) + ',';
    }
    text += row % 2 == 0 ? "a\n" : "b\n";
  }
  const std::vector<std::string> files = {std::move(text)};
  TrainingWishes wishes = small_rounds();
  wishes.rule.epochs = 1;
  wishes.rounds = 2;
  const double peak = table::peak_memory_of(
      [&] { EXPECT_GT(train_locally(job_of(files, wishes), {}).outcome.round, 0U); });
  if (table::has_plain_allocator()) {
    EXPECT_LT(peak, 1.7 * static_cast<double>(rows * kFeatures * sizeof(float)));
  }
}

TEST(Recipe, TakesRoundsForLargeTablesUnlessMembersAreAskedFor) {
  TrainingWishes wishes = small_recipe();
  EXPECT_TRUE(plan_for({1'000'000, 150, 7}, wishes).is_ensemble());
  wishes.given.clear();
  EXPECT_FALSE(plan_for({1'000'000, 150, 7}, wishes).is_ensemble());
  EXPECT_TRUE(plan_for({50'000, 150, 7}, wishes).is_ensemble());
}

TEST(TrainingJob, LeavesOutTheRowOfTotalsAndSaysSo) {
  std::string text = "x,tip\n";
  for (int n = 1; n <= 40; ++n) {
    text += std::to_string(n % 7) + ',' + std::to_string(n) + ".5\n";
  }
  const TrainingJob job = job_of({text + "120,840\n"});
  EXPECT_EQ(job.specification.shards, job_of({text}).specification.shards);
  EXPECT_THAT(job.schema.warnings, testing::Contains(testing::HasSubstr("840, the total")));
  EXPECT_NE(job_of({text + "120,850\n"}).specification.shards, job.specification.shards);
}

/// Rows of an amount y that follows from x, with a weight.
std::string rows_on_a_line(int rows, double first) {
  std::string text = "x,w,y\n";
  for (int n = 0; n < rows; ++n) {
    text += std::to_string(first + n) + ',' + std::to_string(1 + n % 3) + ',' +
            std::to_string(n * 0.3 + n % 2) + '\n';
  }
  return text;
}

TEST(TrainingJob, ValidatesAnAmountWithoutRowsFarBeyondThoseOfTraining) {
  const std::string training = rows_on_a_line(60, 0.5);
  const std::string clean = rows_on_a_line(20, 0.25);
  const TrainingJob expected = job_of({training}, small_rounds(), clean);
  for (const std::string odd : {"1,1,-3.4028235e38\n", "1,1,-999\n", "9.96921e36,1,1\n"}) {
    const TrainingJob job = job_of({training}, small_rounds(), clean + odd);
    EXPECT_EQ(job.specification.blobs(), expected.specification.blobs()) << odd;
    EXPECT_THAT(job.schema.warnings, Contains(HasSubstr("in row 21; they are left out")));
  }
  EXPECT_THAT(job_of({training}, small_rounds(), rows_on_a_line(20, 1e6)).schema.warnings,
              Contains(HasSubstr(
                  "20 of 20, as where column 'x' has 1000000 in row 1; is it in another unit?")));
}

TEST(TrainingJob, LeavesOutATargetBeyondFloatsWhereValidationWouldTakeIt) {
  const std::string training = rows_on_a_line(60, 0.5);
  const std::string clean = rows_on_a_line(20, 0.25);
  std::vector<TrainingWishes> all = {small_recipe(), small_rounds(), small_rounds()};
  all[1].rule.precision = ml::Precision::kDouble;
  all[2].metric = "mae";
  for (const TrainingWishes& wishes : all) {
    EXPECT_EQ(job_of({training}, wishes, clean + "1,1,1e60\n").specification.blobs(),
              job_of({training}, wishes, clean).specification.blobs());
  }
  EXPECT_THAT(job_of({training}, small_rounds(), clean + "1,1,1e60\n").schema.warnings,
              Contains(HasSubstr("in row 21; they are left out")));
  // A float holds this one once it is standardized.
  EXPECT_EQ(job_of({training}, small_rounds(), clean + "1,1,2e39\n").specification.blobs(),
            job_of({training}, small_rounds(), clean).specification.blobs());
}

TEST(TrainingJob, IsCalledAsItsFileUnlessThatIsAStream) {
  EXPECT_EQ(name_of_table("/dev/shm/fruit.csv.gz"), "fruit");
  for (const char* const stream : {"-", "/dev/stdin", "/dev/fd/63"}) {
    EXPECT_EQ(name_of_table(stream), "model");
  }
}

TEST(TrainingJob, NamesTheCellThatWouldDecideAlone) {
  const std::string clean = rows_on_a_line(60, 0.5);
  TrainingWishes wishes = small_rounds();
  wishes.columns.weight = "w";
  const auto warnings = [&](const std::string& odd) {
    return job_of({clean + odd}, wishes, rows_on_a_line(20, 0.25)).schema.warnings;
  };
  EXPECT_THAT(warnings("300,30,1\n"), testing::IsEmpty());
  EXPECT_THAT(warnings("-1e30,1,1\n"),
              Contains(HasSubstr("'x' has -1e+30 in row 61, far from all")));
  EXPECT_THAT(warnings("999999,1,1\n-999999,1,1\n999998,1,1\n"),
              Contains(HasSubstr("far from all")));
  EXPECT_THAT(warnings("1,1,9999\n1,1,-9999\n"), Contains(HasSubstr("the label 'y' has")));
  EXPECT_THAT(warnings("1,999999,1\n"),
              Contains(HasSubstr("'w' has 999999 in row 61, more weight")));
}

TEST(TrainingJob, NamesSuchACellAlsoAmongAFewDifferentNumbers) {
  const auto warnings = [](int rows, const std::string& odd) {
    std::string text = "flag,stars,y\n";
    for (int n = 0; n < rows; ++n) {
      text += std::to_string(n % 2) + ',' + std::to_string(1 + n % 5) + ',' +
              std::to_string(n % 7 * 0.5) + '\n';
    }
    return job_of({text + odd}, small_rounds()).schema.warnings;
  };
  const auto has_far_cell = Contains(HasSubstr("far from all"));
  EXPECT_THAT(warnings(60, "-9999,1,1\n"), Contains(HasSubstr("'flag' has -9999 in row 61, far")));
  EXPECT_THAT(warnings(60, "-9999,1,1\n9999,1,1\n"), has_far_cell);
  EXPECT_THAT(warnings(60, "1,9998,1\n1,9999,1\n"), Contains(HasSubstr("'stars' has 9998")));
  EXPECT_THAT(warnings(60, "1,1,-9999\n"), Contains(HasSubstr("the label 'y' has -9999, far")));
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
  EXPECT_THAT(warnings(15, "-9999,1,1\n"), testing::Not(has_far_cell)) << "too few rows tell";
}

TEST(TrainingJob, SaysIfValidationHasAColumnInAnotherUnit) {
  const std::string training = rows_on_a_line(200, 1000.5);
  EXPECT_THAT(
      job_of({training}, small_recipe(), rows_on_a_line(20, 1.25)).schema.notes,
      Contains(HasSubstr("'x': 20 of 20 values, as 1.25, are far beyond those of training")));
  EXPECT_THAT(job_of({training}, small_recipe(), rows_on_a_line(20, 1200.5)).schema.notes,
              testing::Not(Contains(HasSubstr("beyond"))));
}

TEST(TrainingJob, SaysIfATableWithoutNamesHasItsLabelsInAnotherPlace) {
  std::string label_last;
  std::string label_first;
  for (int n = 0; n < 60; ++n) {
    const std::string features = std::to_string(std::sin(n)) + ',' + std::to_string(std::cos(n));
    label_last += features + ',' + std::to_string(n % 2) + '\n';
    label_first += std::to_string(n % 2) + ',' + features + '\n';
  }
  EXPECT_THAT(job_of({label_last}, small_recipe(), label_first).schema.notes,
              Contains(HasSubstr("column '1' has nothing but labels")));
  EXPECT_THAT(job_of({label_last}, small_recipe(), label_last).schema.notes,
              testing::Not(Contains(HasSubstr("nothing but labels"))));
}

}  // namespace
}  // namespace gradmill::engine
