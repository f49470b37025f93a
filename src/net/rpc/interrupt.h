// A cancellation signal for threads that are blocked in poll().
#pragma once

#include <atomic>

#include "base/descriptor.h"

namespace gradmill::rpc {

/// A one-shot cancellation signal backed by an eventfd. Once triggered, it wakes all current and
/// future waiters and cannot be reset. Thread-safe; it must outlive its waiters.
class Interrupt {
 public:
  /// Creates an untriggered cancellation signal. Throws Error(kUnavailable) when the process has no
  /// file descriptor left.
  Interrupt();

  /// Signals cancellation and wakes all waiting threads. Idempotent, thread-safe and
  /// async-signal-safe.
  void trigger() noexcept;
  [[nodiscard]] bool triggered() const noexcept { return triggered_.load(); }
  /// Returns a descriptor for poll() that becomes readable once cancellation is signalled. Do not
  /// read from it.
  [[nodiscard]] int fd() const noexcept { return fd_.get(); }

 private:
  const Descriptor fd_;
  std::atomic<bool> triggered_ = false;
};

}  // namespace gradmill::rpc
