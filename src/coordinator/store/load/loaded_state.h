// What is found in a state folder at the start.
#pragma once

#include <cstdint>
#include <memory>
#include <set>

#include "coordinator/ports/job_store.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/store_entry.h"

namespace gradmill::coordinator {

/// All that loading gives and keeps.
struct LoadedState {
  StoredState state;
  StoreIndex index;
  std::unique_ptr<Database> database;
  std::set<std::uint64_t> models_removed;  ///< Versions that were being removed, by number.
  std::set<std::uint64_t> left_behind;     ///< Removed jobs of which there may be rows, by number.
};

}  // namespace gradmill::coordinator
