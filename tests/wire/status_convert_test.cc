#include "wire/status_convert.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::wire {
namespace {

TEST(StatusConvert, EveryCommandRoundTrips) {
  for (const auto command : {gradmill::JobCommand::kCancel,
                             gradmill::JobCommand::kPause,
                             gradmill::JobCommand::kResume}) {
    EXPECT_EQ(command_from(to_wire(command)), command);
  }
  EXPECT_EQ(to_wire(gradmill::JobState::kCancelled), JobState::CANCELLED);
  EXPECT_EQ(to_wire(gradmill::JobCommand::kResume), JobCommand::RESUME);
  EXPECT_THROW(static_cast<void>(command_from(JobCommand::UNKNOWN)), Error);
}

}  // namespace
}  // namespace gradmill::wire
