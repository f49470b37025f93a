#include "net/rpc/process_setup.h"

#include <signal.h>

#include <chrono>
#include <mutex>
#include <string>

#include <spdlog/spdlog.h>
#include <thrift/Thrift.h>

namespace gradmill::rpc {
namespace {

constexpr int kLinesPerSecond = 5;
constexpr std::size_t kLineBytesMax = 240;

// A fixed-window rate limiter that allows kLinesPerSecond log lines per second.
class RateLimit {
 public:
  bool allows() {
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    if (now - window_ >= std::chrono::seconds(1)) {
      window_ = now;
      lines_ = 0;
    }
    return lines_++ < kLinesPerSecond;
  }

 private:
  std::mutex mutex_;
  std::chrono::steady_clock::time_point window_;
  int lines_ = 0;
};

void log_limited(RateLimit& limit,
                 spdlog::level::level_enum level,
                 std::string_view text) noexcept {
  try {
    if (!limit.allows()) {
      return;
    }
    spdlog::log(level, "{}", text.substr(0, kLineBytesMax));
  } catch (...) {  // A logging failure must not affect the caller.
  }
}

void log_thrift_output(const char* text) { debug_rate_limited(text); }

}  // namespace

void ignore_sigpipe() {
  static std::once_flag once;
  std::call_once(once, [] { ::signal(SIGPIPE, SIG_IGN); });
}

void redirect_thrift_output() {
  static std::once_flag once;
  std::call_once(once, [] {
    // Create the default logger before any connection threads can race to do so.
    static_cast<void>(spdlog::default_logger_raw());
    apache::thrift::GlobalOutput.setOutputFunction(log_thrift_output);
  });
}

void warn_rate_limited(std::string_view text) noexcept {
  static RateLimit limit;
  log_limited(limit, spdlog::level::warn, text);
}

void debug_rate_limited(std::string_view text) noexcept {
  static RateLimit limit;
  log_limited(limit, spdlog::level::debug, text);
}

}  // namespace gradmill::rpc
