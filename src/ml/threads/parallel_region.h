// Support for code inside `#pragma omp parallel`.
#pragma once

#include <atomic>
#include <exception>

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace gradmill::ml {

/// Carries an exception out of an OpenMP parallel region, where it would terminate the process.
///
/// Construct it before the region, wrap the region's statements in run(), and call rethrow()
/// afterwards. It also reports the region's fork and join to ThreadSanitizer, which cannot see into
/// libgomp; for the same reason, mark the enclosing function `[[gnu::no_sanitize_thread]]`.
class RegionGuard {
 public:
  RegionGuard() { annotate_release(); }

  /// Calls f(), unless an earlier call has thrown, and stores any exception. Thread-safe.
  template <class F>
  void run(const F& f) noexcept {
    annotate_acquire();
    try {
      if (!has_failed_) {
        f();
      }
    } catch (...) {
      if (!has_failed_.exchange(true)) {
        failure_ = std::current_exception();
      }
    }
    annotate_release();
  }

  /// Rethrows the first exception that run() stored, if there is one.
  void rethrow() {
    annotate_acquire();
    if (failure_) {
      std::rethrow_exception(failure_);
    }
  }

 private:
#ifdef __SANITIZE_THREAD__
  void annotate_acquire() { __tsan_acquire(&failure_); }
  void annotate_release() { __tsan_release(&failure_); }
#else
  void annotate_acquire() {}
  void annotate_release() {}
#endif

  std::atomic<bool> has_failed_ = false;
  std::exception_ptr failure_;
};

}  // namespace gradmill::ml
