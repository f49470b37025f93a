// The folder `users` of the state folder: `accounts`, `reserve`, `audit.log`, `audit.1.log` and
// older logs. It is made with its first file.
#pragma once

#include <memory>
#include <string>

#include "coordinator/ports/account_store.h"
#include "coordinator/store/files/file_system.h"

namespace gradmill::coordinator {

// The process must hold the state folder.
[[nodiscard]] std::unique_ptr<AccountStore> open_account_file(
    const std::string& state_folder, FileSystem& files = real_file_system());
[[nodiscard]] std::unique_ptr<AuditStore> open_audit_files(const std::string& state_folder);

}  // namespace gradmill::coordinator
