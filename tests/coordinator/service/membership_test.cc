// Nodes that join, leave, fall silent and come back while jobs run.
#include <algorithm>
#include <chrono>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <wire/coordinator_types.h>

#include "coordinator/service/service_fixture.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::SizeIs;

class MembershipTest : public ServiceTest {
 protected:
  /// A node that the coordinator has not heard of.
  Address add_process() {
    const auto number = static_cast<std::uint16_t>(nodes_.size() + 1);
    nodes_.push_back(
        std::make_unique<InProcessNode>(0, Fault::kNone, "node:" + std::to_string(number)));
    return {"node", number};
  }

  wire::NodeStatus status_of(const Address& address) {
    for (const wire::NodeStatus& node : coordinator_->membership().nodes()) {
      if (node.node == address.text()) {
        return node;
      }
    }
    ADD_FAILURE() << "no node " << address.text();
    return {};
  }

  void await_change() {
    static_cast<void>(
        coordinator_->jobs().follow({.job = "job", .version = ~0ULL >> 1U}, milliseconds(10)));
  }

  /// Polls until the node has this state.
  wire::NodeStatus await(const Address& address, wire::NodeState::type state) {
    wire::NodeStatus status = status_of(address);
    for (int asked = 0; asked < 1000 && status.state != state; ++asked) {
      await_change();
      status = status_of(address);
    }
    EXPECT_EQ(status.state, state) << status.status_message;
    return status;
  }

  JobSpecification endless() const {
    JobSpecification job = specification_;
    job.rounds()->rule.epochs = ml::kEpochsMax;
    job.rounds()->rule.min_loss_change = 0;
    return job;
  }
};

TEST_F(MembershipTest, ANodeThatAnnouncesItselfGetsTasksAndIsStillThereAfterARestart) {
  start("load-balancing", {});
  submit("job", endless());
  const Address address = add_process();
  EXPECT_TRUE(coordinator_->membership().join(address, "x").accepted);
  EXPECT_TRUE(coordinator_->membership().join(address, "x").accepted)
      << "it may not have heard the first time";
  await(address, wire::NodeState::ALIVE);
  EXPECT_EQ(status_of(address).source, wire::NodeSource::JOINED);
  start_coordinator("load-balancing", {});
  await(address, wire::NodeState::ALIVE);
  EXPECT_THAT(coordinator_->membership().nodes(), SizeIs(1));
}

TEST_F(MembershipTest, ARemovedNodeStaysOutUntilItRejoins) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", endless());
  const Address address{"node", 1};
  await(address, wire::NodeState::ALIVE);
  coordinator_->jobs().control("job", JobCommand::kPause, seconds(5));
  const wire::NodeStatus left = coordinator_->membership().remove_node(address, seconds(5));
  EXPECT_EQ(left.state, wire::NodeState::LEFT);
  EXPECT_EQ(left.running, 0U);
  const std::string incarnation = nodes_[0]->worker.hello().incarnation;
  const JoinResult answer = coordinator_->membership().join(address, incarnation);
  EXPECT_FALSE(answer.accepted);
  EXPECT_THAT(answer.message, HasSubstr("gradmill node join node:1"));
  start_coordinator("load-balancing", {address});
  EXPECT_FALSE(coordinator_->membership().join(address, incarnation).accepted)
      << "also after a restart";
  EXPECT_EQ(status_of(address).state, wire::NodeState::LEFT);
  const JoinResult stranger = coordinator_->membership().join(address, "another");
  EXPECT_FALSE(stranger.accepted) << "another process responds at that address";
  EXPECT_THAT(stranger.message, HasSubstr("--advertise"));
  coordinator_.reset();
  nodes_[0] = std::make_unique<InProcessNode>(0, Fault::kNone, address.text());
  start_coordinator("load-balancing", {address});
  EXPECT_TRUE(
      coordinator_->membership().join(address, nodes_[0]->worker.hello().incarnation).accepted);
  await(address, wire::NodeState::ALIVE);
  coordinator_->membership().remove_node(address, seconds(5));
  EXPECT_NE(coordinator_->membership().add_node(address).state, wire::NodeState::LEFT);
  await(address, wire::NodeState::ALIVE);
  EXPECT_THROW(coordinator_->membership().remove_node({"nobody", 1}, seconds(1)), Error);
}

