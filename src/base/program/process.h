// Process-wide setup shared by all programs: error reporting, logging, signals and resource limits.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>

#include "base/address.h"

namespace gradmill::program {

/// Runs `body` as the main function of the program `name` and returns the exit code.
///
/// First it starts the log on stderr, installs PlainOutput on stdout and stderr, ignores SIGXFSZ,
/// and blocks SIGINT, SIGTERM and SIGPIPE in this thread and in the threads started from it.
///
/// If `body` throws Error, the message is logged and the error code determines the exit code. If it
/// throws Completion, the candidates are printed. Any other exception, or a failure to write
/// stdout, is logged and gives exit code 1.
[[nodiscard]] int run_program(const std::string& name, const std::function<int()>& body);

/// Configures malloc to retain freed memory instead of returning it to the operating system, which
/// avoids page faults in servers that run short tasks. Call it before other threads start.
void keep_freed_memory();

/// Limits malloc to `count` arenas, unless MALLOC_ARENA_MAX is set. glibc's default is eight per
/// core, and after keep_freed_memory() each stays at its largest size. Call it before other threads
/// start.
void limit_malloc_arenas(int count);

/// Sets the default thread stack size to 1 MiB and, under `ulimit -v`, limits the malloc arenas, so
/// that many threads fit in the address space. Call it before other threads start.
void limit_thread_memory();

/// Raises the soft limit on open file descriptors to the hard limit.
void raise_descriptor_limit();

/// Blocks SIGHUP so that wait_for_stop_signal() can handle it; by default it terminates the
/// process. Call it before other threads start.
void block_sighup();

/// Returns whether the process was started with SIGHUP ignored, as by nohup.
[[nodiscard]] bool is_sighup_ignored();

/// Waits for SIGHUP, which requires block_sighup() and no other thread that handles it. Returns
/// false after `timeout` or a stop request.
[[nodiscard]] bool wait_for_sighup(std::chrono::milliseconds timeout, const std::stop_token& stop);

/// Logs that SIGHUP was ignored. This is the SIGHUP handler of a server without --tls-cert.
void ignore_hangup();

/// Blocks until SIGINT or SIGTERM arrives. After that, a second signal exits the process
/// immediately. While waiting, calls `on_hangup` for each SIGHUP, which requires block_sighup().
void wait_for_stop_signal(const std::function<void()>& on_hangup = {});

/// Like wait_for_stop_signal(), but returns false after `timeout` or after handling a SIGHUP.
[[nodiscard]] bool poll_stop_signal(std::chrono::milliseconds timeout,
                                    const std::function<void()>& on_hangup);

/// Starts a thread that discards standard input, and sends SIGTERM to this process when it ends.
void stop_on_end_of_input();

/// Lets SIGINT and SIGTERM terminate the process, for commands that need no graceful shutdown.
void unblock_stop_signals();

/// Logs `NAME: listening on HOST:PORT` (in JSON, the event `listening`). Scripts wait for this
/// line, so call it only when the server is ready for requests.
void announce_listening(const Address& address);

/// Exits the process immediately, without running destructors or waiting for threads.
[[noreturn]] void exit_immediately(int exit_code);

/// Starts a watchdog thread that exits the process with `exit_code` after `time`. Exits immediately
/// if the thread cannot be started.
void exit_after(std::chrono::milliseconds time, int exit_code);

}  // namespace gradmill::program
