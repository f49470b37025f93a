#include "interruptible.h"

#include <chrono>
#include <future>

namespace gradmill::python {
namespace {

constexpr std::chrono::milliseconds kSignalInterval{50};

bool wait_without_gil(const std::future<void>& done) {
  const nanobind::gil_scoped_release release;
  return done.wait_for(kSignalInterval) == std::future_status::ready;
}

void check_signals_and_poll(const std::function<void()>& poll) {
  if (PyErr_CheckSignals() != 0) {
    throw nanobind::python_error();
  }
  if (poll) {
    poll();
  }
}

}  // namespace

void detail::run_on_new_thread(const std::function<void(std::stop_token)>& work,
                               const std::function<void()>& poll) {
  std::stop_source stop;
  std::future<void> done = std::async(std::launch::async, std::cref(work), stop.get_token());
  try {
    while (!wait_without_gil(done)) {
      check_signals_and_poll(poll);
    }
  } catch (...) {
    const nanobind::gil_scoped_release release;  // `work` may need the GIL for a callback.
    stop.request_stop();
    done.wait();
    throw;
  }
  done.get();
  check_signals_and_poll(poll);
}

}  // namespace gradmill::python
