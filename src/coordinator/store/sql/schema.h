// The tables and their migrations.
#pragma once

#include <array>
#include <cstdint>

#include "coordinator/store/sql/document_table.h"

namespace gradmill::coordinator::storage {

/// The document tables. Each comment gives the name, the number (unless always 0) and the content.
namespace schema {

inline constexpr DocumentTable kJobs("jobs");               ///< Job, order of submission: JobAdded.
inline constexpr DocumentTable kProgress("progress");       ///< Job: JobProgress.
inline constexpr DocumentTable kRounds("rounds");           ///< Job, round: RoundReport.
inline constexpr DocumentTable kRoundTasks("round_tasks");  ///< Job, round: its TaskReports.
inline constexpr DocumentTable kEvents("events");           ///< Job, sequence number: JobEvent.
inline constexpr DocumentTable kEntries("entries");         ///< Job, key: job::Entry.
inline constexpr DocumentTable kOutputs("outputs");         ///< Job, key: BlobRef.
inline constexpr DocumentTable kModels("models");           ///< Model, version: ModelVersion.
inline constexpr DocumentTable kAliases("aliases");         ///< Model: ModelAliases.
inline constexpr DocumentTable kNodes("nodes");             ///< Hash of the address: StoredNode.
inline constexpr DocumentTable kCalls("calls");             ///< Its hash, time: an idempotency key.
inline constexpr DocumentTable kSettings("settings");       ///< Setting: its value.
inline constexpr DocumentTable kAccounts("accounts");       ///< Empty: all accounts.
inline constexpr DocumentTable kCredentials("credentials");   ///< Its name: wire::Credential.
inline constexpr DocumentTable kAudit("audit");               ///< Partition, line number: line.
inline constexpr DocumentTable kFiles("files");               ///< File, version: FileVersion.
inline constexpr DocumentTable kFileExtents("file_extents");  ///< File, version: its FileExtents.
inline constexpr DocumentTable kFileNames("file_names");      ///< File: its last version number.
inline constexpr DocumentTable kFileCalls("file_calls");      ///< Key's hash, time: FileVersions.
inline constexpr DocumentTable kBlobRefs("blob_refs");        ///< Owner, index: a blob's digest.

/// The tables that a backup copies.
inline constexpr std::array kDocumentTables = {
    kJobs,   kProgress, kRounds,      kRoundTasks, kEvents,    kEntries,  kOutputs,
    kModels, kAliases,  kNodes,       kCalls,      kSettings,  kAccounts, kCredentials,
    kAudit,  kFiles,    kFileExtents, kFileNames,  kFileCalls, kBlobRefs};

}  // namespace schema

inline constexpr std::int64_t kSchemaVersion = 6;
/// That of release 0.3, the oldest that can be migrated.
inline constexpr std::int64_t kOldestSchemaVersion = 4;

/// Throws Error(kInvalidInput) unless `version` is from kOldestSchemaVersion to kSchemaVersion.
void check_schema_version(const DatabaseName& name, std::int64_t version);

/// Returns the schema version, or 0 for an empty database. Throws Error(kInvalidInput) if the
/// database belongs to another application or to an unsupported version.
[[nodiscard]] std::int64_t read_schema_version(SqlConnection& sql);

/// Creates the tables or applies the pending migrations, in one transaction. Several processes may
/// call it at once.
void migrate(SqlConnection& sql);

}  // namespace gradmill::coordinator::storage
