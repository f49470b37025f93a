// The steps of `gradmill gc`.
#pragma once

#include <wire/coordinator_types.h>

#include "coordinator/ports/file_store.h"
#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator {

/// Deletes expired jobs and old versions, and then every stored copy of deleted data. Thread-safe.
///
/// Throws Error(kInvalidInput) for an invalid request, and like JobRemoval::collect_garbage(). If a
/// later step fails, the others still run, and the response is marked as unfinished.
[[nodiscard]] wire::CollectGarbageResponse clean_up(Coordinator& coordinator,
                                                    FileStore& files,
                                                    const wire::CollectGarbageRequest& request);

}  // namespace gradmill::coordinator
