#include "interruptible.h"

#include <cxxabi.h>
#include <unistd.h>

#include <chrono>
#include <future>

namespace gradmill::python {
namespace {

constexpr std::chrono::milliseconds kSignalInterval{50};

bool wait_without_gil(const std::future<void>& done) {
  // No scope guard: taking the GIL can unwind the stack, which aborts inside a destructor.
  PyThreadState* const state = PyEval_SaveThread();
  const std::future_status status = done.wait_for(kSignalInterval);
  PyEval_RestoreThread(state);
  return status == std::future_status::ready;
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
  } catch (const abi::__forced_unwind&) {
    // At exit, Python before 3.14 ends daemon threads with pthread_exit(). The callers' destructors
    // need the GIL, so block until the process ends, as later versions do.
    stop.request_stop();
    while (true) {
      ::pause();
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
