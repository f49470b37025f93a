// The folder `tables` of the state folder. Each file has a line "GMTABLE1 NAME" and then the bytes
// that were uploaded, and is called by the SHA-256 of it all.
#pragma once

#include <memory>
#include <string>

#include "coordinator/ports/table_store.h"
#include "coordinator/store/files/file_system.h"

namespace gradmill::coordinator {

/// Removes what is left of uploads that a crash cut short. The process must hold the state folder.
[[nodiscard]] std::unique_ptr<TableStore> open_table_files(const std::string& state_folder,
                                                           FileSystem& files = real_file_system());

}  // namespace gradmill::coordinator
