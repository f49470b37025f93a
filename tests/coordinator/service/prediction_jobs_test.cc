// Prediction jobs with real threads and real workers.
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"
#include "ml/stump_member.h"
#include "ml/train_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"
#include "model/model.h"

namespace gradmill::coordinator {
namespace {

class PredictionJobs : public ServiceTest {
 protected:
  PredictionJobs() {
    const ml::TrainingConfig& rule = specification_.rounds()->rule;
    file_ =
        make_blob(formats::file_bytes(formats::mlp_model(rule, ml::initial_parameter_bytes(rule))));
    job_.shards = specification_.shards;
    PredictionPlan& plan = job_.plan.emplace<PredictionPlan>();
    plan.batch_rows = 7;
    plan.labelled = true;
    plan.model.file = file_.ref;
    plan.model.features = 3;
  }

  /// Registers the model and submits a job that uses it.
  void predict(const std::string& id) {
    coordinator_->blobs().put(file_);
    const ModelVersion version = coordinator_->models().import_version("letters", file_.ref);
    job_.prediction()->model.model = version.model;
    job_.prediction()->model.version = version.version;
    job_.prediction()->model.labels = version.labels;
    submit(id, job_);
  }

  /// Fetches all of a job's predictions.
  Predictions fetch(const std::string& id, std::uint32_t rows_max) {
    Predictions all;
    std::uint64_t rows = 0;
    for (;;) {
      const JobPredictions next =
          coordinator_->jobs().predictions(id, rows, rows_max, std::chrono::seconds(10));
      EXPECT_EQ(next.first_row, rows);
      EXPECT_LE(next.rows, rows_max);
      all.classes += next.predictions.classes;
      all.values += next.predictions.values;
      rows += next.rows;
      if (next.ended) {
        return all;
      }
    }
  }

  /// Predicts all rows in this process.
  [[nodiscard]] Predictions expected() const {
    const auto loaded = model::load_served_model(file_.bytes);
    Predictions all;
    for (const Blob& blob : blobs_) {
      const formats::ShardView shard = formats::view_shard(*blob.bytes);
      const Predictions some = loaded->predict(
          RawRows{ElementType::kByte, shard.rows, shard.features, shard.values}, {});
      all.classes += some.classes;
      all.values += some.values;
    }
    return all;
  }

  void expect_all(const std::string& id, std::uint32_t rows_max = 10) {
    const Predictions found = fetch(id, rows_max);
    EXPECT_EQ(found.classes, expected().classes);
    EXPECT_EQ(found.values, expected().values);
  }

