// What all parts of a simulation share: time, randomness, the trace and failure reporting.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "simulation/random.h"

namespace gradmill::simulation {

using namespace std::chrono_literals;

/// Throws std::runtime_error, which ends the history, unless `holds`.
inline void require(bool holds, std::string_view invariant, std::string_view subject) {
  if (!holds) {
    throw std::runtime_error(fmt::format("invariant {} violated: {}", invariant, subject));
  }
}

/// A single-threaded discrete-event loop. Simultaneous events run in order of insertion.
class World {
 public:
  using Event = std::function<void()>;

  World(std::uint64_t seed, bool tracing) : random(seed), tracing_(tracing) {}

  [[nodiscard]] TimePoint now() const { return now_; }
  void at(TimePoint time, Event event) { events_.emplace(std::max(time, now_), std::move(event)); }
  void after(Duration delay, Event event) { at(now_ + delay, std::move(event)); }

  void run_for(Duration duration) {
    const TimePoint end = now_ + duration;
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    now_ = end;
  }

  template <class... Arguments>
  void trace(fmt::format_string<Arguments...> format, Arguments&&... arguments) const {
    if (tracing_) {
      fmt::print("{:9.4f} {}\n",
                 to_seconds(now_ - kStart),
                 fmt::format(format, std::forward<Arguments>(arguments)...));
    }
  }

  Random random;

 private:
  static constexpr TimePoint kStart{1h};

  bool tracing_;
  TimePoint now_ = kStart;
  std::multimap<TimePoint, Event> events_;
};

}  // namespace gradmill::simulation
