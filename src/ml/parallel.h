// The one place that starts threads for arithmetic.
#pragma once

#include <cstddef>
#include <functional>

#include "ml/flush_subnormals.h"

namespace gradmill::ml {

/// parallel_for() for what is worth more than one thread.
void share_out(std::size_t count, int threads, const std::function<void(std::size_t, int)>& f);

/// Calls f(i, worker) for each i in [0, count), on at most `threads` threads; worker is in
/// [0, threads), and no two calls with one worker overlap. Which worker gets which i depends on
/// timing: the calling thread works itself, and waits for no thread that has begun nothing, so that
/// others are no slower than it alone, also where they get no processor. Subnormal numbers count as
/// zero in f. What f throws is thrown here, once no call of f runs any more; of two exceptions,
/// one. Within f it runs serially. Throws std::system_error if it lacks threads; see
/// start_workers().
template <class F>
void parallel_for(std::size_t count, int threads, const F& f) {
  if (threads > 1 && count > 1) {
    share_out(count, threads, std::cref(f));
    return;
  }
  const FlushSubnormals flush;
  for (std::size_t i = 0; i < count; ++i) {
    f(i, 0);
  }
}

/// Into how many parts, from 1 to `threads`, this thread should cut work for parallel_for() if each
/// part costs something: few where few threads get a processor. It depends on timing, so no result
/// may depend on it. Throws as parallel_for() does.
[[nodiscard]] int useful_parts(int threads);

/// Starts the threads that parallel_for() uses when this thread calls it with the same number, so
/// that a server finds out before it has anything to lose whether there are enough. They stay until
/// the thread ends or wants another number of them. Throws std::system_error. Thread-safe.
void start_workers(int threads);

}  // namespace gradmill::ml