  Blob file_;
  JobSpecification job_;
};

TEST_F(PredictionJobs, ReturnRowsInOrder) {
  for (const char* const policy : {"random", "round-robin", "load-balancing"}) {
    start(policy, {{0, Fault::kNone}, {0.3, Fault::kNone}});
    predict("p");
    const wire::JobStatus status = finish("p");
    EXPECT_EQ(status.state, wire::JobState::SUCCEEDED) << status.message;
    ASSERT_TRUE(status.__isset.prediction);
    EXPECT_EQ(status.prediction.rows, 7 * 40 + 21);
    EXPECT_EQ(status.prediction.rows_done, status.prediction.rows);
    EXPECT_NE(status.message.find("match their labels"), std::string::npos);
    expect_all("p");
    reset();
  }
}

TEST_F(PredictionJobs, ServeTheMembersOfAnyLearner) {
  ml::StumpMember::register_kind();
  formats::ModelFile model = formats::decode_model(file_.bytes, "m");
  const std::uint32_t classes = model.problem.outputs;
  std::vector<double> leaves(std::size_t{2} * classes);
  leaves.front() = leaves.back() = 1;
  const ml::WeightedMember stump = {std::make_shared<ml::StumpMember>(2, 4, leaves), 3};
  const ml::WeightedMember network = model.members.front();
  for (const bool is_mixed : {false, true}) {
    model.members = is_mixed ? std::vector{stump, network} : std::vector{stump};
    file_ = make_blob(formats::file_bytes(model));
    job_.prediction()->model.file = file_.ref;
    job_.prediction()->model.layout.probabilities = is_mixed ? classes : 0;
    start("round-robin", {{0, Fault::kNone}});
    predict("p");
    expect_all("p");
    const auto version = coordinator_->models().resolve("letters");
    EXPECT_EQ(served_model_of(*version).layout, model::load_served_model(file_.bytes)->layout());
    EXPECT_EQ(
        version->members.front(),
        (ml::MemberGroup{"stump", {"2 leaves", {{"threshold", "4"}}}, 1, is_mixed ? 0.75 : 1}));
    reset();
  }
}

TEST_F(PredictionJobs, CanBeReadWhileTheyRun) {
  start("load-balancing", {{0, Fault::kNone}});
  predict("p");
  expect_all("p", 1000);
}

TEST_F(PredictionJobs, KeepBatchStatisticsAcrossARestart) {
  start("load-balancing", {{0, Fault::kNone}, {0.3, Fault::kBreaksEveryThirdCall}});
  predict("p");
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  const wire::JobStatisticsResponse found = coordinator_->jobs().statistics("p");
  EXPECT_EQ(found.state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(found.kind, "prediction");
  ASSERT_TRUE(found.__isset.tasks);
  EXPECT_EQ(found.tasks.queries, 3U * 6 + 4 * 7) << "40 to 46 rows a shard, 7 a batch";
  EXPECT_EQ(found.tasks.rows, 7 * 40 + 21U);
  EXPECT_EQ(found.tasks.queries_per_second, 0);
  EXPECT_GE(found.tasks.total_seconds.mean,
            found.tasks.queue_seconds.mean + found.tasks.compute_seconds.mean);
  const wire::ModelStatisticsResponse of_model = coordinator_->models().statistics("letters");
  EXPECT_EQ(of_model.batches.queries, found.tasks.queries);
  EXPECT_EQ(of_model.requests.queries, 0U);
  EXPECT_EQ(coordinator_->jobs().list(0).front().tasks, found.tasks.queries);
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().statistics("q")), Error);
  EXPECT_THROW(static_cast<void>(coordinator_->models().statistics("letters@9")), Error);

  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(coordinator_->jobs().statistics("p").tasks, found.tasks);
  coordinator_->removal().remove("p");
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().statistics("p")), Error);
}

TEST_F(PredictionJobs, DoNotCountTowardsANewModelOfTheSameName) {
  start("load-balancing", {{0, Fault::kNone}});
  start_coordinator("load-balancing", {});
  predict("p");
  coordinator_->models().delete_model("letters");
  formats::ModelFile other = formats::decode_model(file_.bytes, "letters");
  other.metadata["note"] = "another file";
  const Blob file = make_blob(formats::file_bytes(other));
  coordinator_->blobs().put(file);
  ASSERT_EQ(coordinator_->models().import_version("letters", file.ref).version, 2U);
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(coordinator_->models().statistics("letters").batches.queries, 0U);
}

TEST_F(PredictionJobs, UpdateTheNodeStatus) {
  start("load-balancing", {{0, Fault::kDead}});
  predict("p");
  EXPECT_TRUE(coordinator_->jobs().statistics("p").__isset.tasks);
  EXPECT_EQ(coordinator_->jobs().statistics("p").tasks.queries, 0) << "none so far";
  wire::NodeStatus node = coordinator_->membership().nodes().front();
  EXPECT_TRUE(node.active_tasks.empty());
  EXPECT_FALSE(node.__isset.last_query_seconds_ago);
  EXPECT_GT(node.member_since, 0);
  nodes_.front()->fault = Fault::kNone;
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  node = coordinator_->membership().nodes().front();
  EXPECT_TRUE(node.active_tasks.empty());
  EXPECT_TRUE(node.__isset.last_query_seconds_ago);
}

