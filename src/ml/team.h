// Threads that help one thread with its loops.
#pragma once

#include <semaphore.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "ml/help_balance.h"
#include "ml/turnout.h"

namespace gradmill::ml {

/// Shares out the pieces of a loop between the thread that calls run() and helpers of its own. For
/// one thread, except is_at_work().
///
/// Whoever is free claims the next piece. The caller does so too, and in the end waits only for
/// pieces that a helper has begun: one that gets no processor delays nobody. Helpers look for the
/// next loop for a moment, and then sleep. None is called while other teams keep all processors
/// busy.
class Team {
 public:
  using Piece = std::function<void(std::size_t i, int worker)>;

  /// Starts threads - 1 helpers. Throws std::system_error.
  explicit Team(int threads);
  Team(const Team&) = delete;
  Team& operator=(const Team&) = delete;
  ~Team();

  [[nodiscard]] int threads() const { return static_cast<int>(helpers_.size()) + 1; }
  /// As useful_parts() says.
  [[nodiscard]] int useful_parts() const;
  /// Calls piece(i, worker) as parallel_for() says.
  void run(std::size_t count, const Piece& piece);

  /// Whether the calling thread is within a piece.
  [[nodiscard]] static bool is_at_work() noexcept;

 private:
  Team();
  void help(int worker);
  std::size_t work(int worker);
  void do_piece(std::size_t i, int worker) noexcept;
  void sleep_until_called();
  void call_helper();
  void wait_for_pieces();
  void wait_for_helpers();
  [[nodiscard]] bool has_pieces() const;
  [[nodiscard]] bool is_in_the_way() const;

  // The first piece that nobody has begun, the end of them, and the helpers that are at some. Being
  // one number it makes a claim good for whatever loop there is at that moment, so that a helper
  // who comes late finds the next loop or nothing.
  alignas(64) std::atomic<std::uint64_t> open_ = 0;
  const Piece* piece_ = nullptr;     // read by those alone who have claimed one
  std::atomic<int> processor_ = -1;  // the caller's
  std::atomic<int> came_ = 0;        // helpers that had a piece of this loop
  HelpBalance balance_;              // used by the caller alone
  Turnout turnout_{1};               // likewise
  const int processors_;             // that the process may use
  int helper_count_ = 0;             // set before the first one starts
  std::vector<std::thread> helpers_;

  // Helpers that sleep, or are about to, and that nobody has called; they wait for calls_. Not an
  // atomic's wait(), which begins with giving way to others, several times, and the caller with it.
  alignas(64) std::atomic<int> asleep_ = 0;
  sem_t calls_{};
  std::atomic<int> ends_ = 0;  // the caller sleeps on it
  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;
  std::exception_ptr failure_;  // guarded by mutex_
};

}  // namespace gradmill::ml
