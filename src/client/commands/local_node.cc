#include "client/commands/local_node.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <utility>

#include <fmt/core.h>

#include "base/program/child_process.h"
#include "base/program/exit_code.h"
#include "base/time.h"
#include "base/utc_time.h"
#include "client/commands/log_pipe.h"

namespace gradmill::client {
namespace {

constexpr Duration kRestartDelayMin = std::chrono::milliseconds(100);
constexpr Duration kRestartDelayMax = std::chrono::seconds(30);
/// A process that has run this long resets the backoff.
constexpr Duration kStableUptime = std::chrono::seconds(10);
constexpr off_t kNodeLogBytesMax = 1'000'000;
constexpr std::uintmax_t kCertificateSpaceBytes = 1'000'000;

/// Appends a line, and rotates a full log. Ignores errors, so that a full disk stops no node.
void append_to_node_log(const std::string& path, std::string line) {
  line += '\n';
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (::write(file.get(), line.data(), line.size()) > 0 &&
      ::lseek(file.get(), 0, SEEK_CUR) >= kNodeLogBytesMax) {
    std::error_code ignored;
    std::filesystem::rename(path, path + ".1", ignored);
  }
}

/// Returns false if a stop was requested.
bool await_node_restart(Duration delay, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, delay, [] { return false; });
  return !stop.stop_requested();
}

}  // namespace

LocalNode::LocalNode(LocalNodeOptions options)
    : options_(std::move(options)),
      arguments_{"0",
                 "--name",
                 options_.name,
                 "--slots",
                 std::to_string(options_.slots),
                 "--join",
                 options_.coordinator,
                 "--same-account-only",
                 "--enable-fault-injection"} {
  std::error_code failure;
  std::filesystem::create_directories(options_.directory, failure);
  const std::uintmax_t space = std::filesystem::space(options_.directory, failure).available;
  // A saved certificate outlives the token, but a node that cannot save it would not start.
  if (!options_.token.empty() && !failure && space >= kCertificateSpaceBytes) {
    arguments_.push_back("--credentials-dir=" + options_.directory + '/' + options_.name);
  }
  thread_ = std::jthread([this](const std::stop_token& stop) { supervise(stop); });
}

void LocalNode::await_start(TimePoint deadline, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  start_finished_.wait_until(lock, stop, deadline, [this] { return !is_starting_; });
}

void LocalNode::finish_start() {
  const std::lock_guard lock(mutex_);
  is_starting_ = false;
  start_finished_.notify_all();
}

void LocalNode::supervise(const std::stop_token& stop) {
  for (Duration delay{}; await_node_restart(delay, stop);) {
    const TimePoint started = TimePoint::clock::now();
    const bool is_locked_out = run_process(stop) == program::kNotAllowed;
    finish_start();
    if (stop.stop_requested()) {
      return;
    }
    delay = TimePoint::clock::now() - started >= kStableUptime
                ? kRestartDelayMin
                : std::clamp(2 * delay, kRestartDelayMin, kRestartDelayMax);
    const std::string message =
        is_locked_out
            ? fmt::format("node {} is locked out of the cluster until gradmill up is restarted",
                          options_.name)
            : fmt::format(
                  "node {} has exited; restarting it in {:g} s", options_.name, to_seconds(delay));
    append_to_node_log(log_path(), utc_time_text(wall_now_ms()) + ' ' + message);
    options_.report(message + "; see " + log_path());
    if (is_locked_out) {
      return;
    }
  }
}

int LocalNode::run_process(const std::stop_token& stop) try {
  // The previous port keeps the node the same member.
  std::vector<std::string> words = {program::sibling_executable("compute_node"), port_};
  words.insert(words.end(), arguments_.begin(), arguments_.end());
  LogPipe log;
  program::ChildProcess node(
      std::move(words), log.take_write_end(), {"GRADMILL_NODE_TOKEN=" + options_.token});
  {
    const std::stop_callback on_stop(stop, [&] { node.terminate(); });
    while (const std::optional<std::string> line = log.next_line()) {
      append_to_node_log(log_path(), *line);
      if (line->starts_with("compute_node: listening on ")) {
        port_ = line->substr(line->rfind(':') + 1);
      } else if (line->find("receiving heartbeats") != std::string::npos) {
        finish_start();
      }
    }
  }
  const int code = node.wait();
  if (code == program::kUsage) {
    port_ = "0";  // Another process may have taken it.
  }
  append_to_node_log(log_path(),
                     node.fatal_signal() != 0
                         ? fmt::format("killed by signal {}", node.fatal_signal())
                         : fmt::format("exited with code {}", code));
  return code;
} catch (const std::exception& error) {
  append_to_node_log(log_path(), error.what());
  return program::kJobFailed;
}

std::string LocalNode::log_path() const {
  return options_.directory + '/' + options_.name + ".log";
}

}  // namespace gradmill::client