TEST_F(PredictionJobs, ApplyARetriedCommandThatWasNotDurable) {
  start("random", {{1, Fault::kNone}});  // Simulated load delays each batch.
  predict("p");
  while (coordinator_->membership().nodes().front().tasks < 5) {
    static_cast<void>(coordinator_->jobs().follow({.job = "p"}, std::chrono::milliseconds(1)));
  }
  store_->ends_at_moves = true;
  static_cast<void>(coordinator_->jobs().control(
      "p", JobCommand::kCancel, std::chrono::milliseconds(100), "call"));
  store_->full = true;  // Blocks the final commit of the shutdown.
  coordinator_.reset();
  store_->full = false;
  store_->ends_at_moves = false;
  start_coordinator("random", {{"node", 1}});
  static_cast<void>(coordinator_->jobs().control(
      "p", JobCommand::kCancel, std::chrono::milliseconds(100), "call"));
  EXPECT_EQ(finish("p").state, wire::JobState::CANCELLED);
}

TEST_F(PredictionJobs, TolerateFaultyNodes) {
  start("load-balancing",
        {{0, Fault::kNone},
         {0, Fault::kBreaksEveryThirdCall},
         {0, Fault::kReturnsNonsense},
         {0, Fault::kReturnsTooMuch},
         {0, Fault::kFlipsABit}});
  predict("p");
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  expect_all("p");
}

TEST_F(PredictionJobs, ResumeAfterAPauseAndARestart) {
  start("load-balancing", {{0, Fault::kNone}});
  predict("p");
  static_cast<void>(coordinator_->jobs().control("p", JobCommand::kPause, std::chrono::seconds(5)));
  start_coordinator("load-balancing", {{"node", 1}});
  if (!has_ended(coordinator_->jobs().details("p").status.state)) {
    static_cast<void>(
        coordinator_->jobs().control("p", JobCommand::kResume, std::chrono::seconds(5)));
  }
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  expect_all("p");
}

TEST_F(PredictionJobs, ChangeTheirBatchSizeWhileRunning) {
  start("load-balancing", {{0, Fault::kDead}});
  predict("p");
  coordinator_->jobs().set_batch_rows("p", 100);
  EXPECT_EQ(coordinator_->jobs().details("p").status.prediction.batch_size, 100);
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_EQ(coordinator_->jobs().details("p").status.prediction.batch_size, 100) << "it is durable";
  nodes_.front()->fault = Fault::kNone;
  const wire::JobStatus status = finish("p");
  EXPECT_EQ(status.state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(status.nodes.front().tasks, 7) << "one batch a shard";
  expect_all("p");
}

TEST_F(PredictionJobs, RegisterNoModel) {
  start("load-balancing", {{0, Fault::kNone}});
  predict("p");
  submit("named", job_, {.model = "letters"});
  EXPECT_EQ(finish("named").state, wire::JobState::SUCCEEDED);
  EXPECT_THAT(coordinator_->models().versions("letters"), testing::SizeIs(1));
}

TEST_F(PredictionJobs, RejectInvalidRequests) {
  start("load-balancing", {{0, Fault::kNone}});
  predict("p");
  EXPECT_EQ(finish("p").state, wire::JobState::SUCCEEDED);
  const auto refused = [&](const JobSpecification& job) {
    try {
      submit("q", job);
    } catch (const Error& error) {
      return std::string(error.what());
    }
    return std::string("taken");
  };
  JobSpecification wrong = job_;
  wrong.prediction()->model.features = 4;
  EXPECT_NE(refused(wrong).find("3 features"), std::string::npos);
  wrong = job_;
  wrong.prediction()->model.file = blobs_.front().ref;
  EXPECT_NE(refused(wrong).find("letters@1"), std::string::npos);
  EXPECT_THROW(coordinator_->jobs().set_batch_rows("p", 10), Error) << "it has ended";
  EXPECT_NO_THROW(coordinator_->jobs().set_batch_rows("p", 7)) << "what it had before that";
  EXPECT_THROW(static_cast<void>(
                   coordinator_->submissions().submit("q", job_, {.model = "m", .priority = {}})),
               Error);
  EXPECT_THROW(coordinator_->jobs().set_batch_rows("none", 10), Error);
  EXPECT_THROW(static_cast<void>(coordinator_->jobs().predictions("p", 1000, 1, {})), Error);
}

}  // namespace
}  // namespace gradmill::coordinator
