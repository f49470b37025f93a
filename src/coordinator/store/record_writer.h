// Applies journal records to the tables.
#pragma once

#include <span>

#include "coordinator/scheduler/record.h"
#include "coordinator/store/blob_catalog.h"

namespace gradmill::coordinator::storage {

/// Implements JobStore::commit(). Records about unknown jobs are ignored.
void commit_records(BlobCatalog& catalog, std::span<const Record> records);

}  // namespace gradmill::coordinator::storage
