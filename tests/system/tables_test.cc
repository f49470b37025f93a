// Regression tests for realistic tables, with real processes.
#include <array>
#include <chrono>
#include <cmath>
#include <csignal>
#include <functional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/number_text.h"
#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;
using testing::HasSubstr;

class Tables : public testing::Test {
 protected:
  using Strings = std::vector<std::string>;
  /// Formats a row from two numbers near 0 and whether their sum is positive.
  using Spelling = std::function<std::string(double x, double y, int kind)>;

  static std::string as_numbers(double x, double y, int kind) {
    return number_text(x) + ',' + number_text(y) + ',' + std::to_string(kind);
  }
  static std::string with_some_missing(double x, double y, int kind) {
    return x > 0.9 ? "," + number_text(y) + ',' + std::to_string(kind) : as_numbers(x, y, kind);
  }
  static std::string as_people_do(double x, double y, int kind) {
    return number_text(x) + (y > 0.99 ? ";?;" : ';' + number_text(y) + ';') +
           (x > 0 ? "\"up; high\";" : "down;") + (kind == 1 ? "yes" : "no");
  }

  /// Writes a file of unique rows and returns its path.
  std::string file(const std::string& name,
                   int rows,
                   const Spelling& spelling = as_numbers,
                   std::string text = "") {
    while (rows > 0) {
      const double x = std::sin(++drawn_);
      const double y = std::cos(drawn_ * 0.37);
      if (std::abs(x + y) > 0.2) {
        text += spelling(x, y, x + y > 0 ? 1 : 0) + '\n';
        --rows;
      }
    }
    directory_.write(name, text);
    return directory_.path(name);
  }
  std::string people(const std::string& name, int rows) {
    return file(name, rows, as_people_do, "a;b;side;kind\n");
  }

  static Strings rounds() {
    return {"--standardize",
            "--hidden",
            "16",
            "--optimizer",
            "adam",
            "--learning-rate",
            "0.02",
            "--rounds",
            "10",
            "--epochs",
            "3"};
  }
  static Strings gd(const std::string& learning_rate) {
    return {"--standardize",
            "--hidden",
            "24",
            "--learning-rate",
            learning_rate,
            "--rounds",
            "10",
            "--epochs",
            "75"};
  }
  Strings train(const std::string& table, const Strings& more) const {
    return with({"train", table, "--model", "m", "--output", directory_.path("m.safetensors")},
                more);
  }
  double error_of(const std::string& table, const Strings& more) const {
    return cluster_.ask(train(table, more)).at("validation_error");
  }
  static json here(const Strings& words) {
    const Ended ended = run("gradmill", with(words, {"--format", "json"}));
    EXPECT_EQ(ended.code, 0) << ended.err;
    return json::parse(ended.out);
  }

  ScratchDirectory directory_;
  Cluster cluster_;
  int drawn_ = 0;
};

TEST_F(Tables, GiveIdenticalResultsLocallyAndOnACluster) {
  const std::string table = people("t.csv", 3100);
  const Strings small = {"--hidden", "8,8", "--members", "3", "--preset", "fast"};
  for (const Strings& options :
       {small,
        with(small, {"--search", "5"}),
        with(small, {"--search", "3", "--time", "a"}),
        with(small,
             {"--label", "a,b", "--precision", "double", "--validation", people("v.csv", 50)}),
        with(rounds(), {"--class-weight", "yes=3", "--metric", "log_loss"}),
        with(rounds(), {"--early-stop", "2"}),
        gd("0.0001")}) {
    const json local = here(train(table, options));
    std::filesystem::remove(directory_.path("m.safetensors"));
    const json there = cluster_.ask(train(table, options));
    for (const char* const field : {"kind",
                                    "parameters_sha256",
                                    "job_digest",
                                    "validation_error",
                                    "best_round",
                                    "metrics",
                                    "table",
                                    "candidates"}) {
      EXPECT_EQ(local.value(field, json()), there.value(field, json()))
          << field << " of " << json(options);
    }
    EXPECT_EQ(here({"model", "show", directory_.path("m")}).at("file_sha256"),
              cluster_.ask({"model", "show", there.at("registered")}).at("file_sha256"));
    EXPECT_EQ(cluster_.ask({"job", "show", "latest"}).value("candidates", json()),
              there.value("candidates", json()));
    std::filesystem::remove(directory_.path("m.safetensors"));
  }
}

