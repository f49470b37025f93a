#include "base/program/process.h"

#include <malloc.h>
#include <pthread.h>
#include <signal.h>

#include <cstdlib>
#include <iostream>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>

#include <openssl/crypto.h>
#include <sys/resource.h>

#include "base/error.h"
#include "base/event_log.h"
#include "base/out_of_memory.h"
#include "base/program/completion.h"
#include "base/program/exit_code.h"
#include "base/program/plain_output.h"

namespace gradmill::program {
namespace {

sigset_t stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGINT);
  sigaddset(&set, SIGTERM);
  return set;
}

sigset_t hangup_signal() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGHUP);
  return set;
}

/// Returns the signal, or -1 after `timeout`.
int poll_signal(const sigset_t& set, std::chrono::milliseconds timeout) {
  const timespec limit = {timeout.count() / 1000, timeout.count() % 1000 * 1'000'000};
  return ::sigtimedwait(&set, nullptr, &limit);
}

int wait_for_signal(const sigset_t& set) {
  int signal = 0;
  sigwait(&set, &signal);
  return signal;
}

// A signal may arrive after the program body has returned, while the log is being destroyed.
// `is_running` prevents logging at that point.
std::mutex running_mutex;
bool is_running = false;  // guarded by running_mutex

void set_running(bool value) {
  const std::lock_guard lock(running_mutex);
  is_running = value;
}

void log_stopping(const std::string& signal) {
  const std::lock_guard lock(running_mutex);
  if (is_running) {
    log_event({.event = "stopping",
               .fields = {{"signal", signal}},
               .message = signal + ": stopping; send the signal again to exit immediately",
               .plain = true});
  }
}

void log_failure(const std::string& message) {
  log_event(
      {.level = LogLevel::kError, .event = "program_failed", .message = message, .plain = true});
}

}  // namespace

int run_program(const std::string& name, const std::function<int()>& body) {
  sigset_t blocked = stop_signals();
  sigaddset(&blocked, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
  // Exceeding the file size limit then fails the write, like a full disk, instead of killing us.
  ::signal(SIGXFSZ, SIG_IGN);
  // Pooled and detached threads outlive OpenSSL's exit handler, which would free what they use.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  start_log(name);
  PlainOutput out(std::cout);
  PlainOutput err(std::cerr);
  set_running(true);
  const std::shared_ptr<void> running(nullptr, [](void*) { set_running(false); });
  try {
    const int code = body();
    std::cout.flush();
    if (code == kSucceeded && !std::cout) {
      throw Error(ErrorCode::kFailed,
                  "the output could not be written: the pipe is closed or the disk is full");
    }
    return code;
  } catch (const Completion& request) {
    std::cout << completion_response(request) << std::flush;
    return kSucceeded;
  } catch (const Error& error) {
    log_failure(error.what());
    return exit_code_of(error.code());
  } catch (const std::bad_alloc&) {
    log_failure(kOutOfMemoryAdvice);
    return kJobFailed;
  } catch (const std::system_error& error) {
    // std::thread reports the thread limit as EAGAIN.
    log_failure(error.code() == std::errc::resource_unavailable_try_again
                    ? "cannot start threads: the thread or process limit is reached; see ulimit -u"
                    : std::string("internal error: ") + error.what());
    return kJobFailed;
  } catch (const std::exception& error) {
    log_failure(std::string("internal error: ") + error.what());
    return kJobFailed;
  }
}

void keep_freed_memory() {
  // This is the largest mmap threshold that glibc accepts. Larger buffers are unmapped when freed.
  constexpr int kLargest = 32 << 20;
  // Called before any other thread is started.
  ::mallopt(M_MMAP_THRESHOLD, kLargest);      // NOLINT(concurrency-mt-unsafe)
  ::mallopt(M_TRIM_THRESHOLD, 8 * kLargest);  // NOLINT(concurrency-mt-unsafe)
}

void limit_malloc_arenas(int count) {
  // Called before any other thread is started.
  if (std::getenv("MALLOC_ARENA_MAX") == nullptr) {  // NOLINT(concurrency-mt-unsafe)
    ::mallopt(M_ARENA_MAX, count);                   // NOLINT(concurrency-mt-unsafe)
  }
}

void ignore_hangup() {
  log_event({.event = "hangup_ignored",
             .message = "SIGHUP: there are no certificate files to reload",
             .plain = true});
}

void limit_thread_memory() {
  // The largest measured stack usage of a server thread is 24 KiB.
  constexpr std::size_t kStackBytes = std::size_t{1} << 20U;
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) == 0) {
    // On failure, threads keep the system's default stack size.
    if (::pthread_attr_setstacksize(&attributes, kStackBytes) == 0) {
      ::pthread_setattr_default_np(&attributes);
    }
    ::pthread_attr_destroy(&attributes);
  }
  rlimit space{};
  if (::getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
    // Each malloc arena reserves 64 MiB, and glibc creates up to eight arenas per core.
    ::mallopt(M_ARENA_MAX, 2);  // NOLINT(concurrency-mt-unsafe)
  }
}

void block_sighup() {
  const sigset_t hangup = hangup_signal();
  pthread_sigmask(SIG_BLOCK, &hangup, nullptr);
}

bool is_sighup_ignored() {
  struct sigaction action{};
  return ::sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

bool wait_for_sighup(std::chrono::milliseconds timeout, const std::stop_token& stop) {
  const std::stop_callback wake(stop, [self = ::pthread_self()] { ::pthread_kill(self, SIGHUP); });
  return poll_signal(hangup_signal(), timeout) == SIGHUP && !stop.stop_requested();
}

void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
}

void wait_for_stop_signal(const std::function<void()>& on_hangup) {
  while (!poll_stop_signal(std::chrono::hours(24), on_hangup)) {
  }
}

bool poll_stop_signal(std::chrono::milliseconds timeout, const std::function<void()>& on_hangup) {
  sigset_t awaited = stop_signals();
  if (on_hangup) {
    sigaddset(&awaited, SIGHUP);
  }
  const int first = poll_signal(awaited, timeout);
  if (first == SIGHUP) {
    on_hangup();
  }
  if (first != SIGINT && first != SIGTERM) {
    return false;
  }
  log_stopping(first == SIGINT ? "SIGINT" : "SIGTERM");
  try {
    std::thread([] {
      const int second = wait_for_signal(stop_signals());
      exit_immediately(128 + second);
    }).detach();
  } catch (const std::system_error&) {  // At the thread limit, use the default signal action.
    unblock_stop_signals();
  }
  return true;
}

void stop_on_end_of_input() {
  std::thread([] {
    for (char byte = 0; TEMP_FAILURE_RETRY(::read(STDIN_FILENO, &byte, 1)) > 0;) {
    }
    ::kill(::getpid(), SIGTERM);
  }).detach();
}

void unblock_stop_signals() {
  const sigset_t signals = stop_signals();
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

void announce_listening(const Address& address) {
  log_event({.event = "listening",
             .fields = {{"address", address.text()}},
             .message = "listening on " + address.text(),
             .plain = true});
}

void exit_immediately(int exit_code) { std::_Exit(exit_code); }

void exit_after(std::chrono::milliseconds time, int exit_code) {
  try {
    std::thread([=] {
      std::this_thread::sleep_for(time);
      exit_immediately(exit_code);
    }).detach();
  } catch (const std::system_error&) {  // The timer thread cannot be started.
    exit_immediately(exit_code);
  }
}

}  // namespace gradmill::program
