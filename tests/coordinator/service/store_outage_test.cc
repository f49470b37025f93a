// An outage of the store pauses work, and a commit with an unknown outcome takes effect once.
#include <chrono>
#include <functional>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/service/service_fixture.h"
#include "protocol/not_durable.h"

namespace gradmill::coordinator {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class StoreOutage : public ServiceTest {
 protected:
  StoreOutage() {
    start("load-balancing", {{0, Fault::kNone}});
    for (const Blob& blob : blobs_) {
      coordinator_->blobs().put(blob);
    }
  }

  static bool becomes_true(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition() && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return condition();
  }
  void submit_job() {
    EXPECT_THAT(coordinator_->submissions().submit("job", specification_, {.model = "m"}),
                IsEmpty());
  }
  /// Runs a job and waits until its last record is committed.
  void train() {
    submit_job();
    ASSERT_EQ(finish("job").registered, "m@1");
    ASSERT_TRUE(becomes_true([&] { return coordinator_->jobs().logs("job", 0, {}).ended; }));
  }
};

TEST_F(StoreOutage, RefusesChangesAsRetryableAndStillReportsTheStatus) {
  train();
  const std::int64_t bytes = coordinator_->status().stored_bytes;
  store_->unavailable = true;
  EXPECT_EQ(coordinator_->status().stored_bytes, bytes);
  EXPECT_THROW(coordinator_->removal().remove("job"), NotDurableYet);
  const auto is_retryable =
      testing::Throws<Error>(testing::Property(&Error::code, ErrorCode::kUnavailable));
  EXPECT_THAT([&] { coordinator_->models().delete_model("m"); }, is_retryable);
  EXPECT_THAT([&] { submit("other", specification_); }, is_retryable);
  store_->unavailable = false;
  EXPECT_TRUE(becomes_true([&] { return coordinator_->jobs().list(0).empty(); }));
  EXPECT_THAT(store_->load().models, SizeIs(1));
}

TEST_F(StoreOutage, DelaysTheLoadingOfDataWithoutFailingTheJob) {
  nodes_[0]->fault = Fault::kHangs;
  submit_job();
  coordinator_.reset();
  nodes_[0]->fault = Fault::kNone;
  store_->unavailable = true;
  start_coordinator("load-balancing", {{"node", 1}});
  EXPECT_TRUE(becomes_true([&] { return store_->blob_reads >= 2; }));
  EXPECT_THAT(coordinator_->jobs().summary("job").message,
              testing::Not(testing::HasSubstr("memory")));
  store_->unavailable = false;
  EXPECT_EQ(finish("job").registered, "m@1");
}

TEST_F(StoreOutage, RegistersAModelOnceIfTheAcknowledgementIsLost) {
  store_->committed = [this, is_lost = false]() mutable {
    if (!is_lost && !store_->load().models.empty()) {
      is_lost = true;
      throw Error(ErrorCode::kUnavailable, "the connection broke");
    }
  };
  train();
  EXPECT_THAT(store_->load().models, SizeIs(1));
  EXPECT_THAT(coordinator_->models().versions("m"), SizeIs(1));
}

TEST_F(StoreOutage, CompletesAModelChangeWhoseAcknowledgementIsLost) {
  train();
  store_->loses_acknowledgements = true;
  EXPECT_THROW(coordinator_->models().delete_model("m", "call"), NotDurableYet);
  EXPECT_THROW(coordinator_->models().delete_model("m", "call"), NotDurableYet);
  EXPECT_THAT(coordinator_->models().champions(), SizeIs(1));
  store_->loses_acknowledgements = false;
  EXPECT_TRUE(becomes_true([&] { return coordinator_->models().champions().empty(); }));
  EXPECT_NO_THROW(coordinator_->models().delete_model("m", "call"));
}

TEST_F(StoreOutage, CompletesAJobDeletionWhoseAcknowledgementIsLostAndCollectsItsBlobs) {
  train();
  store_->has_begun_collection.wait(false);  // The one after the start.
  store_->loses_acknowledgements = true;
  EXPECT_THROW(coordinator_->removal().remove("job", "call"), NotDurableYet);
  EXPECT_THROW(coordinator_->removal().remove("job", "call"), NotDurableYet);
  store_->leftovers = 1;
  store_->loses_acknowledgements = false;
  EXPECT_TRUE(becomes_true([&] { return coordinator_->jobs().list(0).empty(); }));
  EXPECT_TRUE(becomes_true([&] { return store_->leftovers == 0; }));
}

}  // namespace
}  // namespace gradmill::coordinator
