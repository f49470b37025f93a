// Nodes that join, leave, fall silent, fail, are forgotten and come back.
#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "ml/kernel/kernels.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;
using testing::IsEmpty;
using testing::SizeIs;

class Membership : public testing::Test {
 protected:
  [[nodiscard]] NodeState state(NodeId node) const {
    return cluster_.scheduler().nodes().at(node).state;
  }

  Cluster cluster_{"load-balancing", SchedulerOptions{.detection = {3s, 5s, 10min}}};
};

TEST_F(Membership, SilenceMakesANodeSuspectAndThenFailed) {
  const NodeId node = cluster_.add_node();
  const NodeId other = cluster_.add_node();
  cluster_.submit("job", 4, 1);
  const TaskId held = cluster_.only(node);
  cluster_.accept(held);
  const auto pass_with_other = [&](Duration time) {
    for (Duration passed{}; passed < time; passed += 500ms) {
      cluster_.pass(500ms);
      cluster_.up(other);
    }
  };
  pass_with_other(2500ms);
  EXPECT_EQ(state(node), NodeState::kAlive);
  pass_with_other(500ms);
  EXPECT_EQ(state(node), NodeState::kSuspect);
  EXPECT_FALSE(cluster_.is_cancelled(held)) << "it keeps what it has";
  pass_with_other(2s);
  EXPECT_EQ(state(node), NodeState::kFailed);
  EXPECT_TRUE(cluster_.is_cancelled(held));
  EXPECT_EQ(state(other), NodeState::kAlive);
  cluster_.up(node);
  EXPECT_EQ(state(node), NodeState::kAlive);
  EXPECT_EQ(cluster_.scheduler().nodes().at(node).false_suspicions, 1U);
}

TEST_F(Membership, ASuspectGetsNoTasksAndLosesItsQueue) {
  const NodeId node = cluster_.add_node();
  cluster_.submit("job", 3, 1);
  const TaskId held = cluster_.only();
  cluster_.pass(4s);
  EXPECT_EQ(state(node), NodeState::kSuspect);
  cluster_.complete(held);
  EXPECT_THAT(cluster_.wanted(), IsEmpty());
  cluster_.up(node);
  EXPECT_THAT(cluster_.wanted(), SizeIs(1));
}

TEST_F(Membership, ANodeThatLeavesFinishesItsTaskAndGetsNoMore) {
  const NodeId node = cluster_.add_node();
  cluster_.submit("job", 2, 1);
  const TaskId held = cluster_.only();
  cluster_.leave(node);
  EXPECT_EQ(state(node), NodeState::kLeft);
  EXPECT_FALSE(cluster_.is_cancelled(held));
  cluster_.complete(held);
  EXPECT_THAT(cluster_.wanted(), IsEmpty());
  EXPECT_EQ(cluster_.tally("job", node).failed, 0U);
  cluster_.down(node);
  EXPECT_EQ(state(node), NodeState::kLeft) << "that is no failure";
  cluster_.restart(node);
  EXPECT_EQ(state(node), NodeState::kAlive);
  EXPECT_THAT(cluster_.wanted(), SizeIs(1));
}

TEST_F(Membership, AConnectionThatBreaksWhenANodeLeavesIsNoFault) {
  const NodeId node = cluster_.add_node();
  cluster_.submit("job", 1, 1);
  const TaskId held = cluster_.only();
  cluster_.accept(held);
  cluster_.leave(node);
  cluster_.lose(held, "connection reset");
  EXPECT_EQ(cluster_.tally("job", node).failed, 0U);
  EXPECT_EQ(cluster_.scheduler().nodes().at(node).tally.failed, 0U);
}

TEST_F(Membership, ANodeTakenOutByHandComesBackByHand) {
  const NodeId node = cluster_.add_node();
  cluster_.remove_node(node);
  cluster_.up(node);
  EXPECT_EQ(state(node), NodeState::kLeft);
  cluster_.submit("job", 1, 1);
  EXPECT_THAT(cluster_.wanted(), IsEmpty());
  cluster_.readd_node(node);
  cluster_.up(node);
  EXPECT_THAT(cluster_.wanted(), SizeIs(1));
}

