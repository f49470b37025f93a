// Holds task results until their round is complete.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "base/byte_budget.h"
#include "base/spill_file.h"
#include "coordinator/core/offer.h"

namespace gradmill::coordinator {

/// Bounds the memory that the deltas of all rounds use. Deltas beyond the bound are spilled to
/// unlinked temporary files, or stay in memory if the disk is full too. Thread-safe.
class ResultRoom {
 public:
  explicit ResultRoom(std::uint64_t bytes_max) : memory_(std::make_shared<ByteBudget>(bytes_max)) {}

  /// Charges the result's delta to the memory budget or spills it. Do not call it under a lock.
  void keep(TaskResult& result);

 private:
  /// Returns the file for the next `bytes`. A file is freed together with its last delta.
  [[nodiscard]] std::shared_ptr<SpillFile> file_for(std::uint64_t bytes);

  const std::shared_ptr<ByteBudget> memory_;
  std::mutex mutex_;  // Guards the members below.
  std::weak_ptr<SpillFile> file_;
  std::uint64_t file_bytes_ = 0;
};

}  // namespace gradmill::coordinator
