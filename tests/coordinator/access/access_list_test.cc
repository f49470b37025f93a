#include "coordinator/access/access_list.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

const AccessList kList({"n1", "both"}, {"eve=viewer", "oscar=operator", "both=viewer"});

/// Returns why `name` is denied, or an empty string.
std::string refusal(const std::string& name, Right right) {
  try {
    kList.check(name, right);
    return "";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kNotAllowed);
    return error.what();
  }
}

TEST(AccessList, AnOperatorMayDoWhateverClientsDo) {
  for (const Right right : {Right::kConnect, Right::kView, Right::kOperate}) {
    EXPECT_EQ(refusal("oscar", right), "");
  }
  EXPECT_EQ(refusal("oscar", Right::kJoin),
            "'oscar' may not join as a node; add it to the coordinator's --tls-nodes");
}

TEST(AccessList, AViewerIsReadOnly) {
  EXPECT_EQ(refusal("eve", Right::kConnect), "");
  EXPECT_EQ(refusal("eve", Right::kView), "");
  EXPECT_EQ(refusal("eve", Right::kOperate),
            "'eve' has the role viewer; this operation requires the role operator");
  EXPECT_EQ(refusal("eve", Right::kJoin),
            "'eve' may not join as a node; add it to the coordinator's --tls-nodes");
}

TEST(AccessList, ANodeMayJoin) {
  EXPECT_EQ(refusal("n1", Right::kConnect), "");
  EXPECT_EQ(refusal("n1", Right::kJoin), "");
  EXPECT_EQ(refusal("n1", Right::kView),
            "'n1' is a node; this operation requires the role viewer or operator");
  EXPECT_EQ(refusal("n1", Right::kOperate),
            "'n1' is a node; this operation requires the role operator");
}

TEST(AccessList, ANameMayBeOnBothLists) {
  EXPECT_EQ(refusal("both", Right::kJoin), "");
  EXPECT_EQ(refusal("both", Right::kView), "");
  EXPECT_NE(refusal("both", Right::kOperate), "");
}

TEST(AccessList, DeniesUnknownNames) {
  for (const char* const name : {"", "mallory", "EVE", "eve "}) {
    for (const Right right : {Right::kConnect, Right::kView, Right::kOperate, Right::kJoin}) {
      EXPECT_NE(refusal(name, right), "") << name;
    }
  }
}

TEST(AccessList, RefusesUsersWithoutARole) {
  for (const char* const user : {"eve", "eve=", "=viewer", "eve=root", "eve=Viewer"}) {
    EXPECT_THROW(AccessList({}, {user}), Error) << user;
  }
  EXPECT_THROW(AccessList({}, {"eve=viewer", "eve=operator"}), Error);
}

}  // namespace
}  // namespace gradmill::coordinator
