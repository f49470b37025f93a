// Backup and restore of a cluster's whole state as one file.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "coordinator/store/store.h"

namespace gradmill::coordinator {

/// A job, model version or file version whose data is incomplete in a backup.
struct SkippedItem {
  std::string kind;  ///< "job", "model" or "file".
  std::string name;  ///< A job id, or NAME@VERSION.

  auto operator<=>(const SkippedItem&) const = default;
};

/// What a backup does with a missing, unreadable or corrupt blob.
enum class OnCorrupt {
  kFail,
  kSkip,  ///< Keeps the records that refer to it, so the restored store lacks only that blob.
};

/// What a backup contains.
struct BackupSummary {
  std::uint64_t jobs = 0;
  std::uint64_t model_versions = 0;
  std::uint64_t blob_bytes = 0;
  std::vector<SkippedItem> skipped;  ///< Sorted.
};

/// Writes a consistent snapshot of the store to the new file `path`, readable by its owner only.
/// Coordinators may keep running. Throws Error and leaves no file if it fails. `check_cancelled` is
/// called before each blob is copied, and may throw Error to abort.
BackupSummary write_backup(
    const StoreLocation& location,
    const std::string& path,
    const std::function<void()>& check_cancelled = [] {},
    OnCorrupt on_corrupt = OnCorrupt::kFail);

/// Loads the backup at `path` into a store of any kind, atomically. Throws Error(kInvalidInput) if
/// the backup is corrupt, or if the store is not empty or a coordinator is using it.
BackupSummary restore_backup(const std::string& path, const StoreLocation& location);

}  // namespace gradmill::coordinator