TEST_F(MembershipTest, ANodeWithTwoNamesIsTakenOutByEither) {
  start("load-balancing", {{0, Fault::kNone}});
  const Address first{"node", 1};
  const Address second{"name", 1};
  JobSpecification long_rounds = specification_;
  long_rounds.rounds()->rounds = 100'000;
  submit("job", long_rounds);
  start_coordinator("load-balancing", {first, second});
  const auto is_known = [&] {
    return !status_of(first).incarnation.empty() && !status_of(second).incarnation.empty();
  };
  for (int asked = 0; asked < 1000 && !is_known(); ++asked) {
    await_change();
  }
  ASSERT_TRUE(is_known());
  EXPECT_EQ(coordinator_->membership().remove_node(second, seconds(10)).running, 0U);
  EXPECT_EQ(status_of(first).state, wire::NodeState::LEFT);
  EXPECT_EQ(status_of(first).running, 0U) << "nor by its other name";
  options_.scheduler.capacity_timeout = seconds(1);
  start_coordinator("load-balancing", {first, second});
  EXPECT_EQ(finish("job").reason, "no_capacity");
}

TEST_F(MembershipTest, OnlyAReachableNodeCanBeAddedManually) {
  start("load-balancing", {});
  const auto refusal = [&](const Address& address) -> std::string {
    try {
      static_cast<void>(coordinator_->membership().add_node(address));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      return error.what();
    }
    return "none";
  };
  const Address address = add_process();
  nodes_[0]->fault = Fault::kGone;
  EXPECT_EQ(refusal(address), "node:1: connection refused; start the node first");
  nodes_[0]->fault = Fault::kDead;
  EXPECT_EQ(refusal(address), "node:1: broke; specify the HOST:PORT of a running compute node");
  EXPECT_THAT(coordinator_->membership().nodes(), SizeIs(0));
  nodes_[0]->fault = Fault::kNone;
  EXPECT_EQ(coordinator_->membership().add_node(address).state, wire::NodeState::ALIVE)
      << "known to be reachable";
  nodes_[0]->fault = Fault::kGone;
  EXPECT_NO_THROW(coordinator_->membership().add_node(address))
      << "the response may have been lost; it is added";
  EXPECT_TRUE(coordinator_->membership().join({"node", 1}, "x").accepted)
      << "a node knows that it is one";
}

TEST_F(MembershipTest, ASilentNodeIsSuspectThenFailedAndComesBack) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", endless());
  const Address address{"node", 1};
  await(address, wire::NodeState::ALIVE);
  nodes_[0]->fault = Fault::kDead;
  await(address, wire::NodeState::SUSPECT);
  const wire::NodeStatus failed = await(address, wire::NodeState::FAILED);
  EXPECT_GT(failed.heartbeats_missed, 0U);
  nodes_[0]->fault = Fault::kNone;
  EXPECT_EQ(await(address, wire::NodeState::ALIVE).false_suspicions, 1U);
}

TEST_F(MembershipTest, ARefusedConnectionFailsTheNodeImmediately) {
  start("load-balancing", {{0, Fault::kNone}});
  submit("job", endless());
  const Address address{"node", 1};
  await(address, wire::NodeState::ALIVE);
  nodes_[0]->fault = Fault::kGone;
  EXPECT_EQ(await(address, wire::NodeState::FAILED).status_message, "connection refused");
}

TEST_F(MembershipTest, ANodeThatLeavesHasNotFailed) {
  start("load-balancing", {{0, Fault::kNone}, {0, Fault::kNone}});
  specification_.rounds()->rounds = 200;
  submit("job", specification_);
  nodes_[0]->worker.leave(std::chrono::milliseconds(0));
  const Address address{"node", 1};
  await(address, wire::NodeState::LEFT);
  nodes_[0]->fault = Fault::kGone;
  EXPECT_EQ(finish("job").state, wire::JobState::SUCCEEDED);
  EXPECT_EQ(status_of(address).failed, 0U);
  EXPECT_EQ(status_of(address).state, wire::NodeState::LEFT);
}

}  // namespace
}  // namespace gradmill::coordinator
