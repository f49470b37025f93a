// The implementations of the storage ports. They must not outlive their Backend.
#pragma once

#include <cstdint>
#include <memory>

#include "coordinator/store/backend.h"

namespace gradmill::coordinator::storage {

[[nodiscard]] std::unique_ptr<JobStore> make_job_store(const Backend& backend,
                                                       std::uint32_t keep_jobs);
[[nodiscard]] std::unique_ptr<AccountStore> make_account_store(const Backend& backend);
[[nodiscard]] std::unique_ptr<AuditStore> make_audit_store(const Backend& backend);
[[nodiscard]] std::unique_ptr<CredentialStore> make_credential_store(const Backend& backend);
[[nodiscard]] std::unique_ptr<FileStore> make_file_store(const Backend& backend,
                                                         const StoreLocation& location);

/// Adds a version with the content of `chunks`, which must be objects, in a write transaction.
[[nodiscard]] FileRef add_file_version(SqlConnection& sql,
                                       const std::string& name,
                                       std::span<const BlobRef> chunks);

/// Implements Store::update_authority().
[[nodiscard]] std::string update_authority(
    const Backend& backend, const std::function<std::string(const std::string&)>& update);

}  // namespace gradmill::coordinator::storage