TEST(MembershipOfJoined, ANewProcessOfANodeTakenOutIsTakenInAlsoIfItsHeartbeatCameFirst) {
  Scheduler scheduler({}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  const auto beat = [&](const char* incarnation) {
    static_cast<void>(scheduler.heartbeat(0, {.hello = {incarnation, ml::kernel_id(), 1}}, now));
  };
  static_cast<void>(scheduler.announce_node(address, "a", now));
  beat("a");
  static_cast<void>(scheduler.remove_node(0, now));
  static_cast<void>(scheduler.announce_node(address, "a", now));
  EXPECT_TRUE(scheduler.nodes().at(0).removed);
  beat("b");
  static_cast<void>(scheduler.announce_node(address, "b", now));
  EXPECT_FALSE(scheduler.nodes().at(0).removed);
}

TEST(MembershipOfJoined, ANodeTakenOutStaysOutHoweverLongItsProcessIsSilent) {
  Scheduler scheduler({.detection = {3s, 5s, 10min}}, make_policy("random", 1));
  TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  static_cast<void>(scheduler.announce_node(address, "a", now));
  static_cast<void>(scheduler.heartbeat(0, {.hello = {"a", ml::kernel_id(), 1}}, now));
  static_cast<void>(scheduler.remove_node(0, now));
  static_cast<void>(scheduler.heartbeat_missed(0, "no answer", now));
  now += 1h;
  static_cast<void>(scheduler.tick(now));
  static_cast<void>(scheduler.announce_node(address, "a", now));
  EXPECT_EQ(scheduler.nodes().find(address), NodeId{0});
  EXPECT_TRUE(scheduler.nodes().at(0).removed);

  static_cast<void>(scheduler.node_gone(0, "connection refused", Duration{}, now));
  static_cast<void>(scheduler.tick(now));
  EXPECT_EQ(scheduler.nodes().members(), 0U) << "its process does not come back";
}

TEST(MembershipOfJoined, ARestartKnowsWhichProcessIsTakenOutBeforeItAnswers) {
  const TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  Scheduler first({}, make_policy("random", 1));
  static_cast<void>(first.announce_node(address, "earlier", now));
  StoredNode stored{address};
  for (const Action& action : first.heartbeat(0, {.hello = {"a", ml::kernel_id(), 1}}, now)) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      stored.incarnation = std::get<NodeAdded>(save->record).incarnation;
    }
  }
  for (const std::string process : {"a", "b"}) {
    Scheduler restarted({}, make_policy("random", 1));
    static_cast<void>(restarted.restore({}, {stored}, now));
    static_cast<void>(restarted.remove_node(0, now));
    const auto stays_out = [&] {
      static_cast<void>(restarted.announce_node(address, process, now));
      return restarted.nodes().at(0).removed;
    };
    EXPECT_EQ(stays_out(), process == "a");
    static_cast<void>(restarted.heartbeat(0, {.hello = {process, ml::kernel_id(), 1}}, now));
    EXPECT_EQ(stays_out(), process == "a");
  }
}

