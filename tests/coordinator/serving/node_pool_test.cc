#include "coordinator/serving/node_pool.h"

#include <gtest/gtest.h>

#include "coordinator/serving/echo_node.h"

namespace gradmill::coordinator {
namespace {

class NodePoolTest : public testing::Test {
 protected:
  NodePoolTest() {
    pool_.update(member_node(0));
    pool_.update(member_node(1));
  }
  [[nodiscard]] std::optional<NodeId> choose(const NodeFilter& filter = {}) const {
    return pool_.choose(model_, filter, {}, now_);
  }
  NodePool::Lease acquire(NodeId node, std::uint64_t rows = 1) {
    return pool_.acquire(node, model_, rows);
  }
  void succeed(const NodePool::Lease& lease) {
    pool_.release(lease, CallResult::kSucceeded, "", now_);
  }

  EchoNode node_;
  NodePool pool_{[this](const Address&) { return std::make_unique<EchoLink>(node_); }, 2};
  const Digest model_ = sha256("m");
  TimePoint now_{};
};

TEST_F(NodePoolTest, PrefersALoadedModelAndThenTheFewestRows) {
  succeed(acquire(1));
  acquire(1, 10);
  EXPECT_EQ(choose(), 1U);
  succeed(acquire(0));
  acquire(0, 5);
  EXPECT_EQ(choose(), 0U);
  acquire(0);
  acquire(1);
  EXPECT_EQ(choose(), std::nullopt);
}

TEST_F(NodePoolTest, UploadsAModelOnceWithoutBlockingOtherModels) {
  acquire(0);
  EXPECT_EQ(choose({"box0"}), std::nullopt);
  EXPECT_EQ(pool_.choose(sha256("other"), {"box0"}, {}, now_), 0U);
}

TEST_F(NodePoolTest, AvoidsAnOpenBreakerAndProbesWithOneCall) {
  succeed(acquire(0));
  Node faulty = member_node(0);
  faulty.consecutive_faults = 1;
  faulty.open_until = now_ + std::chrono::seconds(1);
  pool_.update(faulty);
  acquire(1);
  EXPECT_EQ(choose(), std::nullopt) << "a busy node is better than a faulty one";
  EXPECT_EQ(choose({"box0"}), 0U) << "the last resort";
  now_ = faulty.open_until;
  EXPECT_EQ(choose(), 0U);
  EXPECT_TRUE(acquire(0).is_probe);
  EXPECT_EQ(choose(), std::nullopt);
}

TEST_F(NodePoolTest, ReusesConnectionsUntilAnOutage) {
  const NodePool::Lease first = acquire(0);
  const NodePool::Lease second = acquire(0);
  succeed(first);
  EXPECT_EQ(acquire(0).link, first.link);
  succeed(first);
  pool_.release(second, CallResult::kNodeFault, "", now_);
  const NodePool::Lease third = acquire(0);
  EXPECT_NE(third.link, first.link);
  succeed(third);
  pool_.update(member_node(0, NodeState::kSuspect));
  pool_.update(member_node(0));
  EXPECT_NE(acquire(0).link, third.link);
}

}  // namespace
}  // namespace gradmill::coordinator
