// Turns --state-dir, --database and --blobs into a StoreLocation.
#pragma once

#include <string>

#include "base/program/arguments.h"
#include "coordinator/store/store.h"

namespace gradmill::coordinator {

/// Reads the store options; absent options are left empty. Throws Error(kInvalidInput).
[[nodiscard]] StoreLocation read_store_location(const program::Arguments& arguments);

/// Adds --seaweedfs-filer and --seaweedfs-master, if given. Throws Error(kInvalidInput).
void read_seaweedfs_urls(const program::Arguments& arguments, StoreLocation& location);

/// Fills in the per-user default state directory if one is needed, and creates its parent.
/// Call it before other threads start. Throws Error(kInvalidInput) if HOME is not set.
[[nodiscard]] StoreLocation with_default_directory(StoreLocation location);

/// Describes a store for the user, without credentials.
[[nodiscard]] std::string describe_store(const StoreLocation& location);

}  // namespace gradmill::coordinator
