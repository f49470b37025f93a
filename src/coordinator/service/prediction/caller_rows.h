// How much of the queue of predictions one caller may have.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace gradmill::coordinator {

/// Counts the rows that each caller has under way. Who has many waits before the queue with more,
/// so that others stand behind a few of his calls, and not behind all. His lines are for all models
/// together, or he would have a turn for each; his small requests have one of their own, so that
/// they wait behind none of his large ones. Thread-safe.
class CallerRows {
 public:
  struct Size {
    std::uint64_t rows = 0;
    std::uint64_t rows_of_call = 1;  ///< Of a full call to a node, for this model.
  };

  /// Waits until those who came earlier to its line are admitted and have less than `calls_max`
  /// full calls under way. The request counts until the last owner of the result goes, whom this
  /// must outlive. There is no deadline, since each owner has one.
  [[nodiscard]] std::shared_ptr<void> admit(const std::string& caller,
                                            const Size& size,
                                            std::uint64_t calls_max) {
    const std::uint64_t load = size.rows * kFullCall / size.rows_of_call;
    std::unique_lock lock(mutex_);
    const Lines::iterator line = lines_.try_emplace({caller, load < kFullCall / 16}).first;
    Line& own = line->second;
    const std::uint64_t ticket = own.came++;
    own.changed.wait(lock,
                     [&] { return own.admitted == ticket && own.load < calls_max * kFullCall; });
    ++own.admitted;
    own.load += load;
    own.changed.notify_all();
    lock.unlock();
    return {this, [line, load](CallerRows* all) { all->release(line, load); }};
  }

 private:
  static constexpr std::uint64_t kFullCall = 1U << 20U;  // its load

  struct Line {
    std::uint64_t came = 0;  ///< Requests, as the next two.
    std::uint64_t admitted = 0;
    std::uint64_t released = 0;
    std::uint64_t load = 0;
    std::condition_variable changed;
  };
  using Lines =
      std::map<std::pair<std::string, bool>, Line>;  // by caller, and whether for small ones

  void release(Lines::iterator line, std::uint64_t load) {
    const std::lock_guard lock(mutex_);
    Line& own = line->second;
    own.load -= load;
    own.changed.notify_all();
    if (++own.released == own.came) {
      lines_.erase(line);
    }
  }

  std::mutex mutex_;
  Lines lines_;  // guarded by mutex_
};

}  // namespace gradmill::coordinator
