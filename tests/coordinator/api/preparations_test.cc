#include "coordinator/api/preparations.h"

#include <latch>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::coordinator::web {
namespace {

TEST(Preparations, ReportTheirModelOrTheirError) {
  Preparations preparations;
  const auto outcome = [&](Preparations::Work work) {
    return preparations.wait(preparations.start(std::move(work)).preparation_id);
  };
  EXPECT_EQ(outcome([](const PreparationContext&) { return "resnet@1"; }).model, "resnet@1");
  const wire::Preparation failed = outcome(
      [](const PreparationContext&) -> std::string { throw invalid_input("no such model"); });
  EXPECT_EQ(failed.state, wire::PreparationState::FAILED);
  EXPECT_EQ(failed.message, "no such model");
  EXPECT_THROW(static_cast<void>(preparations.status("unknown")), Error);
}

TEST(Preparations, RunAtMostFourAtOnce) {
  std::latch released(1);
  Preparations preparations;
  const auto blocked = [&](const PreparationContext&) {
    released.wait();
    return "resnet@1";
  };
  std::string last;
  for (int n = 0; n < 4; ++n) {
    last = preparations.start(blocked).preparation_id;
  }
  EXPECT_THROW(static_cast<void>(preparations.start(blocked)), Error);
  released.count_down();
  static_cast<void>(preparations.wait(last));
  EXPECT_NO_THROW(static_cast<void>(preparations.start(blocked)));
}

}  // namespace
}  // namespace gradmill::coordinator::web
