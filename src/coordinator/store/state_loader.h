// Reads the state that a new leader starts from.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "coordinator/ports/job_store.h"
#include "coordinator/store/backend.h"

namespace gradmill::coordinator::storage {

/// Throws Error(kInvalidInput) if the store was created with another --kernel, whose results would
/// not be bit-identical.
void check_kernel(SqlConnection& sql);

/// Implements JobStore::load(), and records the current kernel and `keep_jobs`. Fails the
/// unfinished jobs that cannot continue with bit-identical results.
[[nodiscard]] StoredState load_stored_state(const Backend& backend, std::uint32_t keep_jobs);

/// Implements JobStore::saved_work().
[[nodiscard]] std::optional<SavedWork> load_saved_work(const Backend& backend,
                                                       const std::string& job);

}  // namespace gradmill::coordinator::storage