TEST_F(Tables, ArePredictedAlikeByTheFileByNodesAndByAJob) {
  const json job = cluster_.ask({"job",
                                 "submit",
                                 "train",
                                 "--data",
                                 people("t.csv", 200),
                                 "--hidden",
                                 "8",
                                 "--output",
                                 directory_.path("m.safetensors")});
  EXPECT_EQ(job.at("members").size(), 8U);
  EXPECT_EQ(job.at("rounds"), json::array());
  const std::string rows = people("new.csv", 40);
  static_cast<void>(cluster_.ask(
      {"job", "submit", "predict", "--model", "t", "--data", rows, "--batch-size", "7"}));
  cluster_.restart_coordinator();
  const json local = here({"predict", directory_.path("m"), rows, "--labelled"});
  const json there = cluster_.ask({"predict", "t", rows, "--labelled"});
  EXPECT_TRUE(local.at("predictions").at(0).at("probabilities").contains("yes"));
  EXPECT_EQ(local.at("predictions"), there.at("predictions"));
  EXPECT_EQ(local.at("metrics"), there.at("metrics"));
  EXPECT_EQ(local.at("predictions"), cluster_.ask({"job", "output", "latest"}).at("predictions"));
  EXPECT_EQ(cluster_.ask({"model", "stats", "t"}).at("requests").at("rows"), 40);
  EXPECT_EQ(cluster_.ask({"model", "show", "t"}).at("metrics"), job.at("metrics"));
}

TEST_F(Tables, SearchKeepsItsHashAndFinishedFitsAcrossCrashes) {
  const Strings words =
      train(people("t.csv", 200), {"--hidden", "8,8", "--members", "4", "--search", "8"});
  Cluster::Options slow;
  slow.policy = "round-robin";
  slow.load = {"1", "1", "1"};
  slow.node_options = {"--load-delay", "200ms"};
  Cluster cluster(slow);
  Process client(command(
      "gradmill",
      with(words,
           {"--format", "json", "--coordinator", "127.0.0.1:" + std::to_string(cluster.port())})));
  ASSERT_TRUE(eventually([&] {
    const json jobs = cluster.ask({"job", "list"});
    return !jobs.empty() && jobs.at(0).at("round") >= 2;
  }));
  cluster.node(0).signal(SIGKILL);
  cluster.restart_coordinator();
  ASSERT_TRUE(eventually([&] { return cluster.ask({"job", "list"}).at(0).at("round") >= 34; },
                         std::chrono::seconds(60)))
      << client.err();
  cluster.restart_coordinator();
  EXPECT_GE(cluster.ask({"job", "list"}).at(0).at("round"), 34);
  const std::string hash = finish(client);
  EXPECT_EQ(here(words).at("parameters_sha256"), hash);
}

TEST_F(Tables, LabelInTheFirstColumnMustBeSpecified) {
  const std::string table = file("t.csv", 200, [](double x, double y, int kind) {
    return std::to_string(kind) + ',' + as_numbers(x, y, 0);
  });
  const Ended refused = cluster_.client(train(table, rounds()));
  EXPECT_EQ(refused.code, 2);
  EXPECT_THAT(refused.err, HasSubstr("if the label is in another column"));
  EXPECT_LT(error_of(table, with(rounds(), {"--label", "first"})), 0.03);
}

TEST_F(Tables, SmallOnesSuitEachPresetAndGd) {
  const std::string table = file("t.csv", 180);
  for (const Strings& options : {Strings{"--preset", "fast"},
                                 {"--preset", "fast", "--rounds", "40"},
                                 {"--preset", "accurate", "--rounds", "20"},
                                 gd("0.0001")}) {
    EXPECT_LT(error_of(table, options), 0.03) << json(options);
  }
}

TEST_F(Tables, NumberedHeadersPaddedLabelsAndTimesAreReadAsMeant) {
  const Spelling odd = [](double x, double y, int kind) {
    return number_text(1.7e9 + std::round(50 * x)) + ',' + number_text(y) + ",0" +
           std::to_string(kind);
  };
  file("train_1.txt", 300, odd, "0,1,2\n");
  const std::string validation = file("validate_1.txt", 50, odd, "0,1,2\n");
  EXPECT_EQ(error_of(directory_.path(), rounds()), 0);
  EXPECT_EQ(cluster_.ask({"model", "show", "m"}).at("member_groups").at(0).at("topology"),
            "2-16-2");
  EXPECT_THAT(cluster_.client({"predict", "m", validation, "--labelled"}).err,
              HasSubstr("50 of 50 rows correct"));
}

