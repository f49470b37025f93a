// Calls operations in a supervised worker process (python/gradmill/worker).
//
// Requests and responses are frames: the sizes of the header and of the payload as little-endian
// 32-bit integers, the header as a JSON object, and the payload.
#pragma once

#include <cstddef>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/time.h"
#include "worker/python.h"
#include "worker/subprocess.h"

namespace gradmill::worker {

struct Request {
  nlohmann::json header{};  ///< Names the operation in "op".
  std::string_view payload{};
  int descriptor = -1;  ///< A file to pass to the worker, or -1.
  Duration timeout{};
  /// Shortens the timeout to `grace`, so that a healthy worker survives a cancellation.
  std::stop_token stop{};
  Duration grace = std::chrono::milliseconds(1500);
};

/// Untrusted, because a worker parses hostile files.
struct Response {
  nlohmann::json header = nlohmann::json::object();
  std::string payload{};

  /// Returns a string in the header as one plain line, or "". A failure has "error" and "kind".
  [[nodiscard]] std::string text(const char* key) const;
  /// Returns whether the request failed because the machine is short of memory.
  [[nodiscard]] bool is_out_of_memory() const { return text("kind") == "memory"; }
  /// Throws the failure, if there is one: kInvalidInput for the kind "invalid", else kFailed.
  void check() const;
};

/// The worker has died, exceeded its time limit or violated the protocol.
class WorkerLost final : public Error {
 public:
  enum class Cause { kCrash, kTimeout, kMemory };

  explicit WorkerLost(const std::string& what, Cause cause = Cause::kCrash)
      : Error(ErrorCode::kFailed, "the worker process " + what), cause_(cause) {}
  [[nodiscard]] Cause cause() const noexcept { return cause_; }

 private:
  Cause cause_;
};

/// Owns one worker, which also exits by itself if this process dies. Not thread-safe.
class WorkerProcess {
 public:
  /// Throws Error(kFailed) if the process cannot be started.
  explicit WorkerProcess(std::vector<std::string> command = python_command("gradmill.worker"));

  /// Sends a request and waits for its response. Throws WorkerLost or Error(kCancelled); after any
  /// exception, the worker is unusable.
  [[nodiscard]] Response call(const Request& request);
  /// Returns whether the worker is alive and ready for a request.
  [[nodiscard]] bool is_usable();
  /// Returns whether any request has run out of memory, so that a new worker may do better.
  [[nodiscard]] bool is_exhausted() const noexcept { return is_exhausted_; }

 private:
  void await(short events, const Request& request);
  /// Returns the byte count in the result of a socket call. Throws if the worker has hung up.
  std::size_t transferred(ssize_t result);
  void send(std::string_view bytes, int descriptor, const Request& request);
  [[nodiscard]] std::string receive(std::size_t size, const Request& request);

  Subprocess child_;
  TimePoint deadline_{};
  bool is_in_call_ = false;
  bool is_exhausted_ = false;
};

}  // namespace gradmill::worker
