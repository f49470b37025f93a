#include "client/commands/node_commands.h"

#include <atomic>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "client/report/formatting.h"
#include "wide_tables.h"

namespace gradmill::client {
namespace {

wire::NodeStatus healthy() {
  wire::NodeStatus node;
  node.node = "10.0.0.1:9001";
  node.state = wire::NodeState::ALIVE;
  node.source = wire::NodeSource::JOINED;
  node.incarnation = "abc";
  node.slots = 2;
  node.running = 1;
  node.__set_last_contact_seconds_ago(0.23);
  node.uptime_seconds = 5400;
  node.tasks = 17;
  node.name = "ada";
  node.cpu_percent = 99.6;
  node.memory_bytes = 25'000'000;
  node.bytes_per_second = 1200;
  node.models = {"a@1", "b@2"};
  node.refused = 3;
  node.failed = 2;
  node.speculative_attempts = 1;
  node.heartbeats_missed = 4;
  node.false_suspicions = 5;
  node.bytes_sent = 1'500'000;
  node.bytes_received = 999;
  node.member_since = 1'700'000'000'000;
  node.__set_last_query_seconds_ago(1.5);
  node.active_tasks.resize(2);
  node.active_tasks[0].job_id = "t";
  node.active_tasks[0].kind = "training";
  node.active_tasks[0].round = 3;
  node.active_tasks[0].shard = 5;
  node.active_tasks[0].started = true;
  node.active_tasks[0].seconds = 0.25;
  node.active_tasks[1].job_id = "p";
  node.active_tasks[1].kind = "prediction";
  node.active_tasks[1].round = 1;
  node.active_tasks[1].shard = 1;
  node.active_tasks[1].seconds = 0.001;
  return node;
}

wire::NodeStatus lost() {
  wire::NodeStatus node;
  node.node = "h:1";
  node.state = wire::NodeState::FAILED;
  node.source = wire::NodeSource::LISTED;
  node.slots = 1;
  node.status_message = "connection refused";
  return node;
}

/// Expects `all` to contain at least the given members.
void expect_has(const nlohmann::json& all, const nlohmann::json& members) {
  for (const auto& [name, value] : members.items()) {
    EXPECT_EQ(all.at(name), value) << name;
  }
}

class NodeCommandsTest : public testing::Test {
 protected:
  NodeCommandsTest() { link_.all_nodes = {healthy(), lost()}; }
  int run(const std::vector<std::string>& words) { return run(request_of(words)); }
  int run(const Request& request) {
    out_.str("");
    link_.calls.clear();
    return client::run(request, link_.client(), {out_, err_, 0, interrupted_});
  }
  nlohmann::json json() const { return nlohmann::json::parse(out_.str()); }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(NodeCommandsTest, ListsNodeStates) {
  const WideTables wide;
  EXPECT_EQ(run({"node", "list"}), 0);
  EXPECT_EQ(out_.str(),
            "NODE           NAME  STATE   SOURCE  SLOTS  RUNNING    CPU   MEMORY   TRAFFIC  LAST "
            "SEEN  RUNTIME  MODELS    PROBLEM\n"
            "10.0.0.1:9001  ada   alive   joined      2        1  100 %  25.0 MB  1.2 kB/s  0.2 s "
            "ago  -        a@1, b@2  -\n"
            "h:1            -     failed  listed      1        0      -        -         -      "
            "never  -        -         connection refused\n");
  EXPECT_EQ(run({"node", "ls", "--format", "json"}), 0);
  expect_has(json()[0],
             (nlohmann::json{{"node", "10.0.0.1:9001"},
                             {"state", "alive"},
                             {"source", "joined"},
                             {"slots", 2},
                             {"running", 1},
                             {"last_contact_seconds_ago", 0.23},
                             {"status_message", ""},
                             {"incarnation", "abc"}}));
  EXPECT_TRUE(json()[1].at("last_contact_seconds_ago").is_null());
}

TEST_F(NodeCommandsTest, ListsRunningTasks) {
  EXPECT_EQ(run({"node", "list", "--tasks"}), 0);
  const std::string since = local_time_text(1'700'000'000'000);
  EXPECT_EQ(
      out_.str(),
      "NODE           STATE   MEMBER SINCE         LAST QUERY  JOB  TASK             ELAPSED\n"
      "10.0.0.1:9001  alive   " +
          since +
          "   1.5 s ago  t    round 3 shard 5   250 ms\n"
          "10.0.0.1:9001  alive   " +
          since +
          "   1.5 s ago  p    batch 1          1.00 ms\n"
          "h:1            failed  " +
          local_time_text(0) + "       never  -    -                      -\n");
  EXPECT_EQ(run({"node", "list", "--tasks", "--format", "json"}), 0);
  expect_has(json()[0],
             (nlohmann::json{{"node", "10.0.0.1:9001"},
                             {"state", "alive"},
                             {"member_since", "2023-11-14T22:13:20.000Z"},
                             {"last_query_seconds_ago", 1.5},
                             {"tasks",
                              {{{"job_id", "t"},
                                {"kind", "training"},
                                {"round", 3},
                                {"shard", 5},
                                {"started", true},
                                {"seconds", 0.25}},
                               {{"job_id", "p"},
                                {"kind", "prediction"},
                                {"round", 1},
                                {"shard", 1},
                                {"started", false},
                                {"seconds", 0.001}}}}}));
  EXPECT_TRUE(json()[1].at("last_query_seconds_ago").is_null());
  EXPECT_EQ(json()[1].at("tasks"), nlohmann::json::array());
}

TEST_F(NodeCommandsTest, ShowsStatsForAllNodesOrOneNode) {
  const WideTables wide;
  EXPECT_EQ(run({"node", "stats"}), 0);
  EXPECT_EQ(
      out_.str().find("NODE           TASKS  REFUSED  FAILED  SPECULATIVE  MISSED HEARTBEATS  "
                      "FALSE ALARMS    SENT  RECEIVED  UPTIME\n"
                      "10.0.0.1:9001     17        3       2            1                  4  "
                      "           5  1.5 MB     999 B   1.5 h\n"),
      0U)
      << out_.str();
  EXPECT_EQ(run({"node", "stats", "10.0.0.1:9001", "--format", "json"}), 0);
  expect_has(json(),
             (nlohmann::json{{"node", "10.0.0.1:9001"},
                             {"tasks", 17},
                             {"refused", 3},
                             {"failed", 2},
                             {"speculative_attempts", 1},
                             {"heartbeats_missed", 4},
                             {"false_suspicions", 5},
                             {"bytes_sent", 1'500'000},
                             {"bytes_received", 999},
                             {"uptime_seconds", 5400.0}}));
  EXPECT_EQ(run({"node", "stats", "10.0.0.1:9001"}), 0);
  EXPECT_EQ(out_.str().find("h:1"), std::string::npos);
  try {
    static_cast<void>(run({"node", "stats", "10.0.0.1:9002"}));
    FAIL() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kNotFound);
    EXPECT_EQ(std::string(error.what()), "there is no node 10.0.0.1:9002; see gradmill node list");
  }
}

TEST_F(NodeCommandsTest, JoinShowsTheNode) {
  link_.node_responses = {lost()};
  JoinNodeRequest request;
  request.node = "h:1";
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"add h:1"});
  EXPECT_NE(out_.str().find("h:1   failed"), std::string::npos) << out_.str();
  request.format = Format::kJson;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(json().at("node"), "h:1");
}

