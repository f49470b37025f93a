#include "coordinator/service/job_computations.h"

#include <future>
#include <memory>
#include <stdexcept>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "coordinator/service/allowed_buckets.h"
#include "coordinator/service/blob_repository.h"

namespace gradmill::coordinator {
namespace {

using ComputationBody = std::function<void(const std::stop_token& stop)>;

/// A job that succeeds after one computation.
class SingleComputation final : public job::Kind {
 public:
  explicit SingleComputation(ComputationBody body) : body_(std::move(body)) {}

  void handle(job::Event /*started*/, TimePoint /*now*/, job::Effects& effects) override {
    const auto run = [body = body_](const job::BlobLoader& /*load*/, const std::stop_token& stop) {
      body(stop);
      return [](TimePoint /*now*/, job::Effects& next) { next.outcome = {true, "succeeded", ""}; };
    };
    effects.computations.push_back({run});
  }
  [[nodiscard]] job::Progress progress() const override { return {}; }
  [[nodiscard]] std::string task_name(TaskKey /*key*/) const override { return {}; }

 private:
  ComputationBody body_;
};

class JobComputationsTest : public testing::Test {
 protected:
  JobComputationsTest() { spdlog::set_level(spdlog::level::off); }

  void TearDown() override {
    static_cast<void>(scheduler_.stop());
    computations_.stop();
  }

  void submit(ComputationBody body) {
    body_ = std::move(body);
    const JobSpecification without_model = {SourcePlan(), {}};
    const job::Definition definition{std::make_shared<const JobSpecification>(without_model), {}};
    scheduler_.handle([&](TimePoint now) { return scheduler_->submit({"job", definition}, now); });
    scheduler_.handle([&](TimePoint now) { return scheduler_->saved(1, now); });
  }

  void perform(Actions actions) {
    for (Action& action : actions) {
      if (auto* const compute = std::get_if<Compute>(&action)) {
        computations_.start(std::move(*compute));
      } else if (const auto* const stop = std::get_if<StopComputations>(&action)) {
        computations_.cancel(stop->run);
      } else if (const auto* const finalize = std::get_if<Finalize>(&action)) {
        computations_.finalize(scheduler_.job_at(finalize->job));
      } else if (const auto* const save = std::get_if<Save>(&action);
                 save != nullptr && std::holds_alternative<StateChanged>(save->record)) {
        end_.set_value(std::get<StateChanged>(save->record).end);
      }
    }
  }

  EndReason await_end() { return end_.get_future().get(); }

  ComputationBody body_;
  std::promise<EndReason> end_;
  SharedScheduler scheduler_{{},
                             make_policy("random", 1),
                             [this](const auto& /*definition*/, const auto& /*state*/) {
                               return std::make_unique<SingleComputation>(body_);
                             },
                             [this](Actions actions) { perform(std::move(actions)); }};
  AllowedBuckets buckets_{{}, nullptr};
  JobComputations computations_{scheduler_, {}, {}, buckets_};
};

TEST_F(JobComputationsTest, RetriesWhileTheStoreIsUnavailable) {
  int calls = 0;
  submit([&](const std::stop_token& /*stop*/) {
    if (++calls == 1) {
      throw Error(ErrorCode::kUnavailable, "outage");
    }
  });
  EXPECT_EQ(await_end().reason, "succeeded");
  EXPECT_EQ(calls, 2);
}

TEST_F(JobComputationsTest, ReportsALostInput) {
  submit([](const std::stop_token& /*stop*/) { throw InputLost(); });
  EXPECT_EQ(await_end().reason, "data_lost");
}

TEST_F(JobComputationsTest, HidesTheTextOfAnUnexpectedException) {
  submit([](const std::stop_token& /*stop*/) { throw std::runtime_error("/secret/path"); });
  const EndReason end = await_end();
  EXPECT_EQ(end.reason, "internal");
  EXPECT_THAT(end.message, testing::EndsWith("internal error"));
}

TEST_F(JobComputationsTest, CancellingAJobRequestsAStop) {
  std::promise<std::stop_token> started;
  std::promise<void> proceed;
  submit([&started, gate = proceed.get_future().share()](const std::stop_token& stop) {
    started.set_value(stop);
    gate.wait();
  });
  const std::stop_token stop = started.get_future().get();
  EXPECT_FALSE(stop.stop_requested());
  scheduler_.handle(
      [&](TimePoint now) { return scheduler_->control("job", JobCommand::kCancel, now); });
  EXPECT_TRUE(stop.stop_requested());
  proceed.set_value();
  EXPECT_EQ(await_end().reason, "cancelled");
}

}  // namespace
}  // namespace gradmill::coordinator
