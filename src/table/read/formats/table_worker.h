// Converts table files in a confined Python worker (python/gradmill/worker/tables.py).
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/descriptor.h"
#include "worker/worker_process.h"

namespace gradmill::table {

/// A worker process that turns a file into a stream of chunks. Not thread-safe.
class TableWorker {
 public:
  enum class Library { kArrow, kCalamine };

  /// Starts the process. `name` is the prefix of all messages. Throws Error(kInvalidInput), with
  /// the install command, if Python or `library` is missing. After a request of `stop`, this and
  /// the other methods kill the process and throw Error(kCancelled).
  TableWorker(Library library, std::string name, std::stop_token stop = {});

  /// Changes the prefix of messages.
  void rename(std::string name) { name_ = std::move(name); }

  /// Begins the conversion that `request` describes. The worker keeps `file` open. Returns
  /// its response, which is untrusted.
  worker::Response start(const nlohmann::json& request, const Descriptor& file);
  /// Returns the next chunk, which is untrusted, or nullopt at the end. Throws Error(kInvalidInput)
  /// if the file is invalid. A crash, a timeout or a lack of memory is an Error(kFailed), which a
  /// cluster retries on another node.
  [[nodiscard]] std::optional<std::string> next();

 private:
  [[nodiscard]] worker::Request request_of(nlohmann::json header, int descriptor = -1) const;
  worker::Response call(const nlohmann::json& request, int descriptor = -1);

  std::string name_;
  std::stop_token stop_;
  worker::WorkerProcess process_;
};

}  // namespace gradmill::table