TEST_F(NodeCommandsTest, LeaveWaitsUntilTheNodeHasNoTasks) {
  wire::NodeStatus busy = healthy();
  busy.state = wire::NodeState::LEFT;
  wire::NodeStatus idle = busy;
  idle.running = 0;
  link_.node_responses = {busy, busy, idle};
  LeaveNodeRequest request;
  request.node = "10.0.0.1:9001";
  request.format = Format::kJson;
  EXPECT_EQ(run(request), 0);
  EXPECT_EQ(link_.calls, std::vector<std::string>(3, "remove 10.0.0.1:9001 1000"));
  EXPECT_EQ(link_.call_ids.size(), 1U) << "polling must not undo a concurrent join";
  EXPECT_EQ(json().at("state"), "left");
  EXPECT_EQ(err_.str(), "gradmill: node 10.0.0.1:9001 is draining; tasks still running: 1\n");
}

TEST_F(NodeCommandsTest, InterruptDetachesFromDrainingNode) {
  link_.node_responses = {healthy()};
  interrupted_ = true;
  LeaveNodeRequest request;
  request.node = "10.0.0.1:9001";
  EXPECT_EQ(run(request), 130);
  EXPECT_EQ(out_.str(), "");
}

}  // namespace
}  // namespace gradmill::client
