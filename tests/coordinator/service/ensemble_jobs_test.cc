// Resumable fits, from the service's interface down to real workers.
#include <atomic>
#include <chrono>
#include <memory>

#include <gtest/gtest.h>

#include "coordinator/service/service_fixture.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "model/formats/model_file.h"

namespace gradmill::coordinator {
namespace {

class EnsembleJobs : public ServiceTest {
 protected:
  struct YieldCounter final : WorkListener {
    void attempt_ended(const TaskId& /*task*/,
                       const Address& /*node*/,
                       const AttemptOutcome& outcome) override {
      yields += outcome.status == AttemptStatus::kYielded ? 1 : 0;
    }
    void recorded(const Record& /*record*/, std::string_view /*kind*/) override {}

    std::atomic<int> yields = 0;
  };

  EnsembleJobs() {
    listener_ = counter_;
    start("load-balancing", {{0, Fault::kNone}});
  }

  /// Returns an ensemble of two members.
  [[nodiscard]] JobSpecification ensemble(std::uint32_t epochs) const {
    ml::TrainingConfig rule = specification_.rounds()->rule;
    rule.topology.units = {3, 32, 32, 3};
    rule.members = 2;
    rule.optimizer = ml::Optimizer::kSgd;
    rule.batch_size = 1;
    rule.epochs = epochs;
    return {EnsemblePlan{specification_.training(), ml::mlp_portfolio({&rule, 1})},
            {blobs_.front().ref}};
  }

  const std::shared_ptr<YieldCounter> counter_ = std::make_shared<YieldCounter>();
};

TEST_F(EnsembleJobs, ReportProgressAndYieldTheOnlySlotToAnUrgentJob) {
  submit("long", ensemble(ml::kEpochsMax));
  const wire::JobStatus running =
      await_status("long", [](const wire::JobStatus& status) { return status.progress > 0; });
  ASSERT_EQ(running.fits.size(), 1U) << running.message;
  EXPECT_EQ(running.fits[0].node, "node:1");

  submit("urgent", specification_, {.priority = {.level = 1}});
  EXPECT_EQ(finish("urgent").state, wire::JobState::SUCCEEDED);
  EXPECT_GT(counter_->yields, 0);
  const wire::JobStatus after = coordinator_->jobs().details("long").status;
  EXPECT_EQ(after.round, 0);
  EXPECT_GE(after.progress, running.progress);
  EXPECT_EQ(coordinator_->jobs().statistics("long").tasks.queries, 0);
}

TEST_F(EnsembleJobs, KeepTheirLearningCurvesAcrossARestart) {
  submit("job", ensemble(3), {.model = "m"});
  EXPECT_EQ(finish("job").registered, "m@1");
  start_coordinator("load-balancing", {});

  const wire::JobStatus status =
      coordinator_->jobs().follow({.job = "job", .with_tasks = true}, {});
  EXPECT_TRUE(status.fits.empty());
  ASSERT_EQ(status.finished.size(), 2U);
  for (const wire::RoundReport& member : status.finished) {
    EXPECT_EQ(member.tasks.at(0).curve.size(), 3U);
  }
}

TEST_F(EnsembleJobs, KeepTheirModelWithoutRegisteringIt) {
  submit("job", ensemble(3));
  const wire::JobStatus status = finish("job");
  start_coordinator("load-balancing", {});
  const Blob file = coordinator_->results().get_blob(
      wire::blob_from(coordinator_->results().model("job").file, "the model"));
  const formats::ModelFile assembled = formats::decode_model(file.bytes, "the model");
  EXPECT_EQ(assembled.members.size(), 2U);
  EXPECT_EQ(wire::to_wire(formats::parameters_digest(assembled)), status.parameters_sha256);
}

}  // namespace
}  // namespace gradmill::coordinator
