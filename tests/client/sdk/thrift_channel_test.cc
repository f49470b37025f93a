// Tests the Thrift channel against a real server with a scripted handler.
#include "client/sdk/adapter/thrift_channel.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <thrift/TProcessor.h>
#include <wire/CoordinatorService.h>

#include "base/error.h"
#include "client/sdk/link/lookups.h"
#include "net/rpc/deadline_exceeded.h"
#include "net/rpc/server.h"
#include "wire/hello.h"

namespace gradmill::client {
namespace {

/// Lists jobs in pages of two, and inserts a new job after each page.
class ScriptedHandler final : public wire::CoordinatorServiceNull {
 public:
  void hello(wire::HelloResponse& response, const wire::HelloRequest& request) override {
    wire::HelloGate().open(response, request, wire::Role::COORDINATOR);
  }
  void submitJob(wire::SubmitJobResponse& response,
                 const wire::SubmitJobRequest& request) override {
    ++submissions;
    response.job_id = request.job_id;
  }
  void listJobs(wire::ListJobsResponse& response, const wire::ListJobsRequest& request) override {
    for (std::size_t n = static_cast<std::size_t>(request.skip);
         n < jobs_.size() && response.jobs.size() < 2;
         ++n) {
      wire::JobSummary& job = response.jobs.emplace_back();
      job.job_id = jobs_[n];
      job.state = wire::JobState::RUNNING;
      job.weight = 1;
    }
    response.more = request.skip + response.jobs.size() < jobs_.size();
    jobs_.insert(jobs_.begin(), "new-" + std::to_string(jobs_.size()));
  }

  void listNodes(wire::ListNodesResponse& /*response*/,
                 const wire::ListNodesRequest& /*request*/) override {
    blocked.wait(true);
  }

  std::atomic<int> submissions = 0;
  std::atomic<bool> blocked = false;  // Blocks listNodes() while true.

 private:
  std::vector<std::string> jobs_ = {"e", "d", "c", "b", "a"};  // newest first
};

/// Creates a processor per connection, so that calls on different connections can overlap.
class ScriptedProcessors final : public apache::thrift::TProcessorFactory {
 public:
  explicit ScriptedProcessors(std::shared_ptr<ScriptedHandler> handler)
      : handler_(std::move(handler)) {}
  std::shared_ptr<apache::thrift::TProcessor> getProcessor(
      const apache::thrift::TConnectionInfo& /*connection*/) override {
    return std::make_shared<wire::CoordinatorServiceProcessor>(handler_);
  }

 private:
  const std::shared_ptr<ScriptedHandler> handler_;
};

class ThriftChannelTest : public testing::Test {
 protected:
  ThriftChannelTest() {
    rpc::ServerOptions options;
    options.name = "test";
    options.address = {"127.0.0.1", 0};
    options.faults.respond = [this](std::string_view method) {
      return (method == "hello" ? hellos_lost_ : responses_lost_)-- <= 0;
    };
    server_ =
        std::make_unique<rpc::Server>(options, std::make_shared<ScriptedProcessors>(handler_));
    server_->start();
    channel_ = make_thrift_channel({"127.0.0.1", server_->port()}, std::nullopt, {});
  }

  const std::shared_ptr<ScriptedHandler> handler_ = std::make_shared<ScriptedHandler>();
  std::atomic<int> responses_lost_ = 0;
  std::atomic<int> hellos_lost_ = 0;
  std::unique_ptr<rpc::Server> server_;
  std::unique_ptr<CallChannel> channel_;
  const std::unique_ptr<RetryTimer> timer_ = make_retry_timer();
};

TEST_F(ThriftChannelTest, RetriesFirstCallAfterLostResponse) {
  CoordinatorClient link(*channel_, *timer_, {.notify = [](const std::string&) {}});
  responses_lost_ = 1;
  EXPECT_FALSE(channel_->reached());
  EXPECT_NO_THROW(link.call(&Service::submitJob));
  EXPECT_EQ(handler_->submissions, 2);
}

TEST_F(ThriftChannelTest, RetriesFirstCallAfterImmediateDisconnect) {
  std::vector<std::string> messages;
  CoordinatorClient link(
      *channel_, *timer_, {.notify = [&](const std::string& line) { messages.push_back(line); }});
  hellos_lost_ = 2;
  EXPECT_NO_THROW(link.call(&Service::submitJob));
  EXPECT_EQ(handler_->submissions, 1);
  ASSERT_FALSE(messages.empty());
  EXPECT_THAT(messages.front(),
              testing::HasSubstr("closed the connection immediately; retrying for up to 60 s"));
}

TEST_F(ThriftChannelTest, SlowCoordinatorPassesLivenessProbe) {
  handler_->blocked = true;
  const auto list = [&](wire::CoordinatorServiceIf& service) {
    wire::ListNodesResponse response;
    service.listNodes(response, {});
  };
  EXPECT_THROW(channel_->call(std::chrono::milliseconds(100), list), rpc::DeadlineExceeded);
  EXPECT_TRUE(channel_->is_alive(std::chrono::seconds(5)));
  handler_->blocked = false;
  handler_->blocked.notify_all();
  server_.reset();
  EXPECT_FALSE(channel_->is_alive(std::chrono::seconds(5)));
}

TEST_F(ThriftChannelTest, PaginationDeduplicatesAfterConcurrentInsert) {
  CoordinatorClient link(*channel_, *timer_, {.notify = [](const std::string&) {}});
  std::vector<std::string> listed;
  for (const wire::JobSummary& job : find_jobs(link, 0)) {
    listed.push_back(job.job_id);
  }
  EXPECT_THAT(listed, testing::ElementsAre("e", "d", "c", "b", "a"));
}

}  // namespace
}  // namespace gradmill::client
