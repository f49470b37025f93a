// Buckets as a cluster sees them.
#pragma once

#include <mutex>

#include "base/buckets.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Lists and reads through the coordinator, so that a client needs no AWS credentials. Besides the
/// errors of Buckets, methods throw those of CoordinatorClient::call().
class ClusterBuckets final : public Buckets {
 public:
  /// `link` must outlive this object, and nothing else may use it during a call.
  explicit ClusterBuckets(CoordinatorClient& link) : link_(link) {}

  [[nodiscard]] ObjectPage list(const std::string& url, const std::string& token) override;
  /// Reads at most kFileChunkBytesMax bytes.
  [[nodiscard]] SharedBytes read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) override;
  /// Throws Error(kNotAllowed), because only jobs write.
  void write(const std::string& url, std::string_view content) override;

 private:
  CoordinatorClient& link_;
  std::mutex mutex_;  // Guards the link.
};

}  // namespace gradmill::client
