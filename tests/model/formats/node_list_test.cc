#include "base/formats/node_list.h"

#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/formats/error_of.h"

namespace gradmill::formats {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::string list_error(std::string_view text) {
  return error_of([&] { return parse_node_list(text, "nodes.txt"); });
}

TEST(NodeList, PreservesFileOrder) {
  const NodeList list = parse_node_list("b,9091\na,9090\n10.0.0.7,65535", "nodes.txt");
  EXPECT_THAT(list.nodes,
              ElementsAre(Address{"b", 9091}, Address{"a", 9090}, Address{"10.0.0.7", 65535}));
  EXPECT_THAT(list.warnings, IsEmpty());
}

TEST(NodeList, IsEmptyWithoutNodes) {
  EXPECT_THAT(parse_node_list("", "nodes.txt").nodes, IsEmpty());
  EXPECT_THAT(parse_node_list("# none\n\naddress,port\n", "nodes.txt").nodes, IsEmpty());
}

TEST(NodeList, AcceptsCommentsWhitespaceBomAndCrlf) {
  const NodeList list = parse_node_list(
      "\xEF\xBB\xBF# our nodes\r\n\r\n address , port \r\n a ,\t1 \r\n  # b,2\r\nc,3 # rack 2, "
      "top\r\n",
      "nodes.txt");
  EXPECT_THAT(list.nodes, ElementsAre(Address{"a", 1}, Address{"c", 3}));
}

TEST(NodeList, AcceptsIpv6WithAndWithoutBrackets) {
  EXPECT_THAT(parse_node_list("::1,1\n[fe80::1],2\n", "nodes.txt").nodes,
              ElementsAre(Address{"::1", 1}, Address{"fe80::1", 2}));
}

TEST(NodeList, IgnoresDuplicatesWithAWarning) {
  const NodeList list = parse_node_list("a,1\nb,1\n\na , 1\na,2\na,01\n", "nodes.txt");
  EXPECT_THAT(list.nodes, ElementsAre(Address{"a", 1}, Address{"b", 1}, Address{"a", 2}));
  EXPECT_THAT(list.warnings,
              ElementsAre("nodes.txt:4: a:1 is listed twice; ignoring the duplicate",
                          "nodes.txt:6: a:1 is listed twice; ignoring the duplicate"));
}

TEST(NodeList, ReportsMalformedLineNumber) {
  EXPECT_EQ(list_error("a,1\n\nfoo\n"), "nodes.txt:3: 'foo' is not host,port");
  EXPECT_EQ(list_error("a,1,2"), "nodes.txt:1: 'a,1,2' is not host,port");
  EXPECT_EQ(list_error("a:1"), "nodes.txt:1: 'a:1' is not host,port");
  EXPECT_EQ(list_error("a\r\x1b[31m"), "nodes.txt:1: 'a\\x0d\\x1b[31m' is not host,port");
}

TEST(NodeList, AcceptsHeaderOnlyBeforeFirstNode) {
  EXPECT_EQ(list_error("a,1\naddress,port\n"),
            "nodes.txt:2: port 'port' is not an integer in 1..65535");
  EXPECT_EQ(list_error("address,port\naddress,port\n"),
            "nodes.txt:2: port 'port' is not an integer in 1..65535");
  EXPECT_EQ(list_error("host,port\n"), "nodes.txt:1: port 'port' is not an integer in 1..65535");
}

TEST(NodeList, RejectsInvalidPort) {
  for (const std::string port : {"", "0", "65536", "-1", "+1", "1.0", "1e3", "x", "9090 9091"}) {
    EXPECT_EQ(list_error("a," + port),
              "nodes.txt:1: port '" + port + "' is not an integer in 1..65535");
  }
}

TEST(NodeList, RejectsInvalidHost) {
  EXPECT_EQ(list_error(" ,1"), "nodes.txt:1: ',1' has no host; host,port is expected");
  EXPECT_EQ(list_error("a b,1"),
            "nodes.txt:1: host 'a b' contains whitespace or another invalid character");
  EXPECT_EQ(list_error("a\xC3\xBC,1"),
            "nodes.txt:1: host 'aü' contains whitespace or another invalid character");
  EXPECT_EQ(list_error("# nodes\n" + std::string(254, 'x') + ",1"),
            "nodes.txt:2: host '" + std::string(40, 'x') +
                "...' has 254 characters; at most 253 are allowed");
  EXPECT_EQ(parse_node_list(std::string(253, 'x') + ",1", "nodes.txt").nodes.size(), 1);
}

}  // namespace
}  // namespace gradmill::formats
