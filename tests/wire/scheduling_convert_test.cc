#include "wire/scheduling_convert.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::wire {
namespace {

TEST(SchedulingConvert, ModesRoundTrip) {
  for (const auto mode : {gradmill::SchedulingMode::kGlobal, gradmill::SchedulingMode::kLocal}) {
    EXPECT_EQ(scheduling_from(to_wire(mode)), mode);
  }
  EXPECT_THROW(static_cast<void>(scheduling_from(SchedulingMode::UNKNOWN)), Error);
}

}  // namespace
}  // namespace gradmill::wire