TEST_F(Tables, CountIsARegressionTarget) {
  const std::string table = file("t.csv", 400, [](double x, double y, int) {
    return as_numbers(x, y, static_cast<int>(500 + 200 * x + 90 * y));
  });
  EXPECT_THAT(cluster_.client(train(table, rounds())).out, HasSubstr("RMSE)"));
  EXPECT_GT(cluster_.ask({"model", "show", "m"}).at("metrics").at("r2"), 0.99);
}

TEST_F(Tables, AnImportedModelOfOneOutputHasTwoClasses) {
  std::string header = R"({"layers.0.weight":{"dtype":"F32","shape":[1,2],"data_offsets":[0,8]},)"
                       R"("layers.0.bias":{"dtype":"F32","shape":[1],"data_offsets":[8,12]}})";
  header.resize(256, ' ');
  const std::array<float, 3> sum = {1, 1, 0};
  directory_.write("one.safetensors",
                   std::string("\0\1\0\0\0\0\0\0", 8) + header +
                       std::string(reinterpret_cast<const char*>(sum.data()), sizeof sum));
  ASSERT_EQ(cluster_
                .client({"model",
                         "import",
                         directory_.path("one.safetensors"),
                         "--model",
                         "m",
                         "--activation",
                         "relu"})
                .code,
            0);
  EXPECT_THAT(cluster_.client({"predict", "m", "--row", "0.25,0.75"}).out,
              testing::StartsWith("class label probability\n1 1 0.73105"));
}

TEST_F(Tables, TheBestRoundIsTheResult) {
  const std::string table = file("t.csv", 400, [&](double x, double y, int kind) {
    return as_numbers(x, y, drawn_ % 5 == 0 ? 1 - kind : kind);
  });
  const json job = cluster_.ask(train(table,
                                      {"--hidden",
                                       "16",
                                       "--optimizer",
                                       "adam",
                                       "--learning-rate",
                                       "1",
                                       "--rounds",
                                       "30",
                                       "--epochs",
                                       "1"}));
  for (const json& round : job.at("rounds")) {
    EXPECT_LE(job.at("validation_error"), round.at("validation_error"));
  }
  EXPECT_LT(job.at("validation_error"), job.at("rounds").back().at("validation_error"));
}

TEST_F(Tables, PoorModelIsNotPromotedEvenAfterARestart) {
  const std::string noise = file("noise.csv", 400, [&](double x, double y, int) {
    return as_numbers(x, y, drawn_ % 7 == 0 ? 1 : 0);
  });
  EXPECT_THAT(cluster_.client(train(noise, rounds())).err,
              testing::ContainsRegex("no better than always guessing[^\n]*\n$"));
  cluster_.restart_coordinator();
  EXPECT_EQ(cluster_.client({"model", "show", "m@champion"}).code, 6);
  EXPECT_EQ(cluster_.client({"model", "delete", "m@1"}).code, 2);
  for (const Strings& use : {Strings{"predict", "m", "--row", "1,1"}, {"model", "show", "m"}}) {
    const Ended used = cluster_.client(use);
    EXPECT_EQ(used.code, 6);
    EXPECT_THAT(used.err, HasSubstr("'m' has no champion"));
  }
  EXPECT_EQ(cluster_.ask(train(file("t.csv", 200), rounds())).at("champion"), 2);
}

TEST_F(Tables, BareNameWorksIfItsFileIsTheChampion) {
  const auto client = [&](const Strings& words) {
    const Ended ended =
        run("gradmill",
            with(words, {"--coordinator", "127.0.0.1:" + std::to_string(cluster_.port())}),
            std::chrono::seconds(60),
            directory_.path());
    return ended.out + ended.err;
  };
  const std::string table = file("t.csv", 50);
  const auto expect_use = [&](const std::string& name, const std::string& used) {
    EXPECT_THAT(client({"predict", name, table}), HasSubstr("predicted by " + used));
    EXPECT_THAT(client({"evaluate", name, table, "--resamples", "0"}), HasSubstr("using " + used));
    EXPECT_THAT(client({"explain", name, table}), HasSubstr("using " + used));
    EXPECT_THAT(client({"model", "show", name}), HasSubstr(used));
    EXPECT_THAT(client({"model", "export", name, "--output", "copy.safetensors"}),
                HasSubstr(used + ": written"));
  };
  static_cast<void>(error_of(table, rounds()));
  std::filesystem::copy(directory_.path("m.safetensors"),
                        directory_.path("m@champion.safetensors"));
  expect_use("m", "m.safetensors");
  expect_use("m@champion", "m@1");
  EXPECT_THAT(client({"job", "submit", "predict", "--model", "m", "--data", table}),
              HasSubstr("using m@1"));
  EXPECT_THAT(client({"model", "export", "m", "--output", "m.safetensors"}),
              HasSubstr("m@champion"));
  EXPECT_THAT(client({"model", "import", "m", "--model", "n"}), HasSubstr("using m.safetensors"));
  std::filesystem::remove(directory_.path("m.safetensors"));
  EXPECT_THAT(client({"predict", "m", table}), HasSubstr("predicted by m@1"));
}

