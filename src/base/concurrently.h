// Overlaps calls that mostly wait, such as requests to an object store.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <vector>

namespace gradmill {

/// Calls `call` for each index below `count` on up to `threads` threads, including this one. After
/// an exception, it starts no further calls, waits for the others, and rethrows one exception.
inline void call_concurrently(std::size_t count,
                              std::size_t threads,
                              const std::function<void(std::size_t)>& call) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    try {
      for (std::size_t index = next++; index < count; index = next++) {
        call(index);
      }
    } catch (...) {
      next = count;
      throw;
    }
  };
  std::vector<std::future<void>> workers;  // Their destructors wait, also after an exception.
  while (workers.size() + 1 < std::min(count, threads)) {
    workers.push_back(std::async(work));
  }
  work();
  for (std::future<void>& worker : workers) {
    worker.get();
  }
}

}  // namespace gradmill
