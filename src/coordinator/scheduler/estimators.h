// Running estimates of speeds, durations and shares.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator::sched {

/// The weight of the latest observation in an exponential moving average.
inline constexpr double kSmoothing = 0.3;

/// Estimates seconds per row as a ratio of moving averages, so that a tiny task, which is mostly
/// overhead, has little influence.
class SpeedEstimate {
 public:
  void add(Duration elapsed, std::uint64_t rows, TimePoint now) {
    const double weight = rows_ > 0 ? kSmoothing : 1;
    seconds_ += weight * (to_seconds(elapsed) - seconds_);
    rows_ += weight * (static_cast<double>(rows) - rows_);
    updated_at_ = now;
  }

  /// Returns 0 before the first observation.
  [[nodiscard]] double seconds_per_row() const { return rows_ > 0 ? seconds_ / rows_ : 0; }

  /// Returns an estimate that decays toward `best` with age, so that a node that was slow once is
  /// tried again. The half-life is two tasks, and at most 2 s.
  [[nodiscard]] double optimistic_seconds_per_row(double best, TimePoint now) const {
    if (seconds_per_row() <= best) {
      return seconds_per_row();
    }
    const double half_lives = to_seconds(now - updated_at_) / std::min(2.0, 2 * seconds_);
    return std::max(best, seconds_per_row() * std::exp2(-half_lives));
  }

 private:
  double seconds_ = 0;
  double rows_ = 0;
  TimePoint updated_at_{};
};

/// The median of the latest 64 durations.
class SlidingMedian {
 public:
  void add(Duration duration) {
    if (window_.size() == kWindow) {
      sorted_.erase(std::ranges::lower_bound(sorted_, window_.front()));
      window_.pop_front();
    }
    window_.push_back(duration);
    sorted_.insert(std::ranges::lower_bound(sorted_, duration), duration);
  }

  [[nodiscard]] std::optional<Duration> median() const {
    return sorted_.empty() ? std::nullopt : std::optional(sorted_[(sorted_.size() - 1) / 2]);
  }

 private:
  static constexpr std::size_t kWindow = 64;

  std::deque<Duration> window_;
  std::vector<Duration> sorted_;
};

/// A node's slot time by job, with exponential decay.
class RecentUsage {
 public:
  void add(JobNumber job, Duration elapsed, TimePoint now) {
    const double decay = std::exp2(-to_seconds(now - updated_at_) / kHalfLifeSeconds);
    for (auto& [number, seconds] : seconds_) {
      seconds *= decay;
    }
    std::erase_if(seconds_, [](const auto& entry) { return entry.second < kNegligibleSeconds; });
    seconds_[job] += to_seconds(elapsed);
    updated_at_ = now;
  }

  /// Returns the job's fraction, or nullopt if the node has done no work.
  [[nodiscard]] std::optional<double> share(JobNumber job) const {
    double total = 0;
    for (const auto& [number, seconds] : seconds_) {
      total += seconds;
    }
    if (total == 0) {
      return std::nullopt;
    }
    return seconds_.contains(job) ? seconds_.at(job) / total : 0;
  }

 private:
  static constexpr double kHalfLifeSeconds = 2;
  static constexpr double kNegligibleSeconds = 1e-6;

  std::map<JobNumber, double> seconds_;
  TimePoint updated_at_{};
};

}  // namespace gradmill::coordinator::sched
