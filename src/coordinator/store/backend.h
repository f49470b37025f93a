// Opens a database and the blob store that belongs to it.
#pragma once

#include <memory>
#include <string>

#include "coordinator/store/blob_catalog.h"
#include "coordinator/store/lease.h"
#include "coordinator/store/sql/database.h"
#include "coordinator/store/store.h"

namespace gradmill::coordinator::storage {

/// The parts of an open store.
struct Backend {
  DatabaseName name;
  std::string id;              ///< Identifies the cluster, and is the namespace of its objects.
  std::string blob_directory;  ///< Empty with S3.
  std::unique_ptr<Database> database{};
  std::unique_ptr<Lease> lease{};
  std::unique_ptr<BlobCatalog> blobs{};
};

enum class OpenMode {
  kCreate,    ///< Creates or migrates the store as needed.
  kExisting,  ///< Requires a store with the current schema.
};

/// Opens a store without taking its lease. Throws Error(kInvalidInput) as open_store() does.
[[nodiscard]] Backend open_backend(const StoreLocation& location, OpenMode mode);

}  // namespace gradmill::coordinator::storage
