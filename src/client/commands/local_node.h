// Supervises a compute node of `gradmill up`.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/time.h"

namespace gradmill::client {

struct LocalNodeOptions {
  std::string name;
  int slots = 1;
  std::string coordinator;  ///< HOST:PORT.
  std::string token;        ///< The join token; empty without TLS.
  std::string directory;    ///< Holds NAME.log, its predecessor NAME.log.1, and the certificate.
  /// Receives a message for the user after each exit, on the supervising thread.
  std::function<void(const std::string&)> report;
};

/// Runs a compute node as a child process until this object is destroyed. Keeps its log, and
/// restarts it with exponential backoff, unless the cluster has locked it out.
class LocalNode {
 public:
  explicit LocalNode(LocalNodeOptions options);
  LocalNode(const LocalNode&) = delete;
  LocalNode& operator=(const LocalNode&) = delete;

  /// Waits until the node has joined its cluster or has exited, but not beyond `deadline` or a
  /// request to stop. Thread-safe.
  void await_start(TimePoint deadline, const std::stop_token& stop);

  /// Asks the node to exit, without waiting for it. Thread-safe.
  void request_stop() { thread_.request_stop(); }

 private:
  void supervise(const std::stop_token& stop);
  /// Runs one process to its end, and returns its exit code.
  int run_process(const std::stop_token& stop);
  void finish_start();
  [[nodiscard]] std::string log_path() const;

  const LocalNodeOptions options_;
  std::vector<std::string> arguments_;  // Those that follow the port.
  std::string port_ = "0";
  std::mutex mutex_;
  std::condition_variable_any start_finished_;
  bool is_starting_ = true;  // Guarded by mutex_.
  std::jthread thread_;
};

}  // namespace gradmill::client