TEST_F(Tables, NoOutputReplacesWhatItsCommandReads) {
  const std::string table = file("t.csv", 50);
  static_cast<void>(error_of(table, rounds()));
  const std::string model = directory_.path("copy");
  std::filesystem::copy(directory_.path("m.safetensors"), model);
  directory_.write("X.npy", "features");
  directory_.write("y.npy", "labels");
  directory_.write("foreign.safetensors", "as another program saves it");
  const Strings job = {"job", "submit", "predict", "--model", "m", "--data", directory_.path()};
  for (const Strings& words :
       {with(job, {"--output", table}),
        with(job, {"--output", model}),
        Strings{"predict", "m", directory_.path("X.npy"), "--output", directory_.path("y.npy")},
        train(table, with(rounds(), {"--timing", directory_.path("foreign.safetensors")})),
        train(table, with(rounds(), {"--timing", model}))}) {
    const std::string before = bytes_in(words.back());
    EXPECT_THAT(cluster_.client(words).err, HasSubstr("to another file")) << json(words);
    EXPECT_EQ(bytes_in(words.back()), before);
  }
}

TEST_F(Tables, ModelAcceptsTheMissingValuesOfItsValidationSet) {
  const std::string gaps = file("gaps.csv", 100, with_some_missing);
  const double error = error_of(file("whole.csv", 300), with(rounds(), {"--validation", gaps}));
  const json said = cluster_.ask({"predict", "m@1", gaps, "--labelled"});
  EXPECT_NEAR(said.at("accuracy").get<double>(), 1 - error, 1e-9);
}

TEST_F(Tables, PromotingAPoorVersionNeedsForce) {
  const Spelling by_chance = [&](double x, double y, int) {
    return as_numbers(x, y, drawn_ % 7 == 0 ? 1 : 0);
  };
  static_cast<void>(error_of(file("t.csv", 300, by_chance), rounds()));
  EXPECT_EQ(cluster_.client({"model", "promote", "m@1"}).code, 2);
  const Ended ended = cluster_.client({"model", "promote", "m@1", "--force"});
  EXPECT_EQ(ended.code, 0);
  EXPECT_THAT(ended.err, HasSubstr("warning: m@1: the model is no better than always guessing"));
}

TEST_F(Tables, OneOddRowDoesNotKeepVersionsFromBeingCompared) {
  const std::string table = file("t.csv", 300);
  static_cast<void>(error_of(table, gd("0.001")));
  static_cast<void>(error_of(table, gd("0.002")));
  const std::string odd = file("v.csv", 100, as_numbers, "0.5,1.7e308,1\n");
  EXPECT_THAT(cluster_.client({"model", "promote", "m@2", "--validation", odd}).err,
              HasSubstr("rows of " + odd));
}

TEST_F(Tables, VersionsAreComparedOnTheSameRows) {
  // The first version is perfect on its own rows, whose labels follow another rule.
  const Spelling inverted = [](double x, double y, int) {
    return as_people_do(x, y, x + y > 0 ? 0 : 1);
  };
  ASSERT_EQ(error_of(file("old.csv", 200, inverted, "a;b;side;kind\n"), rounds()), 0);
  const std::string table = people("t.csv", 300);
  const std::string validation = people("v.csv", 100);
  static_cast<void>(error_of(table, rounds()));
  cluster_.restart_coordinator();

  const Ended promoted = cluster_.client({"model", "promote", "m@2"});
  EXPECT_EQ(promoted.code, 0);
  EXPECT_THAT(promoted.err, HasSubstr("are not comparable"));
  EXPECT_THAT(cluster_.client({"model", "promote", "m@1", "--validation", validation}).err,
              HasSubstr("m@1 is worse than m@2"));
}

}  // namespace
}  // namespace gradmill::system_test
