#include "protocol/fault_settings.h"

#include <fmt/core.h>

#include "base/error.h"

namespace gradmill {
namespace {

void check_share(double share, const char* what) {
  // Written so that NaN fails, too.
  if (!(share >= 0 && share <= 1)) {
    throw invalid_input(std::string("the fraction of ") + what + " must be from 0 to 1");
  }
}

}  // namespace

void check_faults(const FaultSettings& faults) {
  check_share(faults.drop_requests, "dropped requests");
  check_share(faults.drop_replies, "dropped replies");
  check_share(faults.corrupt, "corrupted results");
  if (faults.delay.count() < 0 || faults.delay > kFaultDelayMax) {
    throw invalid_input(
        fmt::format("the request delay must be from 0 to {} ms", kFaultDelayMax.count()));
  }
  if (!(faults.slow >= 1 && faults.slow <= kFaultSlowMax)) {
    throw invalid_input("the slowdown factor must be from 1 to 1000");
  }
  if (faults.crash_after > kCrashAfterMax) {
    throw invalid_input("the number of tasks before a crash must be at most " +
                        std::to_string(kCrashAfterMax));
  }
}

void check_coordinator_faults(const FaultSettings& faults) {
  check_faults(faults);
  if (faults.corrupt > 0 || faults.slow > 1) {
    throw invalid_input("the faults corrupt and slow apply only to nodes, not to the coordinator");
  }
}

FaultSettings fault_preset(std::string_view name) {
  constexpr std::array<double, kFaultPresets.size()> kDrops = {0.03, 0.3, 0.9};
  for (std::size_t n = 0; n < kDrops.size(); ++n) {
    if (kFaultPresets[n] == name) {
      return {.drop_requests = kDrops[n], .drop_replies = kDrops[n]};
    }
  }
  throw invalid_input("the fault preset must be low, mid or high");
}

}  // namespace gradmill
