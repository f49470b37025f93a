// A backup is an SQLite file with a copy of each document table, the referenced blobs in chunks,
// and a manifest. Rows have checksums, blobs have digests, and the manifest detects missing rows.
#include "coordinator/store/backup.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <set>

#include "base/disk_space.h"
#include "base/event_log.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "base/random_id.h"
#include "coordinator/store/backend.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/sql/schema.h"
#include "coordinator/store/sql/sqlite.h"
#include "coordinator/store/state_directory.h"

namespace gradmill::coordinator {
namespace storage {
namespace {

constexpr DocumentTable kBackupManifest("gradmill_backup");  ///< Property: its value.
constexpr DocumentTable kBackupChunks("chunks");             ///< Digest, index: part of the blob.
/// The manifest has one numbered row of this name with the digest of each skipped blob.
constexpr const char* kSkippedProperty = "skipped";
constexpr std::size_t kBackupChunkBytes = 4U << 20U;
/// Larger blobs, such as pretrained models, pass through a temporary file instead of memory.
constexpr std::uint64_t kBackupMemoryBytes = std::uint64_t{64} << 20U;

/// A temporary file that is deleted unless publish() gives it its final name.
class PendingBackup {
 public:
  explicit PendingBackup(const DatabaseName& name)
      : name_(name), temporary_(name.location + "." + random_id(8) + ".tmp") {
    if (path_exists(name.location)) {
      throw name.refusal("already exists");
    }
    const Descriptor file(
        ::open(temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (file.get() < 0) {
      throw name.refusal("cannot be created: " + errno_message());
    }
  }
  PendingBackup(const PendingBackup&) = delete;
  PendingBackup& operator=(const PendingBackup&) = delete;
  ~PendingBackup() { ::unlink(temporary_.c_str()); }

  [[nodiscard]] const std::string& path() const { return temporary_; }

  void publish() const {
    // Neither call replaces an existing file. NFS supports only the second.
    const char* const target = name_.location.c_str();
    if (::renameat2(AT_FDCWD, temporary_.c_str(), AT_FDCWD, target, RENAME_NOREPLACE) != 0 &&
        ::link(temporary_.c_str(), target) != 0) {
      throw name_.refusal("cannot be created: " + errno_message());
    }
    if (!sync_directory(std::filesystem::absolute(target).parent_path())) {
      const std::string cause = errno_message();
      ::unlink(target);
      throw name_.error(ErrorCode::kFailed, "cannot be synced to disk: " + cause);
    }
  }

 private:
  const DatabaseName name_;
  const std::string temporary_;
};

void copy_tables(SqlConnection& source, SqlConnection& target) {
  constexpr std::size_t kBatchRows = 32;
  for (const DocumentTable& table : schema::kDocumentTables) {
    std::vector<Document> batch;
    table.scan(source, [&](const Document& row) {
      batch.push_back(row);
      if (batch.size() == kBatchRows) {
        table.put_all(target, batch);
        batch.clear();
      }
    });
    table.put_all(target, batch);
  }
}

/// Verifies every row, and returns a checksum of all rows.
std::uint64_t checksum_tables(SqlConnection& sql) {
  std::uint64_t sum = 0;
  for (const DocumentTable& table : schema::kDocumentTables) {
    table.scan(sql, [&](const Document& row) { sum += row.checksum(); });
  }
  return sum;
}

/// Returns the digest of each referenced blob that was not skipped, and whether a file uses it.
/// Other blobs that are stored in parts are represented by those parts.
SqlRows referenced_blobs(SqlConnection& backup) {
  return backup.query(
      "SELECT content, max(instr(name, $1) = 1) AS is_chunk FROM blob_refs AS ref"
      " WHERE content NOT IN (SELECT content FROM gradmill_backup WHERE name = $2)"
      " GROUP BY content HAVING is_chunk"
      " OR NOT EXISTS (SELECT 1 FROM blob_refs WHERE name = 'part/' || ref.content)",
      {std::string(owner::kFile), std::string(kSkippedProperty)});
}

/// Returns the owners of the skipped blobs, and of the model files that they are parts of.
std::vector<SkippedItem> skipped_items(SqlConnection& backup) {
  std::set<SkippedItem> items;
  for (const SqlRow& row :
       backup.query("WITH skipped AS (SELECT content FROM gradmill_backup WHERE name = $1)"
                    " SELECT name, number FROM blob_refs WHERE instr(name, 'part/') <> 1"
                    " AND (content IN skipped OR 'part/' || content IN"
                    " (SELECT name FROM blob_refs WHERE content IN skipped))",
                    {std::string(kSkippedProperty)})) {
    const std::string text = row[0].string();
    const std::string prefix = text.substr(0, text.find('/') + 1);
    const std::string name = text.substr(prefix.size());
    if (prefix == owner::kFile) {
      items.insert({"file", name});
    } else if (std::count(owner::kOfJobs.begin(), owner::kOfJobs.end(), prefix) > 0) {
      items.insert({"job", name});
    } else {
      items.insert({"model", name + '@' + row[1].string()});
    }
  }
  return {items.begin(), items.end()};
}

BackupSummary summarize_backup(SqlConnection& backup) {
  const SqlRow bytes = backup.query_row("SELECT sum(length(content)) FROM chunks");
  return {.jobs = schema::kJobs.count(backup),
          .model_versions = schema::kModels.count(backup),
          .blob_bytes = bytes[0].integer<std::uint64_t>(),
          .skipped = skipped_items(backup)};
}

/// The backup may be on the disk of the store.
void require_backup_space(const DatabaseName& name, std::uint64_t bytes) {
  const auto space = disk_space(std::filesystem::absolute(name.location).parent_path().native());
  if (space && !space->fits(bytes)) {
    throw name.error(ErrorCode::kFailed,
                     "is out of disk space (gradmill keeps " +
                         std::to_string(space->reserve() >> 20U) +
                         " MiB in reserve): free some space, or write it to another disk");
  }
}

void write_chunks(SqlConnection& backup, const Blob& whole) {
  require_backup_space(backup.name(), whole.ref.bytes);
  std::int64_t index = 0;
  for (std::size_t offset = 0; offset < whole.ref.bytes; offset += kBackupChunkBytes) {
    kBackupChunks.put(backup,
                      {whole.ref.digest.hex(),
                       index++,
                       std::string(whole.bytes->substr(offset, kBackupChunkBytes))});
  }
}

Blob read_chunks(SqlConnection& backup, const std::string& digest) {
  const bool is_large =
      kBackupChunks.get(backup, digest, kBackupMemoryBytes / kBackupChunkBytes).has_value();
  BlobBuffer buffer = is_large ? BlobBuffer(temporary_directory()) : BlobBuffer();
  std::int64_t index = 0;
  while (const auto chunk = kBackupChunks.get(backup, digest, index++)) {
    buffer.append(*chunk);
  }
  const SharedBytes bytes = buffer.finish();
  Blob whole = {{sha256(*bytes), bytes->size()}, bytes};
  if (whole.ref.digest.hex() != digest) {
    throw backup.name().corrupt("the blob " + digest + " is incomplete");
  }
  return whole;
}

std::uint64_t manifest_value(SqlConnection& backup, const std::string& property) {
  const auto value =
      parse_integer<std::uint64_t>(kBackupManifest.get(backup, property).value_or(""));
  if (!value) {
    throw backup.name().corrupt("its manifest has no " + property);
  }
  return *value;
}

/// With kSkip, returns nullopt also for a permanent read error, such as a bad sector.
std::optional<Blob> read_for_backup(const std::function<std::optional<Blob>()>& read,
                                    OnCorrupt on_corrupt) try {
  return read();
} catch (const CacheError&) {
  throw;
} catch (const Error& error) {
  if (on_corrupt == OnCorrupt::kFail || error.code() != ErrorCode::kFailed) {
    throw;
  }
  log_event({.level = LogLevel::kError, .event = "blob_corrupt", .message = error.log_message()});
  return std::nullopt;
}

BackupSummary dump_store(const Backend& source,
                         SqlConnection& backup,
                         const std::function<void()>& check_cancelled,
                         OnCorrupt on_corrupt) {
  require_backup_space(backup.name(), 0);
  backup.query("PRAGMA journal_mode = MEMORY");  // An incomplete file is discarded anyway.
  backup.begin_write();
  kBackupManifest.create(backup);
  kBackupChunks.create(backup);
  for (const DocumentTable& table : schema::kDocumentTables) {
    table.create(backup);
  }

  const PooledConnection snapshot = source.database->reader();
  snapshot->hold_backup_lock();  // Before the snapshot, so that none of its objects is deleted.
  snapshot->begin_read();
  const std::string epoch = snapshot->query_row("SELECT epoch FROM gradmill")[0].string();
  copy_tables(*snapshot, backup);
  // Leaves out the parts of model files that await collection.
  backup.query(
      "DELETE FROM blob_refs WHERE instr(name, 'part/') = 1"
      " AND substr(name, 6) NOT IN (SELECT content FROM blob_refs)");
  std::int64_t skipped = 0;
  BlobCache buffers({.memory_bytes = 4 * kBackupMemoryBytes});
  for (const SqlRow& row : referenced_blobs(backup)) {
    check_cancelled();
    const std::string digest = row[0].string();
    const auto read = [&] { return source.blobs->read(*snapshot, digest, &buffers); };
    if (const std::optional<Blob> found = read_for_backup(read, on_corrupt)) {
      write_chunks(backup, *found);
      continue;
    }
    kBackupManifest.put(backup, {kSkippedProperty, skipped++, digest});
    if (on_corrupt == OnCorrupt::kFail) {
      const SkippedItem item = skipped_items(backup).back();  // Models come last.
      throw Error(ErrorCode::kFailed,
                  "cannot back up the " + item.kind + " " + plain_line(item.name) +
                      ": its data is missing or corrupt; use --skip-corrupt to save the rest and "
                      "list all damage");
    }
  }
  snapshot->commit();

  kBackupManifest.put(backup, {"schema_version", 0, std::to_string(kSchemaVersion)});
  kBackupManifest.put(backup, {"epoch", 0, epoch});
  kBackupManifest.put(backup, {"checksum", 0, std::to_string(checksum_tables(backup))});
  backup.commit();
  return summarize_backup(backup);
}

/// Opens a backup and verifies all of it.
std::unique_ptr<SqlConnection> open_backup(const DatabaseName& name) try {
  if (::faccessat(AT_FDCWD, name.location.c_str(), R_OK, AT_EACCESS) != 0) {
    throw name.refusal("cannot be read: " + errno_message());
  }
  std::unique_ptr<SqlConnection> backup = sqlite_connector(name.location, name)();
  backup->begin_read();
  backup->check_integrity();
  const auto version = static_cast<std::int64_t>(manifest_value(*backup, "schema_version"));
  check_schema_version(name, version);
  static_assert(kSchemaVersion == 6, "backups of released schemas must be migrated when restored");
  if (checksum_tables(*backup) != manifest_value(*backup, "checksum")) {
    throw name.corrupt("rows are missing");
  }
  kBackupManifest.scan(*backup, [](const Document&) {});
  for (const SqlRow& row : referenced_blobs(*backup)) {
    read_chunks(*backup, row[0].string());
  }
  return backup;
} catch (const Error& error) {
  throw invalid_input(error.log_message());
}

void require_empty(SqlConnection& sql) {
  for (const DocumentTable& table : schema::kDocumentTables) {
    if (table.name() != schema::kSettings.name() && table.count(sql) > 0) {
      throw sql.name().refusal("is not empty");
    }
  }
}

/// The blobs need no pins: only a new leader could collect them, and it would fence the restore.
void restore_blobs(SqlConnection& backup, BlobCatalog& catalog) {
  constexpr std::uint64_t kBatchBytes = 32U << 20U;
  std::vector<Blob> batch;
  const auto store_batch = [&] {
    catalog.commit_whole(batch, [](SqlConnection&) { return HexDigests(); }, Reserve::kLeave);
  };
  std::uint64_t bytes = 0;
  for (const SqlRow& row : referenced_blobs(backup)) {
    if (row[1].integer() != 0) {
      static_cast<void>(catalog.put_object(read_chunks(backup, row[0].string())));
      continue;
    }
    batch.push_back(read_chunks(backup, row[0].string()));
    bytes += batch.back().ref.bytes;
    if (bytes >= kBatchBytes) {
      store_batch();
      batch.clear();
      bytes = 0;
    }
  }
  store_batch();
}

void restore_store(SqlConnection& backup, const Backend& target) {
  require_empty(*target.database->reader());
  // The lease is not renewed. A coordinator that takes it over makes the restore fail cleanly.
  const Election election = target.lease->try_acquire("gradmill restore");
  if (!election.won) {
    throw target.name.refusal("is in use by " + election.leader, "stop that process");
  }
  restore_blobs(backup, *target.blobs);

  const PooledConnection sql = target.database->begin_write();
  require_empty(*sql);
  sql->query("DELETE FROM settings");
  copy_tables(backup, *sql);
  // Event sequence numbers derive from the epoch, so it must continue from the backup's.
  const std::uint64_t epoch = target.database->epoch();
  const SqlRows released = sql->query(
      "UPDATE gradmill SET epoch = $1, lease_expires_ms = 0 WHERE epoch = $2 RETURNING epoch",
      {std::max(epoch, manifest_value(backup, "epoch")), epoch});
  if (released.empty()) {
    throw target.name.refusal("is in use by a coordinator", "stop that process");
  }
  sql->commit();
}

}  // namespace
}  // namespace storage

BackupSummary write_backup(const StoreLocation& location,
                           const std::string& path,
                           const std::function<void()>& check_cancelled,
                           OnCorrupt on_corrupt) try {
  const storage::Backend source = storage::open_backend(location, storage::OpenMode::kExisting);
  const storage::DatabaseName name{"the backup", path};
  const storage::PendingBackup file(name);
  BackupSummary summary = storage::dump_store(
      source, *storage::sqlite_connector(file.path(), name)(), check_cancelled, on_corrupt);
  file.publish();
  return summary;
} catch (const Error& error) {
  throw Error(error.code(), error.log_message());
}

BackupSummary restore_backup(const std::string& path, const StoreLocation& location) try {
  const auto backup = storage::open_backup({"the backup", path});
  storage::restore_store(*backup, storage::open_backend(location, storage::OpenMode::kCreate));
  return storage::summarize_backup(*backup);
} catch (const Error& error) {
  throw Error(error.code(), error.log_message());
}

}  // namespace gradmill::coordinator
