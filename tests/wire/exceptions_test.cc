// Every RPC declares every exception.
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "support/paths.h"

namespace gradmill::wire {
namespace {

using Names = std::set<std::string>;

/// Returns all matches of `pattern`.
Names found(const std::string& text, const std::string& pattern) {
  const std::regex wanted(pattern);
  Names names;
  for (std::sregex_iterator it(text.begin(), text.end(), wanted); it != std::sregex_iterator();
       ++it) {
    names.insert((*it)[1]);
  }
  return names;
}

std::string text_of(const std::string& idl) {
  std::ifstream file(source_path("thrift/") + idl);
  return {std::istreambuf_iterator<char>(file), {}};
}

// To the caller, an undeclared exception looks like a broken connection, and translate() may throw
// any exception in any call.
TEST(Exceptions, AreDeclaredByEachCall) {
  const Names all = found(text_of("common.thrift"), R"(\nexception (\w+))");
  ASSERT_FALSE(all.empty());
  for (const std::string idl : {"coordinator.thrift", "node.thrift"}) {
    const std::string text = text_of(idl);
    const std::string service = text.substr(text.find("\nservice "));
    const std::regex call(R"((\w+)\(1: [\w.]+ request\)([^()]*\([^()]*\))?)");
    std::size_t calls = 0;
    for (std::sregex_iterator it(service.begin(), service.end(), call);
         it != std::sregex_iterator();
         ++it, ++calls) {
      EXPECT_EQ(found((*it)[2], R"(common\.(\w+))"), all) << idl << ": " << (*it)[1];
      // Calls that are rejected before they reach a handler rely on these field ids.
      EXPECT_EQ(found((*it)[2], R"([15]: common\.(\w+))"), (Names{"InvalidRequest", "NotAllowed"}))
          << idl << ": " << (*it)[1];
    }
    EXPECT_GT(calls, 10U);
  }
}

}  // namespace
}  // namespace gradmill::wire