TEST(MembershipOfJoined, ANodeThatNeverAnsweredIsTakenOutAsTheProcessThatAnnouncedIt) {
  Scheduler scheduler({}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  static_cast<void>(scheduler.announce_node(address, "a", now));
  static_cast<void>(scheduler.remove_node(0, now));
  static_cast<void>(scheduler.announce_node(address, "a", now));
  EXPECT_TRUE(scheduler.nodes().at(0).removed);
  static_cast<void>(scheduler.announce_node(address, "b", now));
  EXPECT_FALSE(scheduler.nodes().at(0).removed);
}

TEST(MembershipOfJoined, AnotherKernelIsToldOfAlsoIfItsProcessIsKnown) {
  Scheduler scheduler({}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  static_cast<void>(scheduler.announce_node({"node", 1}, "a", now));
  for (const std::ptrdiff_t notes : {1, 0}) {
    const Actions actions = scheduler.heartbeat(0, {.hello = {"a", "another kernel", 1}}, now);
    EXPECT_EQ(std::ranges::count_if(
                  actions, [](const Action& one) { return std::holds_alternative<Note>(one); }),
              notes);
  }
}

TEST(MembershipOfJoined, ANodeTakenOutUnheardIsTheFirstProcessThatAnswers) {
  Scheduler scheduler({}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  static_cast<void>(scheduler.add_node(address, NodeSource::kListed, now));
  static_cast<void>(scheduler.remove_node(0, now));
  static_cast<void>(scheduler.announce_node(address, "a", now));
  EXPECT_TRUE(scheduler.nodes().at(0).removed);
  static_cast<void>(scheduler.heartbeat(0, {.hello = {"a", ml::kernel_id(), 1}}, now));
  static_cast<void>(scheduler.announce_node(address, "b", now));
  EXPECT_FALSE(scheduler.nodes().at(0).removed);
}

TEST(MembershipOfJoined, ANodeIsWhatARestartWouldMakeOfIt) {
  Scheduler scheduler({}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  static_cast<void>(scheduler.add_node(address, NodeSource::kAdded, now));
  static_cast<void>(scheduler.heartbeat(0, {.hello = {"a", ml::kernel_id(), 1}}, now));
  static_cast<void>(scheduler.remove_node(0, now));
  const auto source = [&] { return scheduler.nodes().at(0).source; };
  EXPECT_EQ(source(), NodeSource::kJoined) << "nothing else is stored of one that is taken out";
  static_cast<void>(scheduler.announce_node(address, "b", now));
  EXPECT_EQ(source(), NodeSource::kJoined);
  static_cast<void>(scheduler.remove_node(0, now));
  static_cast<void>(scheduler.add_node(address, NodeSource::kAdded, now));
  EXPECT_EQ(source(), NodeSource::kAdded);
}

TEST_F(Membership, ANodeThatIsOutKeepsItsTaskOnlyWhileItAnswers) {
  for (const auto go_out : {&Cluster::remove_node, &Cluster::leave}) {
    Cluster cluster("load-balancing", SchedulerOptions{.detection = {3s, 5s, 10min}});
    const NodeId node = cluster.add_node();
    cluster.submit("job", 1, 1);
    const TaskId task = cluster.only();
    (cluster.*go_out)(node);
    cluster.pass(4s);
    cluster.leave(node);
    cluster.pass(4s);
    EXPECT_FALSE(cluster.is_cancelled(task));
    cluster.pass(1100ms);
    EXPECT_TRUE(cluster.is_cancelled(task));
    EXPECT_EQ(cluster.scheduler().nodes().at(node).state, NodeState::kLeft);
  }
}

TEST_F(Membership, AListedNodeIsNeverForgotten) {
  const NodeId node = cluster_.add_node();
  cluster_.down(node);
  cluster_.pass(1h);
  EXPECT_FALSE(cluster_.scheduler().nodes().at(node).forgotten);
}

TEST(MembershipOfJoined, AMemberThatNeverAnswersIsForgottenToo) {
  Scheduler scheduler({.detection = {3s, 5s, 10min}}, make_policy("random", 1));
  const TimePoint now = TimePoint{} + 1h;
  static_cast<void>(scheduler.restore({}, {{{"node", 1}, NodeSource::kJoined}}, now));
  ASSERT_EQ(scheduler.wakeup(now), now + 10min);
  static_cast<void>(scheduler.tick(now + 10min));
  EXPECT_EQ(scheduler.nodes().members(), 0U);
}

TEST(MembershipOfJoined, ANodeThatJoinedIsForgottenAfterLongSilence) {
  Scheduler scheduler({.detection = {3s, 5s, 10min}}, make_policy("random", 1));
  TimePoint now = TimePoint{} + 1h;
  const Address address{"node", 1};
  static_cast<void>(scheduler.announce_node(address, "a", now));
  static_cast<void>(scheduler.heartbeat(0, {.hello = {"a", ml::kernel_id(), 1}}, now));
  now += 10min;
  bool unwatched = false;
  for (const Action& action : scheduler.tick(now)) {
    unwatched = unwatched || std::holds_alternative<UnwatchNode>(action);
  }
  EXPECT_TRUE(unwatched);
  const Heartbeat late = {.hello = {"a", ml::kernel_id(), 1}};
  EXPECT_TRUE(scheduler.heartbeat(0, late, now).empty()) << "its answer was on the way";
  EXPECT_EQ(scheduler.nodes().at(0).state, NodeState::kLeft);
  EXPECT_FALSE(scheduler.nodes().find(address).has_value());
  static_cast<void>(scheduler.announce_node(address, "b", now));
  EXPECT_EQ(scheduler.nodes().find(address), NodeId{1}) << "it may join again";
}

/// A node that is listed as node:1 and as name:1.
class TwoNames : public testing::Test {
 protected:
  TwoNames() {
    for (const char* const host : {"node", "name"}) {
      note(scheduler_.add_node({host, 1}, NodeSource::kListed, now_));
    }
    beat(0);
    beat(1);
  }

  void note(const Actions& actions) {
    scheduler_.check_invariants();
    for (const Action& action : actions) {
      if (const auto* const note = std::get_if<Note>(&action)) {
        notes_.push_back(note->event.node + ' ' + note->event.event + ": " + note->event.message);
      }
    }
  }
  void beat(NodeId name, const std::string& incarnation = "a") {
    note(scheduler_.heartbeat(name, {.hello = {incarnation, ml::kernel_id(), 1}}, now_));
  }
  [[nodiscard]] const Node& at(NodeId name) const { return scheduler_.nodes().at(name); }

  Scheduler scheduler_{{.detection = {3s, 5s, 10min}}, make_policy("random", 1)};
  TimePoint now_ = TimePoint{} + 1h;
  std::vector<std::string> notes_;
};

TEST_F(TwoNames, AreOneNodeAndTheSecondIsTold) {
  EXPECT_EQ(at(0).state, NodeState::kAlive);
  EXPECT_EQ(at(1).state, NodeState::kLeft);
  EXPECT_EQ(scheduler_.nodes().alive(), std::set<NodeId>{0});
  EXPECT_EQ(
      notes_.back(),
      "name:1 node_named_twice: is the same node as node:1 and receives its tasks at that address");
  const std::size_t told = notes_.size();
  beat(0);
  beat(1);
  EXPECT_EQ(notes_.size(), told) << "once";
}

TEST_F(TwoNames, TheSecondTakesOverOnceTheFirstDoesNotWork) {
  note(scheduler_.node_gone(0, "connection refused", {}, now_));
  beat(1);
  EXPECT_EQ(at(1).state, NodeState::kAlive);
  beat(0);
  EXPECT_EQ(at(0).state, NodeState::kLeft);
  now_ += 4s;
  note(scheduler_.tick(now_));
  EXPECT_EQ(at(1).state, NodeState::kSuspect);
  beat(0);
  EXPECT_EQ(at(0).state, NodeState::kAlive) << "also after mere silence";
}

TEST_F(TwoNames, ANewProcessHasBothToo) {
  beat(1, "b");
  EXPECT_EQ(at(1).state, NodeState::kAlive);
  beat(0, "b");
  EXPECT_EQ(at(0).state, NodeState::kLeft);
  EXPECT_EQ(scheduler_.nodes().count_nodes({0, 1}), 1U) << "what it does wrong, one node does";
}

TEST_F(TwoNames, WhoIsTakenOutByEitherIsOutByBothAlsoAsANewProcess) {
  for (const NodeId by : {0U, 1U}) {
    notes_.clear();
    note(scheduler_.remove_node(by, now_));
    EXPECT_THAT(notes_,
                testing::ElementsAre("node:1 node_left: was removed manually",
                                     "name:1 node_left: was removed manually"));
    for (const char* const process : {"a", "b"}) {
      beat(0, process);
      beat(1, process);
      EXPECT_THAT(scheduler_.nodes().alive(), IsEmpty()) << by << process;
    }
    note(scheduler_.add_node(at(1 - by).address, NodeSource::kAdded, now_));
    beat(0);
    beat(1);
    EXPECT_EQ(scheduler_.nodes().alive(), std::set<NodeId>{0}) << by;
    EXPECT_EQ(at(1).state, NodeState::kLeft) << "it has no tasks by this name, and may again";
  }
}

TEST_F(TwoNames, ANameThatAnswersLaterIsOutWithTheOthersUnlessAClientAsksForIt) {
  note(scheduler_.remove_node(0, now_));
  note(scheduler_.add_node({"listed-later", 1}, NodeSource::kListed, now_));
  beat(2);
  EXPECT_TRUE(at(2).removed);
  now_ += 1s;
  note(scheduler_.add_node({"added", 1}, NodeSource::kAdded, now_));
  beat(3);
  EXPECT_EQ(scheduler_.nodes().alive(), std::set<NodeId>{3});
}

TEST_F(TwoNames, WhoIsTakenOutByANameThatNeverAnsweredIsOutOnceItDoes) {
  note(scheduler_.add_node({"silent", 1}, NodeSource::kListed, now_));
  note(scheduler_.remove_node(2, now_));
  EXPECT_EQ(scheduler_.nodes().alive(), std::set<NodeId>{0});
  beat(2);
  EXPECT_THAT(scheduler_.nodes().alive(), IsEmpty());
}

TEST_F(TwoNames, WhoIsTakenOutStaysSoOverARestartUntilItAnnouncesItselfAnew) {
  std::vector<StoredNode> stored;
  for (const Action& action : scheduler_.remove_node(1, now_)) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      const auto& record = std::get<NodeTakenOut>(save->record);
      StoredNode& node = stored.emplace_back();
      node.address = record.address;
      node.taken_out = true;
      node.incarnation = record.incarnation;
    }
  }
  ASSERT_THAT(stored, SizeIs(2));
  Scheduler restarted({}, make_policy("random", 1));
  static_cast<void>(restarted.restore({}, stored, now_));
  const auto beat_both = [&](const char* process) {
    for (const NodeId name : {0U, 1U}) {
      static_cast<void>(restarted.heartbeat(name, {.hello = {process, ml::kernel_id(), 1}}, now_));
    }
  };
  beat_both("a");
  beat_both("b");
  EXPECT_THAT(restarted.nodes().alive(), IsEmpty());
  static_cast<void>(restarted.announce_node({"name", 1}, "a", now_));
  EXPECT_THAT(restarted.nodes().alive(), IsEmpty()) << "it is still the same process";
  static_cast<void>(restarted.announce_node({"name", 1}, "b", now_));
  beat_both("b");
  EXPECT_THAT(restarted.nodes().alive(), SizeIs(1));
}

TEST_F(TwoNames, SomethingElseThatAnswersIsNoNode) {
  note(scheduler_.add_node({"node", 2}, NodeSource::kListed, now_));
  notes_.clear();
  for (int times = 0; times < 2; ++times) {
    note(scheduler_.found_no_node(2, "is a coordinator, not a compute node", {}, now_));
  }
  EXPECT_THAT(notes_,
              testing::ElementsAre("node:2 no_node: is a coordinator, not a compute node; the "
                                   "address is ignored until a compute node responds there"));
  EXPECT_FALSE(at(2).counts());
  EXPECT_THAT(scheduler_.nodes().in_words({}), testing::Not(testing::HasSubstr("node:2")));
  note(scheduler_.node_gone(2, "connection refused", {}, now_));
  EXPECT_TRUE(at(2).counts()) << "it may be started yet";
  note(scheduler_.found_no_node(2, "is an HTTP server", {}, now_));
  beat(2, "c");
  EXPECT_TRUE(at(2).counts());
  EXPECT_EQ(at(2).state, NodeState::kAlive);
}

}  // namespace
}  // namespace gradmill::coordinator
