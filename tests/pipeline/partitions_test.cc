// Training on tables with many partitions, which these tests make tiny.
#include <map>
#include <set>

#include <fmt/core.h>
#include <gmock/gmock.h>

#include "base/binary_codec.h"
#include "model/formats/shard_blob.h"
#include "pipeline/plan/row_placement.h"
#include "pipeline/split/split.h"
#include "pipeline/test_tables.h"
#include "table/read/formats/parquet_footer.h"

namespace gradmill::pipeline {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

class Partitions : public testing::Test {
 protected:
  static constexpr int kRows = 6000;  // The sample has about 1,000.

  static std::string csv(std::string text,
                         const std::function<std::string(int)>& row,
                         int rows = kRows) {
    for (int n = 0; n < rows; ++n) {
      text += '\n' + row(n);
    }
    return text + '\n';
  }
  static std::string xy(int n) { return fmt::format("{:.7f},{}", std::sin(n), n % 2); }

  TrainingJob create(const std::vector<std::string>& texts,
                     OptionValues options = {},
                     const std::string& validation = "") {
    DataPaths paths;
    for (const std::string& text : texts) {
      paths.training.push_back(text.starts_with("store:") ? text
                                                          : files_.emplace_back(text).path());
    }
    paths.validation = validation.empty() ? "" : files_.emplace_back(validation).path();
    options.insert({{"members", "4"}, {"hidden", "4"}, {"epochs", "1"}});
    return create_training_job(paths, parse_training_options(options), resolvers_);
  }

  std::string error(const std::vector<std::string>& texts, const OptionValues& options = {}) try {
    create(texts, options);
    return "";
  } catch (const Error& cause) {
    EXPECT_EQ(cause.code(), ErrorCode::kInvalidInput);
    return cause.what();
  }

  static std::string message(const Diagnostics& all, const std::string& code) {
    const auto found = std::ranges::find(all, code, &Diagnostic::code);
    return found == all.end() ? "" : found->message;
  }

  static std::vector<ml::Shard> shards(const TrainingJob& job) {
    EXPECT_NE(message(job.schema.notes, "sampled"), "");
    std::vector<ml::Shard> all;
    for (const Blob& blob : job.blobs) {
      all.push_back(formats::decode_shard(*blob.bytes));
    }
    return all;
  }

  static void expect_same_cells_as_whole_file(const std::string& text) {
    const table::TableFile file(text);
    LocalStageRunner runner(1, {});
    const Manifest manifest = {.contents = {{file.path(), runner.add_file(file.path())}},
                               .partition_bytes = 37};
    const table::Table whole = table::table_of(text);
    const auto split = split_into_ranges(std::array{file.path()}, manifest, {}, runner).value();
    EXPECT_GT(split.partitions.size(), 3U);
    std::map<std::string, std::vector<std::string>> cells;
    for (const Partition& partition : split.partitions) {
      std::vector<Blob> chunks = partition.chunks();
      std::ranges::transform(chunks, chunks.begin(), runner.loader(), &Blob::ref);
      const table::Table part = read_partition(partition, {}, chunks).table;
      for (std::size_t n = 0; n < part.columns.size(); ++n) {
        std::ranges::copy(table::column_strings(part, n),
                          std::back_inserter(cells[part.columns[n].name]));
      }
    }
    EXPECT_EQ(cells.size(), whole.columns.size());
    for (std::size_t n = 0; n < whole.columns.size(); ++n) {
      EXPECT_EQ(cells[whole.columns[n].name], table::column_strings(whole, n));
    }
  }

