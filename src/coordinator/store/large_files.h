// Which records make large files, and what is large in them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "coordinator/core/record.h"
#include "coordinator/store/files/ahead_files.h"

namespace gradmill::coordinator {

/// What the record adds to files beside its job's blobs, but for texts.
[[nodiscard]] std::uint64_t large_bytes(const Record& record);

/// Of records that are of one job, in order: of its weights, the last ones.
[[nodiscard]] std::vector<LargeFile> large_files_of(std::span<const Record> records);

}  // namespace gradmill::coordinator
