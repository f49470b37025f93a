// The durable state of a resumable task.
#pragma once

#include <chrono>
#include <optional>

#include "job/durable.h"

namespace gradmill::job {

/// A fit that shares its slot yields about once a second, which is too often to store.
inline constexpr std::chrono::seconds kCheckpointCommitInterval{5};

/// A fit that is not among the job's outputs yet.
struct SavedFit {
  Blob data;  ///< The result if there is a report, else a checkpoint.
  std::optional<TaskReport> report{};

  [[nodiscard]] static SavedFit restore(const Entry& entry);
  [[nodiscard]] Entry to_entry() const;
};

}  // namespace gradmill::job
