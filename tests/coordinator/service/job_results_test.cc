// How long the coordinator keeps the models that it assembles for a download.
#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

class PartialModels : public ServiceTest {
 protected:
  PartialModels() {
    start("load-balancing", {{0, Fault::kNone}});
    specification_.rounds()->rounds = 10'000;
  }

  void train_and_cancel(const std::string& job) {
    specification_.rounds()->rule.epochs += 1;  // Gives each job its own weights.
    submit(job, specification_);
    await_status(job, [](const wire::JobStatus& status) { return !status.finished.empty(); });
    static_cast<void>(
        coordinator_->jobs().control(job, JobCommand::kCancel, std::chrono::seconds(30)));
    ASSERT_EQ(finish(job).state, wire::JobState::CANCELLED);
  }

  BlobRef model_of(const std::string& job) {
    return wire::blob_from(coordinator_->results().model(job).file, "the model");
  }
};

TEST_F(PartialModels, AreEvictedOnceTheirJobIsDeleted) {
  train_and_cancel("deleted");
  const BlobRef deleted = model_of("deleted");
  train_and_cancel("kept");
  const BlobRef kept = model_of("kept");
  ASSERT_TRUE(coordinator_->results().is_result(deleted));

  coordinator_->removal().remove("deleted", "call");
  train_and_cancel("later");
  static_cast<void>(model_of("later"));
  EXPECT_FALSE(coordinator_->results().is_result(deleted));
  EXPECT_EQ(coordinator_->results().get_blob(kept).ref, kept);
}

}  // namespace
}  // namespace gradmill::coordinator
