// A learner that only this test knows runs on both executors.
#include <set>

#include <gtest/gtest.h>

#include "api/local/local_training.h"
#include "coordinator/service/service_fixture.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/stump_learner.h"
#include "model/model.h"
#include "protocol/specification_codec.h"

namespace gradmill::coordinator {
namespace {

class CustomLearner : public ServiceTest {
 protected:
  /// Collects the blobs of all commits. Read it after the coordinator has stopped.
  struct CommittedBlobs final : WorkListener {
    void attempt_ended(const TaskId& /*task*/,
                       const Address& /*node*/,
                       const AttemptOutcome& /*outcome*/) override {}
    void recorded(const Record& record, std::string_view /*kind*/) override {
      if (const auto* const committed = std::get_if<JobCommitted>(&record)) {
        for (const auto& [key, output] : committed->commit.outputs) {
          add(output);
        }
        for (const auto& [key, entry] : committed->commit.entries) {
          if (entry) {
            add(entry->blobs.at(0));
          }
        }
      }
    }
    void add(const Blob& blob) {
      distinct.insert(sha256(*blob.bytes));
      bytes += static_cast<double>(blob.bytes->size());
    }

    std::set<Digest> distinct;
    double bytes = 0;
  };

  /// A row's class is whether its feature exceeds 4.
  CustomLearner() {
    ml::StumpLearner::register_kinds();
    std::vector<std::uint8_t> features;
    std::vector<std::uint16_t> labels;
    for (unsigned row = 0; row < 66; ++row) {
      features.push_back(static_cast<std::uint8_t>(row % 11));
      labels.push_back(features.back() > 4 ? 1 : 0);
    }
    blobs_ = {make_blob(formats::encode_shard(
        {.rows = 66, .features = 1, .classes = 2, .values = features, .labels = labels}))};
  }

  static ml::LearnerPtr stump(int threshold, std::uint32_t folds = 3) {
    return std::make_shared<ml::StumpLearner>(threshold, folds);
  }

  wire::JobStatus train_on_cluster(std::vector<ml::LearnerPtr> candidates) {
    EnsemblePlan plan;
    plan.portfolio.candidates = std::move(candidates);
    specification_ = {plan, {blobs_.front().ref}};
    start("round-robin", {{0, Fault::kNone}, {0, Fault::kNone}});
    submit("job", decode_specification(encode_specification(specification_)), {.model = "m"});
    return finish("job");
  }

  /// Trains `rival` and the perfect stump.
  void check_both_executors(const ml::LearnerPtr& rival) {
    const wire::JobStatus status = train_on_cluster({rival, stump(4)});
    ASSERT_EQ(status.registered, "m@1") << status.message;
    const job::AssembledModel local =
        pipeline::train_locally({specification_, blobs_}, {.threads = 2});
    EXPECT_EQ(status.parameters_sha256, wire::to_wire(formats::parameters_digest(local.file)));
    EXPECT_EQ(status.metrics, local.metrics);

    const auto version = coordinator_->models().resolve("m@1");
    EXPECT_EQ(version->members.back().learner, "stump");
    const SharedBytes file = coordinator_->results().get_blob(version->file).bytes;
    const std::string candidates = formats::decode_model(file, "m").metadata.at("leaderboard");
    EXPECT_EQ(candidates, local.file.metadata.at("leaderboard"));
    EXPECT_NE(candidates.find(rival->name()), std::string::npos);
    const auto served = model::load_served_model(file);
    const Predictions predictions = served->predict(RawRows{ElementType::kByte, 2, 1, "\4\5"}, {});
    EXPECT_EQ(ml::parameters_from<std::uint16_t>(predictions.classes),
              (std::vector<std::uint16_t>{0, 1}));
  }
};

TEST_F(CustomLearner, GivesTheSameModelOnBothExecutors) { check_both_executors(stump(8)); }

TEST_F(CustomLearner, CompetesWithAnMlp) {
  ml::TrainingConfig network;
  network.topology.units = {1, 4, 2};
  network.optimizer = ml::Optimizer::kSgd;
  network.learning_rate = 0.001;
  network.batch_size = 8;
  network.epochs = 2;
  network.members = 3;
  check_both_executors(std::make_shared<ml::MlpLearner>(network));
}

TEST_F(CustomLearner, HasEachFitWrittenOnce) {
  const auto bytes_for = [this](std::uint32_t members) {
    const auto written = std::make_shared<CommittedBlobs>();
    listener_ = written;
    EXPECT_EQ(train_on_cluster({stump(4, members)}).registered, "m@1");
    reset();
    EXPECT_EQ(written->distinct.size(), members + 1);  // The fits and the model file.
    return written->bytes;
  };
  EXPECT_LE(bytes_for(32), 4.5 * bytes_for(8));
}

}  // namespace
}  // namespace gradmill::coordinator