  std::deque<table::TableFile> files_;
  Resolvers resolvers_ = {.partition_bytes = 8192, .threads = 2};
};

TEST_F(Partitions, HaveTheCellsOfTheWholeFile) {
  for (const auto& [start, row] :
       std::vector<std::pair<std::string, std::string>>{{"a,b\n", "{},\"one\n2,\"\"two\"\"\"\n"},
                                                        {"\xEF\xBB\xBF"
                                                         "a,b\r\n",
                                                         "{},5\" disk\r\n\r\n"},
                                                        {"a,b\r", "{},x\r"},
                                                        {"", "{},0.5\n"},
                                                        {",\n", "{},0.5\n"},
                                                        {"a;b;\n", "{0};{0},5;\n"},
                                                        {"Report\n\na,b,c\n", "BZh,{},2\n"},
                                                        {"# a,b\n", "{},2\n# note\n"},
                                                        {"\"a\" \"b\"\n", "\"{0}\" {0} 2\n"},
                                                        {"a,b\n", "{0},1\n{0},2\na,b\n"},
                                                        {"\"a\nb\",c\n", "{},2\n"}}) {
    SCOPED_TRACE(start + row);
    std::string text = start;
    for (int n = 0; n < 50; ++n) {
      text += fmt::format(fmt::runtime(row), n * n);
    }
    text.pop_back();
    expect_same_cells_as_whole_file(text);
  }
}

TEST_F(Partitions, GiveTheTrainingSharesOfTheWholeTable) {
  const TrainingJob job = create({csv("x,y", [](int n) {
    const std::string x = n % 500 == 7 ? "" : std::to_string(n == 4321 ? 9.5 : std::sin(n));
    return x + (n == 99 ? ",c" : n % 3 == 0 ? ",a" : ",b");
  })});
  ASSERT_NE(message(job.schema.notes, "sampled"), "");
  const TableOrigin& origin = job.specification.training().table;
  const auto profile = model::TrainingProfile::from_text(
      origin.profile, {table::Encoder::from_text(origin.encoder), origin.labels});
  EXPECT_EQ(profile.counts.rows, 6000U);
  EXPECT_EQ(profile.counts.columns.at(0)[InputCounts::kMissing], 12U);
  EXPECT_EQ(profile.columns.at(0).maximum, 9.5);
  EXPECT_THAT(profile.classes, testing::ElementsAre(1999, 4000, 1));
}

TEST_F(Partitions, GiveOneModelForAnyThreadsAndChunks) {
  const std::string text = text_of(tree_rows(2000));
  const TrainingJob local = create({text});
  EXPECT_EQ(shards(local).front().rows, 2000U);
  resolvers_.threads = 1;
  EXPECT_EQ(job_digest(create({text}).specification), job_digest(local.specification));

  std::vector<Blob> chunks;
  resolvers_.stored_file = [&](const FileRef& file) {
    StoredFile stored = {{file.name, 1}, {}};
    for (std::size_t at = 0; at < text.size(); at += 5000) {
      const BlobRef ref = chunks.emplace_back(make_blob(text.substr(at, 5000))).ref;
      stored.content.push_back({ref, 0, ref.bytes});
    }
    return stored;
  };
  TrainingJob stored = create({"store:t.csv"});
  stored.deferred_blobs = loader_of(chunks);
  EXPECT_EQ(formats::parameters_digest(model_of(stored, {.threads = 2})),
            formats::parameters_digest(model_of(local)));
}

TEST_F(Partitions, OfASortedFileGiveMixedShardsWithoutItsRowNumbers) {
  const TrainingJob job = create(
      {csv("n,x,y", [](int n) { return fmt::format("{},{},{}", n, std::sin(n), 2 * n / kRows); })},
      {{"strategy", "rounds"}});
  EXPECT_FALSE(job.schema.columns[0].is_used);
  ASSERT_GT(job.blobs.size(), 1U);
  for (const ml::Shard& shard : shards(job)) {
    EXPECT_NEAR(static_cast<double>(shard.rows * job.blobs.size()), kRows, kRows / 5.0);
    EXPECT_NEAR(
        static_cast<double>(std::count(shard.labels.begin(), shard.labels.begin() + 300, 1)),
        150,
        50);
  }
}

TEST_F(Partitions, KeepClassesAndValuesThatASampleMisses) {
  const TrainingJob job = create({csv("user,shop,flag,y", [](int n) {
    return fmt::format("u{},{},{},{}",
                       n % 2000,
                       n % 1500,
                       n == 4321 ? 1 : 0,
                       n == 5555   ? "fir"
                       : n == 5556 ? ""
                       : n % 7 < 3 ? "elm"
                                   : "ash");
  })});
  const auto encoder = table::Encoder::from_text(job.specification.training().table.encoder);
  ASSERT_EQ(encoder.columns().size(), 3U);
  EXPECT_EQ(std::get<table::CategoricalInput>(encoder.columns()[0].input).values.size(), 2000U);
  EXPECT_EQ(std::get<table::NumericInput>(encoder.columns()[1].input).codes.size(), 1500U);
  EXPECT_EQ(shards(job).front().classes, 3U);
  EXPECT_THAT(message(job.schema.warnings, "rare_classes"), ContainsRegex("fir.* has 1"));
  EXPECT_THAT(message(job.schema.warnings, "missing_labels"), HasSubstr("1 of 6000"));
}

TEST_F(Partitions, KeepValuesThatRepeatOnlyAcrossPartitions) {
  resolvers_.partition_bytes = 30'000;
  const auto row = [](int n) { return fmt::format("r{0},u{1},{1},{2}", n, n % 3000, n % 7 % 2); };
  const TrainingJob job = create({csv("row,user,shop,y", row, 30'000)});
  const auto encoder = table::Encoder::from_text(job.specification.training().table.encoder);
  ASSERT_EQ(encoder.columns().size(), 2U);
  EXPECT_EQ(std::get<table::CategoricalInput>(encoder.columns()[0].input).values.size(), 3000U);
  EXPECT_EQ(std::get<table::NumericInput>(encoder.columns()[1].input).codes.size(), 3000U);
}

TEST_F(Partitions, KeepTheSpellingOfCodes) {
  const TrainingJob job = create({csv(
      "x,y", [](int n) { return fmt::format("{},{}", std::sin(n), n < 4000 ? "3.1" : "3.10"); })});
  EXPECT_THAT(job.specification.training().table.labels, testing::ElementsAre("3.1", "3.10"));
  EXPECT_EQ(std::ranges::count(shards(job).front().labels, 1), 2000);
}

TEST_F(Partitions, ReportALateChangeOfType) {
  const TrainingJob job = create({csv("x,y", [](int n) { return n < 5990 ? xy(n) : "high,1"; })});
  EXPECT_THAT(message(job.schema.warnings, "invalid_values"),
              ContainsRegex("10 of its rows.*high.* line 5992 of " + files_.back().path()));
}

TEST_F(Partitions, KeepASparseNumericColumnWithTypos) {
  const TrainingJob job = create({csv("v,x,y", [](int n) {
    const std::string number = n % 20 == 0 ? std::to_string(std::cos(n)) : "";
    return (n % 400 == 7 ? fmt::format("e{}", n) : number) + ',' + xy(n);
  })});
  EXPECT_THAT(message(job.schema.warnings, "invalid_values"), HasSubstr("15 of its rows"));
}

TEST_F(Partitions, NameTheFileAndLineOfAnError) {
  const std::string text =
      csv("x,y,w,note", [](int n) { return fmt::format("{},{},\"a\nb\"", xy(n), n % 9 + 1); });
  EXPECT_THAT(error({text + "0.5"}), ContainsRegex("gradmill-table.*line 12002 has 1"));
  EXPECT_THAT(error({text + "0.5,1,1,\"a"}), HasSubstr("line 12002 has an unclosed quote"));
  EXPECT_THAT(error({text + "0.5,1,-1,a"}, {{"sample_weight", "w"}}), HasSubstr("line 12002 of /"));
  EXPECT_THAT(error({text + "0.5,1,,a"}, {{"time", "w"}}), HasSubstr("line 12002 of /"));
  EXPECT_THAT(error({text, "x,y,v,note\n1,1,1,a\n"}), HasSubstr("has no column"));
  EXPECT_THAT(error({text, ""}), HasSubstr("is empty"));
  EXPECT_EQ(error({"x,y,w,note\n", text, "y,x,note,w\n1,0.5,a,1\n"}), "");
  EXPECT_THAT(message(create({text, text}).schema.warnings, "duplicate_files"),
              HasSubstr("count twice"));
}

TEST_F(Partitions, KeepGroupsButNotCopiesInOneFold) {
  const std::string text = csv(
      "x,y,g", [&](int n) { return fmt::format("{:.9f},{},g{}", std::sin(n % 5), n % 2, n % 5); });
  for (const std::string role : {"group", "ignore"}) {
    std::map<float, std::set<int>> folds_by_input;
    std::set<int> folds;
    for (const ml::Shard& shard : shards(create({text}, {{role, "g"}, {"strategy", "rounds"}}))) {
      for (std::size_t row = 0; row < shard.rows; ++row) {
        folds_by_input[shard.value(row, 0)].insert(shard.blocks[row] % 4);
        folds.insert(shard.blocks[row] % 4);
      }
    }
    EXPECT_EQ(folds.size(), 4U);
    for (const auto& [input, used] : folds_by_input) {
      EXPECT_EQ(used.size(), role == "group" ? 1U : 4U);
    }
  }
}

TEST_F(Partitions, MarkTheLatestRowsAndSkipATotal) {
  const std::string text =
      csv("day,y", [](int n) { return fmt::format("{}-05-17,{}", 1900 + n / 50, n + 0.5); });
  const TrainingJob job = create({text + "2020-01-01,18000000\n"}, {{"time", "day"}});
  const ml::Shard shard = shards(job).front();
  ASSERT_EQ(shard.rows, 6000U);
  EXPECT_EQ(first_candidate(job).standardization.mean.back(), 3000);
  for (std::size_t row = 0; row < shard.rows; ++row) {
    ASSERT_TRUE(shard.blocks[row] >= 8 ? shard.targets[row] > 4500 : shard.targets[row] < 5100);
  }
}

TEST_F(Partitions, BalanceClassesExactlyAndEncodeAllValidationRows) {
  const auto row = [](int n) {
    return fmt::format("{},{},{}", std::sin(n), n % 3, n % 100 == 0 ? 1 : 0);
  };
  const std::vector<ml::Shard> all =
      shards(create({csv("x,w,y", row)},
                    {{"sample_weight", "w"}, {"class_weight", "balanced"}},
                    csv("x,w,y", row, 3000)));
  std::array<double, 2> sums{};
  for (std::size_t n = 0; n < all.front().rows; ++n) {
    sums.at(all.front().labels[n]) += all.front().weights.at(n);
  }
  EXPECT_NEAR(sums[0] / sums[1], 1, 1e-5);
  std::size_t weighted = 0;
  for (const ml::Shard& shard : all) {
    weighted += shard.weights.size();
  }
  EXPECT_EQ(weighted, 4000U + 2000U);
}

TEST_F(Partitions, OfACraftedParquetFooterAreBounded) {
  const auto varint = [](std::uint64_t number) {
    std::string bytes;
    for (; number > 127; number >>= 7U) {
      bytes += static_cast<char>(number | 128U);
    }
    return bytes + static_cast<char>(number);
  };
  const auto group = [&](std::uint64_t offset, std::uint64_t bytes, std::uint64_t rows) {
    return "\x19\x1C\x3C\x76\x02\x26" + varint(2 * offset) + '\0' + '\0' + '\x16' +
           varint(2 * bytes) + '\x16' + varint(2 * rows) + '\0';
  };
  std::string footer = "\x49\xFC" + varint(1001);
  for (std::uint64_t n = 0; n < 1000; ++n) {
    footer += group(4 + n, 1, 1);
  }
  footer += group(4, std::uint64_t{1} << 40U, 1000) + '\0';
  EXPECT_THAT(error({"PAR1\x15" + std::string(2000, '\0') + footer +
                     encode_binary(static_cast<std::uint32_t>(footer.size())) + "PAR1"}),
              HasSubstr("too many row groups"));
}

TEST_F(Partitions, AgreeOnPointsAmongDecimalCommas) {
  const auto with_two_places = [&](const std::function<bool(int)>& has_two) {
    return csv("x;z;v;y", [&](int n) {
      return fmt::format(
          "{0},5;{0},25;{1:.{2}f};{3}", n % 97, 2 + std::sin(n), has_two(n) ? 2 : 3, n % 2);
    });
  };
  const auto maximum = [&](const std::function<bool(int)>& has_two) {
    return create({with_two_places(has_two)}).schema.columns[2].maximum;
  };
  EXPECT_EQ(maximum([](int n) { return n > 5000; }), "3");
  EXPECT_EQ(maximum([](int n) { return n < 600; }), "3");
  EXPECT_EQ(maximum([](int n) { return n % 5 == 0; }), "3");
  EXPECT_EQ(maximum([](int) { return false; }), "3000");
}

TEST_F(Partitions, CountAllLeakedRows) {
  const auto row = [](int n) { return fmt::format("{}.5,{}", n * 7 % kRows, n % 2); };
  EXPECT_THAT(message(create({csv("x,y", row)}, {}, csv("x,y", row, 300)).schema.warnings,
                      "optimistic_validation"),
              HasSubstr("300 of 300"));
}

TEST_F(Partitions, ListEveryRowOfATableWithFewLabels) {
  const std::string labelled = csv("x,y", xy, 30);
  const TrainingJob job = create({csv("x,y", [](int n) { return n < 30 ? xy(n) : "0.12345,"; })});
  EXPECT_EQ(shards(job).front().labels,
            formats::decode_shard(*create({labelled}).blobs.front().bytes).labels);
}

/// A table with one of each problem that training reports, and columns of every type.
std::string untidy_row(int n) {
  const int patient = n / 20;
  return fmt::format(
      "{},p{},{},{}%,2020-{:02}-{:02},shop {},{},7,{}",
      n,
      patient,
      n % 1000 == 17 ? "unknown" : std::to_string(std::sin(patient) + std::sin(n) / 50),
      n % 97,
      1 + n % 12,
      1 + n % 28,
      n % 700,
      n == 4321 ? 1 : 0,
      n == 5555          ? "fir"
      : n % 500 == 3     ? ""
      : patient % 3 == 0 ? "elm"
                         : "ash");
}

TEST_F(Partitions, GiveTheTypesAndWarningsOfASmallTable) {
  const std::string text = csv("n,patient_id,x,share,day,shop,flag,same,y", untidy_row);
  const auto findings = [&](const OptionValues& options) {
    const DataPaths paths = {{files_.emplace_back(text).path()}};
    const table::Schema schema =
        create_training_job(paths, parse_training_options(options), resolvers_).schema;
    std::multiset<std::string> all;
    for (const table::ColumnSummary& column : schema.columns) {
      all.insert(fmt::format("{} {} {} {}",
                             column.name,
                             static_cast<int>(column.type),
                             column.is_used,
                             column.missing));
    }
    for (const Diagnostics* const list : {&schema.warnings, &schema.notes}) {
      for (const Diagnostic& diagnostic : *list) {
        all.insert(diagnostic.code + ' ' + diagnostic.column);
      }
    }
    EXPECT_THAT(message(schema.warnings, "invalid_values"), HasSubstr("in 6 of its rows"));
    EXPECT_THAT(message(schema.warnings, "missing_labels"), HasSubstr("12 of 6000"));
    EXPECT_EQ(all.erase("sampled "), resolvers_.partition_bytes < 100'000 ? 1U : 0U);
    all.erase("target_leakage patient_id");  // Few patients repeat in a sample.
    return all;
  };
  for (const OptionValues& options : std::vector<OptionValues>{
           {}, {{"group", "patient_id"}}, {{"time", "day"}}, {{"rounds", "2"}}}) {
    resolvers_.partition_bytes = default_partition_bytes();
    const std::multiset<std::string> expected = findings(options);
    resolvers_.partition_bytes = 8192;
    EXPECT_EQ(findings(options), expected);
  }
}

TEST_F(Partitions, ExcludeAValidationOutlierThatTheSampleMisses) {
  const auto row = [](int n) { return fmt::format("{:.6f},{:.6f}", std::sin(n), std::cos(n)); };
  const std::string validation =
      csv("x,y", [&](int n) { return n == 3210 ? "1000000000.5,0.5" : row(n + kRows); });
  const DataPaths paths = {{files_.emplace_back(csv("x,y", row)).path()},
                           files_.emplace_back(validation).path()};
  for (const std::uint64_t partition_bytes : {default_partition_bytes(), std::uint64_t{8192}}) {
    resolvers_.partition_bytes = partition_bytes;
    const TrainingJob job = create_training_job(paths, small_rounds(), resolvers_);
    EXPECT_THAT(message(job.schema.warnings, "validation_outliers"),
                ContainsRegex("1 of 6000.*'x' has 1000000000.5.*are excluded"));
    EXPECT_TRUE(job.specification.training().table.outliers_removed);
  }
}

TEST_F(Partitions, FindTheOneRowThatChangesTheMeaningOfAColumn) {
  const auto with_odd_row = [](const std::function<std::string(int)>& usual,
                               const std::string& odd) {
    return csv("v,x,y", [&](int n) { return (n == 3210 ? odd : usual(n)) + ',' + xy(n); });
  };
  const auto codes = [&](const std::string& text, const OptionValues& options = {}) {
    std::vector<std::string> all;
    std::ranges::transform(
        create({text}, options).schema.warnings, std::back_inserter(all), &Diagnostic::code);
    return all;
  };
  using testing::Contains;
  using testing::Not;
  const auto day = [](int n) { return fmt::format("{:02}/{:02}/2020", 1 + n % 11, 1 + n % 12); };
  EXPECT_THAT(codes(with_odd_row(day, "25/03/2020")),
              Not(Contains(testing::AnyOf("ambiguous_dates", "invalid_values"))));
  const auto time = [](int n) {
    return fmt::format("2021-03-{:02}T10:{:02}:00", 1 + n % 28, n % 59);
  };
  EXPECT_THAT(codes(with_odd_row(time, "2021-03-04T25:00:00")), Contains("invalid_values"));
  const auto mass = [](int n) { return fmt::format("{} kg", 1 + n % 99); };
  EXPECT_THAT(codes(with_odd_row(mass, "90 lb")), Contains("mixed_units"));
  EXPECT_THAT(codes(with_odd_row(mass, "1000000000 kg"), {{"sample_weight", "v"}}),
              Contains("dominant_weight"));
  const std::string targets =
      csv("x,y", [](int n) { return fmt::format("{},{}.5 kg", std::sin(n), n); });
  EXPECT_THAT(codes(targets + ",18000000 kg\n"), Contains("totals_row"));
}

TEST_F(Partitions, FindTheFewRowsThatHaveAWeight) {
  const std::string text =
      csv("x,y,w", [](int n) { return xy(n) + (n % 701 == 1 ? ",1.5" : ",0"); });
  EXPECT_EQ(shards(create({text}, {{"sample_weight", "w"}})).front().rows, 9U);
}

TEST_F(Partitions, FindADuplicateFileWithItsColumnsInAnotherOrder) {
  const std::string reversed =
      csv("y,x", [](int n) { return fmt::format("{},{:.7f}", n % 2, std::sin(n)); });
  EXPECT_THAT(message(create({csv("x,y", xy), reversed}).schema.warnings, "duplicate_files"),
              HasSubstr("count twice"));
}

TEST_F(Partitions, IdentifyTheScoredRowsByAllOfThem) {
  const auto identity = [&](const std::function<std::string(int)>& row) {
    return create({csv("x,y", row)}).specification.training().table.validation_rows;
  };
  EXPECT_EQ(identity([](int n) { return xy(kRows - 1 - n); }), identity(xy));
  EXPECT_NE(identity([](int n) { return xy(n == 3210 ? kRows : n); }), identity(xy));
}

TEST_F(Partitions, GiveOneJobForFilesAndForParsedRows) {
  const DataFiles files = {{files_.emplace_back(text_of(tree_rows(3000))).path()}, {}, {}};
  const auto shards_of = [&](TrainingInput input, std::uint64_t partition_bytes) {
    resolvers_.partition_bytes = partition_bytes;
    return create_training_job(std::move(input), small_recipe(), resolvers_).specification.shards;
  };
  EXPECT_EQ(shards_of(read_data_set(files), 8192), shards_of(DataPaths{files.training}, 8192));
}

/// Plans a large table for one member. The parameter is the size of a partition.
class HeldOutFolds : public Partitions, public testing::WithParamInterface<std::uint64_t> {
 protected:
  static constexpr int kLargeRows = 101'000;

  /// Sets `members_`, and counts the rows of each class that the first member holds out.
  void plan(const std::string& role_of_key,
            const std::function<std::pair<int, int>(int)>& key_and_class) {
    const auto row = [&](int n) {
      const auto [key, label] = key_and_class(n);
      return fmt::format("{},{}.5,c{}", key, n * 7919 % kLargeRows, label);
    };
    DataPaths paths;
    paths.training = {files_.emplace_back(csv("key,x,y", row, kLargeRows)).path()};
    resolvers_.partition_bytes = GetParam();
    const TrainingJob job = create_training_job(
        paths, parse_training_options({{role_of_key, "key"}, {"strategy", "rounds"}}), resolvers_);
    const ml::Portfolio& portfolio = job.specification.ensemble()->portfolio;
    members_ = portfolio.members();
    for (const Blob& blob : job.blobs) {
      const ml::Shard shard = formats::decode_shard(*blob.bytes);
      for (std::size_t n = 0; n < shard.rows; ++n) {
        if (shard.blocks[n] % portfolio.folds() == 0) {
          ++held_out_[shard.labels[n]];
        }
      }
    }
  }

  void expect_one_member_that_holds_out_only_class_0() const {
    EXPECT_EQ(members_, 1U);
    EXPECT_THAT(held_out_, testing::ElementsAre(testing::Pair(0, testing::Gt(1000))));
  }

  std::uint32_t members_ = 0;
  std::map<int, int> held_out_;
};

INSTANTIATE_TEST_SUITE_P(PartitionedAndWhole, HeldOutFolds, testing::Values(400'000, 8'000'000));

TEST_P(HeldOutFolds, ExcludeTheLatestPeriods) {
  plan("time", [](int n) { return std::pair(n / 10, n > kLargeRows - 4000 ? 1 : 0); });
  expect_one_member_that_holds_out_only_class_0();
}

TEST_P(HeldOutFolds, ExcludeAHugeGroup) {
  plan("group", [](int n) { return n < 70'000 ? std::pair(-1, n % 2) : std::pair(n % 90, 0); });
  expect_one_member_that_holds_out_only_class_0();
}

TEST_P(HeldOutFolds, ExcludeVeryRareClasses) {
  plan("ignore", [](int n) { return std::pair(0, n <= 15 ? n : 0); });
  expect_one_member_that_holds_out_only_class_0();
}

TEST_P(HeldOutFolds, AreTwoIfEachIsTooLargeOrTooSmall) {
  plan("group", [](int n) { return std::pair(n < 200 ? 3 : n % 3, n % 2); });
  EXPECT_EQ(members_, 2U);
  EXPECT_GT(held_out_[0], 1000);
}

TEST(ParquetFooter, RejectsMalformedMetadata) {
  for (const std::string& footer : {std::string(),
                                    std::string(1000, '\x1C'),
                                    std::string("\x49\xFC\xFF\xFF\xFF\x7F"),
                                    "\x16" + std::string(20, '\xFF')}) {
    EXPECT_THROW(static_cast<void>(table::parquet_row_groups(footer)), Error);
  }
}

}  // namespace

}  // namespace gradmill::pipeline
