// Whether a node can use an object store itself.
#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "base/time.h"

namespace gradmill::coordinator {

/// A circuit breaker for the transfers between one node and one S3 service. While it is open, the
/// coordinator relays the data. Thread-safe.
class DirectAccess {
 public:
  /// `node` names the node in the log.
  explicit DirectAccess(std::string node = {}) : node_(std::move(node)) {}

  /// Returns whether the node should try a transfer.
  [[nodiscard]] bool admits(TimePoint now);
  void succeeded();
  /// Opens the breaker, for twice as long as last time unless a transfer has succeeded since.
  void failed(const std::string& cause, TimePoint now);
  /// Returns why the latest transfer failed, or an empty string if it did not.
  [[nodiscard]] std::string failure();

 private:
  const std::string node_;
  std::mutex mutex_;  // Guards the members below.
  std::string failure_;
  Duration pause_{};
  TimePoint retry_at_{};
};

/// The cluster's store and users' buckets may be different services.
struct NodeAccess {
  DirectAccess store;
  DirectAccess buckets;
};

}  // namespace gradmill::coordinator
