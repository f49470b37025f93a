// A simulated clock for retry tests.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "client/sdk/link/retry_timer.h"

namespace gradmill::client {

/// A timer whose pause() advances the clock and returns immediately.
class FakeTimer final : public RetryTimer {
 public:
  std::chrono::steady_clock::time_point now() override { return now_; }
  bool pause(std::chrono::milliseconds duration) override {
    pauses.push_back(duration.count());
    now_ += duration;
    if (during_pause) {
      during_pause();
    }
    return !interrupted;
  }
  void interrupt() override { interrupted = true; }

  std::vector<std::int64_t> pauses;
  std::function<void()> during_pause;
  bool interrupted = false;

 private:
  std::chrono::steady_clock::time_point now_;
};

}  // namespace gradmill::client
