#include "client/request/fault_request.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/program/arguments.h"
#include "client/parse_error.h"

namespace gradmill::client {
namespace {

/// Returns a `gradmill fault` command line that includes --coordinator.
Words fault_args(const Words& more) {
  Words words = {"fault"};
  words.insert(words.end(), more.begin(), more.end());
  words.insert(words.end(), {"--coordinator", "host:9000"});
  return words;
}

SetFaultsRequest set(const Words& more) {
  Words words = {"set"};
  words.insert(words.end(), more.begin(), more.end());
  return std::get<SetFaultsRequest>(parse_request(fault_args(words)).value());
}

TEST(FaultRequest, ReadsEveryFault) {
  const SetFaultsRequest request = set({"h:9001",
                                        "--drop-requests",
                                        "0.1",
                                        "--drop-replies=0.2",
                                        "--delay-ms",
                                        "30",
                                        "--corrupt",
                                        "0.4",
                                        "--slow",
                                        "5",
                                        "--crash-after",
                                        "6"});
  EXPECT_EQ(program::address_list(request.coordinators), "host:9000");
  EXPECT_EQ(request.target, (FaultTarget{FaultScope::kNode, {"h", 9001}}));
  EXPECT_EQ(request.faults,
            (FaultSettings{.drop_requests = 0.1,
                           .drop_replies = 0.2,
                           .delay = std::chrono::milliseconds(30),
                           .corrupt = 0.4,
                           .slow = 5,
                           .crash_after = 6}));
}

TEST(FaultRequest, APresetSetsDropRatesThatOptionsOverride) {
  for (const auto& [name, share] :
       {std::pair("low", 0.03), std::pair("mid", 0.3), std::pair("high", 0.9)}) {
    const FaultSettings expected{.drop_requests = share, .drop_replies = share};
    EXPECT_EQ(set({"all", name}).faults, expected);
    EXPECT_EQ(set({"--preset", name, "all"}).faults, expected);
  }
  EXPECT_EQ(set({"all", "mid", "--drop-replies", "0"}).faults,
            (FaultSettings{.drop_requests = 0.3}));
}

TEST(FaultRequest, TargetsAreANodeAllNodesOrTheCoordinator) {
  EXPECT_EQ(set({"all", "low"}).target.scope, FaultScope::kAllNodes);
  EXPECT_EQ(set({"coordinator", "low"}).target.scope, FaultScope::kCoordinator);
  const auto clear = [](const Words& words) {
    return std::get<ClearFaultsRequest>(parse_request(fault_args(words)).value()).target;
  };
  EXPECT_EQ(clear({"clear"}).scope, FaultScope::kAllNodes);
  EXPECT_EQ(clear({"clear", "h:1"}), (FaultTarget{FaultScope::kNode, {"h", 1}}));
  EXPECT_EQ(clear({"clear", "coordinator"}).scope, FaultScope::kCoordinator);
}

TEST(FaultRequest, ErrorsNameTheInvalidArgument) {
  const std::vector<std::pair<Words, std::string>> wrong = {
      {{"break"},
       "fault: unknown subcommand 'break'; choose from list, set, clear; see gradmill fault "
       "--help"},
      {{"set"}, "<node> is required; see gradmill fault set --help"},
      {{"set", "all"},
       "no fault specified; try gradmill fault set NODE mid, or gradmill fault clear NODE"},
      {{"set", "all", "--slow", "1"},
       "no fault specified; try gradmill fault set NODE mid, or gradmill fault clear NODE"},
      {{"set", "all", "mid", "--preset", "low"}, "--preset cannot be used with the preset 'mid'"},
      {{"set", "coordinator", "--corrupt", "0.1"},
       "--corrupt applies only to nodes, not to the coordinator"},
      {{"set", "coordinator", "--slow", "2"},
       "--slow applies only to nodes, not to the coordinator"},
  };
  for (const auto& [words, message] : wrong) {
    EXPECT_EQ(parse_error(fault_args(words)), message);
  }
  const std::vector<std::pair<Words, std::string>> named = {
      {{"set", "h:0", "mid"}, "<node>: 'h:0' is not a name or HOST:PORT"},
      {{"set", "all", "worst"}, "<preset>: 'worst'"},
      {{"set", "all", "--preset", "worst"}, "--preset: 'worst'"},
      {{"set", "all", "--drop-requests", "1.1"}, "--drop-requests: '1.1'"},
      {{"set", "all", "--drop-replies", "-0.1"}, "--drop-replies: '-0.1'"},
      {{"set", "all", "--corrupt", "nan"}, "--corrupt: 'nan'"},
      {{"set", "all", "--delay-ms", "60001"}, "--delay-ms: '60001'"},
      {{"set", "all", "--slow", "0.5"}, "--slow: '0.5'"},
      {{"set", "all", "--crash-after", "0"}, "--crash-after: '0'"},
      {{"set", "all", "--explode", "1"}, "--explode"},
  };
  for (const auto& [words, part] : named) {
    EXPECT_NE(parse_error(fault_args(words)).find(part), std::string::npos)
        << parse_error(fault_args(words));
  }
}

}  // namespace
}  // namespace gradmill::client
