// The memory of the blobs that clients fetch piece by piece.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/blob.h"
#include "base/byte_budget.h"
#include "coordinator/service/lent_blobs.h"

namespace gradmill::coordinator {

/// Bounds what clients hold, who may take as long as they like. A blob counts once for each caller
/// who has it, so that nobody holds one at another's cost. Thread-safe.
class Downloads {
 public:
  /// A blob counts as half of `bytes_max` at most. Who finds no room waits for `patience`.
  Downloads(std::uint64_t bytes_max, std::chrono::milliseconds patience)
      : bytes_max_(bytes_max),
        patience_(patience),
        room_(std::make_shared<ByteBudget>(bytes_max)) {}

  /// What `read` returns, which counts for as long as the caller has it anywhere. Throws as `read`,
  /// and Error(kUnavailable) if there is no room.
  [[nodiscard]] Blob lend(const BlobRef& ref,
                          const std::string& caller,
                          const std::function<Blob()>& read);

 private:
  const std::uint64_t bytes_max_;
  const std::chrono::milliseconds patience_;
  const std::shared_ptr<ByteBudget> room_;
  LentBlobs counted_;
};

}  // namespace gradmill::coordinator
