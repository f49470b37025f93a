#include <atomic>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "client/commands/commands.h"
#include "client/fake_coordinator.h"

namespace gradmill::client {
namespace {

TEST(UserCommands, WhoWasThereAndIsGoneAtALaterTryIsDeleted) {
  FakeCoordinator link;
  link.users.emplace_back().name = "bob";
  link.users.back().role = wire::UserRole::VIEWER;
  std::ostringstream out;
  std::atomic<bool> interrupted = false;
  const auto remove = [&](const std::string& name) {
    return run(request_of({"user", "delete", name}), link.client(), {out, out, 0, interrupted});
  };
  EXPECT_EQ(remove("bob"), 0);
  EXPECT_EQ(out.str(), "bob (viewer): deleted\n");
  EXPECT_THROW(remove("bbo"), Error);
}

}  // namespace
}  // namespace gradmill::client
