// The progress bar of an upload or download.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "client/report/console.h"

namespace gradmill::client {

/// Draws a progress bar if stderr is a terminal, and erases it on destruction. Not thread-safe.
class TransferBar {
 public:
  /// `console` must outlive the bar. `action` is a label such as "uploading".
  TransferBar(const Console& console, std::string action);
  TransferBar(const TransferBar&) = delete;
  TransferBar& operator=(const TransferBar&) = delete;
  ~TransferBar();

  /// Shows that `done` of `total` bytes are transferred.
  void operator()(std::uint64_t done, std::uint64_t total);

 private:
  using Clock = std::chrono::steady_clock;

  const Console& console_;
  const std::string action_;
  const Clock::time_point start_ = Clock::now();
  Clock::time_point next_draw_ = start_;
};

}  // namespace gradmill::client
