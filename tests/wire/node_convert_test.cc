#include "wire/node_convert.h"

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>

#include <gtest/gtest.h>

#include "wire/node_slots.h"
#include "wire/refusals.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

TEST(FinetuneNodes, OneSelectedNodeMustHaveTheExtraOrBeYetToRespond) {
  std::vector<NodeStatus> nodes(2);
  nodes[0].name = "plain";
  nodes[1].finetune_runtime = "torch";
  EXPECT_NO_THROW(check_finetune_nodes(nodes, {"plain"}));
  nodes[0].__set_last_contact_seconds_ago(0);
  nodes[1].__set_last_contact_seconds_ago(0);
  EXPECT_NO_THROW(check_finetune_nodes(nodes, {}));
  EXPECT_THROW(check_finetune_nodes(nodes, {"plain"}), Error);
  EXPECT_THROW(check_finetune_nodes(nodes, {"unknown"}), Error);
  nodes[1].state = NodeState::LEFT;
  EXPECT_THROW(check_finetune_nodes(nodes, {}), Error);
}

TEST(NodeConvert, AnswersToAJoinRoundTrip) {
  const JoinResponse sent = to_wire({.accepted = true, .message = "m", .coordinator = "c"});
  const gradmill::JoinResult got = join_result_from(sent);
  EXPECT_TRUE(got.accepted);
  EXPECT_EQ(got.message, "m");
  EXPECT_EQ(got.coordinator, "c");
  const InvalidCases<JoinResponse> invalid_cases = {
      {"the coordinator's id", [](auto& answer) { answer.coordinator_id.clear(); }},
      {"the coordinator's id", [](auto& answer) { answer.coordinator_id.assign(65, 'c'); }}};
  expect_refusals(sent, invalid_cases, join_result_from);
  EXPECT_FALSE(join_result_from({}).accepted);
}

TEST(NodeConvert, AJoinRequiresAnAddressAndAnIncarnation) {
  EXPECT_EQ(address_from("h", 1), (Address{"h", 1}));
  for (const std::string& host :
       {std::string(), std::string("a b"), std::string("a\n"), std::string(254, 'h')}) {
    EXPECT_THROW(static_cast<void>(address_from(host, 1)), Error) << host;
  }
  for (const std::int32_t port : {-1, 0, 65'536}) {
    EXPECT_THROW(static_cast<void>(address_from("h", port)), Error) << port;
  }
  EXPECT_EQ(incarnation_from("i"), "i");
  EXPECT_THROW(static_cast<void>(incarnation_from("")), Error);
  EXPECT_THROW(static_cast<void>(incarnation_from(std::string(65, 'i'))), Error);
}

}  // namespace
}  // namespace gradmill::wire
