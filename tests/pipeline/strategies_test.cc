// The default recipe as whole fits and in rounds.
#include <cmath>
#include <random>
#include <string>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "job/execution/task_runner.h"
#include "job/kind_driver.h"
#include "ml/ensemble/early_stopping.h"
#include "ml/learners/mlp/round_messages.h"
#include "model/formats/shard_blob.h"
#include "pipeline/preparer.h"
#include "pipeline/test_tables.h"

namespace gradmill::pipeline {
namespace {

/// The target has noise with a deviation of 0.29. Each of the first three columns adds about 1.
std::string shop_sales(unsigned rows) {
  std::mt19937 random(1);
  const auto effect = [](std::uint64_t id) { return ml::SplitMix64(id).next() % 2 == 0 ? 1 : -1; };
  std::string text = "shop,product,x,day,weight,y\n";
  for (unsigned row = 0; row < rows; ++row) {
    const auto shop = random() % 100;
    const auto product = random() % 100;
    const double x = static_cast<double>(random() % 10'000) / 2500;
    const double y =
        effect(shop) + effect(1000 + product) + x + static_cast<double>(random() % 1000) / 1000;
    text += fmt::format("{},p{},{},{},{},{}\n", shop, product, x, row / 10, 1 + row % 3, y);
  }
  return text;
}

TrainingJob shop_job(unsigned rows, const OptionValues& values) {
  return job_of({shop_sales(rows)}, parse_training_options(values));
}

/// Runs real tasks in a random order, like a cluster with many slots.
class ShuffledEnsemble : public job::KindDriver {
 protected:
  void define(const TrainingJob& training) {
    load = [this, inputs = loader_of(training.blobs)](const BlobRef& ref) {
      const auto found = std::ranges::find_if(
          durable.outputs, [&](const auto& output) { return output.second == ref; });
      return found == durable.outputs.end() ? inputs(ref) : make_blob(outputs.at(found->first));
    };
    definition = define_planned_job(training.specification, load);
  }

  TaskResult result_of(const job::Task& task) {
    TaskInput input = task.input;
    for (Blob& blob : input.attachments) {
      blob = blob.bytes == nullptr ? load(blob.ref) : blob;
    }
    job::TaskResources resources;
    resources.shard = [&] { return job::prepare_shard(load(input.shard), input); };
    TaskResult result = job::TaskRunner(1).run(task.key, input, resources, {}).result;
    EXPECT_LE(result.output.bytes->size(), task.output_bytes_max);
    return result;
  }

  std::string output_of(const job::Task& task) {
    return std::string(*result_of(task).output.bytes);
  }

  /// Restarts after every `restart_interval` tasks, and expects the model of the local executor.
  void expect_local_model(const TrainingJob& training, unsigned restart_interval) {
    reports.clear();
    submit();
    settle();
    for (unsigned count = 1; !outcome; ++count) {
      ASSERT_TRUE(!tasks.empty() && count < 2000);
      const job::Task task =
          std::next(tasks.begin(), static_cast<int>(random() % tasks.size()))->second;
      ++tasks_by_round[task.key.step];
      ++tasks_by_stage[task.input.stage];
      now += std::chrono::seconds(1);
      const TaskResult result = result_of(task);
      finish(task.key, std::string(*result.output.bytes), result.epochs);
      if (count % restart_interval == 0) {
        restart();
      }
      settle();
    }
    const job::AssembledModel expected = train_locally(training, {.threads = 2});
    // Some tests pretend to have more rows, which the model would record.
    const job::AssembledModel actual = job::assemble_model(
        {"", define_planned_job(training.specification, load), durable, reports}, load);
    EXPECT_EQ(formats::parameters_digest(actual.file), formats::parameters_digest(expected.file));
    EXPECT_EQ(actual.file.metadata, expected.file.metadata);
    EXPECT_EQ(actual.quality_warning, expected.quality_warning);
    EXPECT_EQ(reports.back().validation_error,
              value_of(metric_by_name("", ml::Objective::kSquaredError), expected.metrics));
  }

  std::mt19937 random{1};
  std::map<std::uint32_t, int> tasks_by_round;
  std::map<std::string, int> tasks_by_stage;
};

TEST_F(ShuffledEnsemble, RoundsResumeFromCheckpointsAndGiveTheSameModel) {
  for (OptionValues values :
       {OptionValues{{"time", "day"}},
        OptionValues{{"group", "day"}, {"sample_weight", "weight"}, {"precision", "double"}}}) {
    values.insert({{"strategy", "rounds"},
                   {"preset", "fast"},
                   {"members", "2"},
                   {"epochs", "6"},
                   {"hidden", "8"}});
    const TrainingJob training = shop_job(600, values);
    define(training);
    ASSERT_GT(definition.shard_rows.size(), 1U);
    expect_local_model(training, 37);  // Too often for a fit that starts again each time.
  }
}

// Here no task finds a memo, whereas all tasks of the local executor do.
TEST_F(ShuffledEnsemble, TreesInRoundsDoNotDependOnWhatTheShardsRemember) {
  for (OptionValues values :
       {OptionValues{{"time", "day"}}, OptionValues{{"sample_weight", "weight"}}}) {
    values.insert({{"strategy", "rounds"}, {"learners", "trees"}, {"members", "2"}});
    const TrainingJob training = shop_job(600, values);
    ASSERT_FALSE(training.specification.ensemble()->cell_sums.empty());
    define(training);
    expect_local_model(training, 37);
  }
}

TEST_F(ShuffledEnsemble, SpeculativeFitsAndValidationTasksDoNotChangeTheModel) {
  TrainingJob training = shop_job(200, {{"members", "4"}, {"epochs", "2"}, {"hidden", "8"}});
  ml::Portfolio& portfolio = training.specification.ensemble()->portfolio;
  portfolio.candidates.push_back(portfolio.candidates.front()->larger(ml::Growth::kGradual));
  portfolio.pilot_folds = 1;
  portfolio.may_grow = true;
  portfolio.growth_steps = 2;
  define(training);
  definition.shard_rows = {1'000'000'000};  // Makes both kinds of task worthwhile.
  for (const unsigned restart_interval : {3U, 7U, 1000U, 1000U}) {
    expect_local_model(training, restart_interval);
  }
  EXPECT_GT(tasks_by_stage["validate"], 0);
  EXPECT_GT(tasks_by_stage["select"], 0);
  EXPECT_TRUE(durable.outputs.contains(job::kEvaluationOutput));
  EXPECT_GT(tasks_by_round[2], 0) << "speculation beside the pilots";
  EXPECT_GT(tasks_by_round[3], 0) << "speculation beside a grown candidate";
}

TEST_F(ShuffledEnsemble, EveryExecutorFitsTheSameDifficultyModel) {
  std::string text = "route,x,y\n";
  for (unsigned row = 0; row < 4000; ++row) {
    const double noise = static_cast<double>(ml::SplitMix64(row).next() % 1000) / 1000 - 0.5;
    const bool is_hard = row % 3 == 0;
    text += fmt::format(
        "{},{},{}\n", is_hard ? "sea" : "road", row % 97, row % 97 + noise * (is_hard ? 100 : 5));
  }
  for (const char* strategy : {"ensemble", "rounds"}) {
    const TrainingJob training = job_of(
        {text},
        parse_training_options(
            {{"strategy", strategy}, {"preset", "fast"}, {"members", "2"}, {"epochs", "20"}}));
    define(training);
    if (definition.shard_rows.size() == 1) {  // In rounds, the rows determine the steps.
      definition.shard_rows = {100'001};      // Moves the validation to a task.
    }
    expect_local_model(training, 1000);
    const job::AssembledModel model = job::assemble_model({"", definition, durable, reports}, load);
    EXPECT_TRUE(model.file.metadata.contains("difficulty")) << strategy;
  }
  EXPECT_GT(tasks_by_stage["validate"], 0);
}

TEST_F(ShuffledEnsemble, ARoundReturnsOnlyTheEmbeddingsThatItTouched) {
  define(shop_job(600,
                  {{"strategy", "rounds"},
                   {"members", "2"},
                   {"epochs", "1"},
                   {"batch_size", "8"},
                   {"hidden", "8"}}));
  submit();
  settle();
  for (const auto& [key, task] : std::map(tasks)) {
    finish(key, output_of(task));
  }
  settle();
  job::Task task = tasks.begin()->second;
  const auto answer = ml::decode_fields<ml::RoundAnswer<float>>(output_of(task));
  EXPECT_FALSE(answer.touched.empty());
  EXPECT_LE(answer.embedding_deltas.codes.size(), 8U * 8);

  auto message = ml::decode_fields<ml::RoundMessage<float>>(*task.input.weights.bytes);
  message.accumulators.push_back(0);
  task.input.weights = make_blob(ml::encode_fields(message));
  EXPECT_THROW(output_of(task), Error);
}

TEST(FitInRounds, LearnsFromNumericCodesAndEmbeddings) {
  const job::AssembledModel trained = train_locally(shop_job(
      6000, {{"strategy", "rounds"}, {"preset", "fast"}, {"members", "2"}, {"hidden", "16"}}));
  EXPECT_LT(value_of(metric_by_name("", ml::Objective::kSquaredError), trained.metrics).value(),
            0.6);
}

TEST(FitInRounds, AcceptsShardsWithoutTrainingOrHeldOutRows) {
  const char* const rows = "x,y\n1.5,a\n2.5,a\n3.5,b\n4.5,b\n";
  const TrainingJob trees =
      job_of({rows}, parse_training_options({{"strategy", "rounds"}, {"learners", "trees"}}));
  EXPECT_EQ(train_locally(trees).file.members.size(), 4U);
  const TrainingJob training = job_of(
      {rows}, parse_training_options({{"strategy", "rounds"}, {"hidden", "4"}, {"epochs", "2"}}));
  EXPECT_EQ(training.specification.shards.size(), 4U);
  EXPECT_EQ(train_locally(training).file.members.size(), 4U);
}

TEST(FitInRounds, ReportsDivergence) {
  const TrainingJob training = shop_job(600,
                                        {{"strategy", "rounds"},
                                         {"members", "2"},
                                         {"hidden", "8"},
                                         {"optimizer", "sgd"},
                                         {"learning_rate", "1e20"}});
  EXPECT_THROW(static_cast<void>(train_locally(training)), Error);
}

TEST(FitInRounds, MoreTrafficGivesLongerRounds) {
  ml::TrainingConfig rule = {.epochs = 8};
  rule.topology = {{200, 128, 128, 2}};
  rule.members = 16;
  rule.batch_size = 128;
  const auto rounds = [&](std::size_t shards) {
    return ml::round_schedule(rule, std::vector<std::uint64_t>(shards, 300'000)).rounds;
  };
  EXPECT_GT(2 * rounds(4), 3 * rounds(32));
  rule.inputs = {{{ml::InputEncoding::kEmbedding, 1, 50'000}}};
  EXPECT_LT(rounds(4), 16U);
  EXPECT_EQ(rounds(32), 8U);
}

TEST(Quantization, BoundsTheErrorOfEachBlockAndRevealsDivergence) {
  const std::vector<float> values = {-1000, 333, 0.001F, -0.0003F, 0, 0, 1, INFINITY, 7};
  ml::Quantized<float> blocks;
  blocks.append(values, 2);
  std::vector<float> decoded(values.size());
  blocks.add_to(decoded, 2);
  for (const std::size_t n : {0U, 1U, 2U, 3U, 4U, 5U, 8U}) {
    EXPECT_NEAR(decoded[n], values[n], std::abs(values[n - n % 2]) / 254);
  }
  EXPECT_TRUE(std::isnan(decoded[7]));
  EXPECT_THROW(blocks.add_to(decoded, 3), Error);
  EXPECT_NEAR(
      ml::from_bfloat16<double>(ml::to_bfloat16<double>({3e-20})).front(), 3e-20, 3e-20 / 256);
}

TEST(EarlyStopping, TellsOverfittingFromAHighLearningRateAndFromNoise) {
  const auto metrics = [](double loss, std::uint64_t rows) {
    return ml::FoldMetrics{loss * 100, loss, loss, 0, rows, 100};
  };
  ml::FitState state;
  ml::set_best_epoch(state, 1, metrics(1, 100'000));
  ml::TrainingConfig rule = {.epochs = 8};
  EXPECT_TRUE(ml::is_overfitting(rule, state, 5, metrics(1.1, 100'000), 0.9));
  EXPECT_FALSE(ml::is_overfitting(rule, state, 3, metrics(1.1, 100'000), 0.9));
  EXPECT_FALSE(ml::is_overfitting(rule, state, 5, metrics(1.1, 100'000), 1.05));
  EXPECT_FALSE(ml::is_overfitting(rule, state, 5, metrics(1.1, 500), 0.9));
  rule.objective = ml::Objective::kSquaredError;
  EXPECT_FALSE(ml::is_overfitting(rule, state, 5, metrics(1.1, 100'000), 1.05 / 2));
  EXPECT_TRUE(ml::keeps_last_epoch(state, metrics(1.03, 500)));
  EXPECT_FALSE(ml::keeps_last_epoch(state, metrics(1.03, 100'000)));
}

}  // namespace
}  // namespace gradmill::pipeline
