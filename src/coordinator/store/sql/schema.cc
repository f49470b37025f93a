#include "coordinator/store/sql/schema.h"

#include <algorithm>
#include <span>

#include <fmt/core.h>

#include "base/random_id.h"

namespace gradmill::coordinator::storage {
namespace {

/// Creates the tables of release 0.3.
void create_tables(SqlConnection& sql) {
  sql.query(
      "CREATE TABLE gradmill (schema_version BIGINT NOT NULL, store_id TEXT NOT NULL,"
      " has_marker BIGINT NOT NULL, epoch BIGINT NOT NULL, leader TEXT NOT NULL,"
      " lease_expires_ms BIGINT NOT NULL)");
  sql.query("INSERT INTO gradmill VALUES ($1, $2, 0, 0, '', 0)",
            {kOldestSchemaVersion, random_id(16)});
  sql.query(
      fmt::format("CREATE TABLE blobs (digest {0} NOT NULL PRIMARY KEY, bytes BIGINT NOT NULL,"
                  " object_key TEXT UNIQUE, data {0})",
                  sql.bytes_type()));
  for (const char* const table :
       {"jobs",    "progress",     "rounds",     "round_tasks", "events",
        "entries", "outputs",      "models",     "aliases",     "nodes",
        "calls",   "settings",     "accounts",   "audit",       "blob_refs",
        "files",   "file_extents", "file_names", "file_calls",  "credentials"}) {
    DocumentTable(table).create(sql);
  }
  sql.query("CREATE INDEX jobs_by_order ON jobs (number)");
  sql.query("CREATE INDEX calls_by_time ON calls (number)");
  sql.query("CREATE INDEX blob_refs_by_digest ON blob_refs (content)");
  sql.query("CREATE INDEX files_by_name ON files ((CAST(name AS " + sql.bytes_type() + ")))");
  sql.query("CREATE INDEX file_calls_by_time ON file_calls (number)");
  sql.query("CREATE INDEX audit_by_order ON audit (number)");
}

/// Keeps version 0.3 away from jobs whose inputs and output it would ignore, and deletes the times
/// of deletion from which it guessed a job's inputs.
void migration_5(SqlConnection& sql) { sql.query("DELETE FROM file_names WHERE number > 0"); }

/// Keeps version 0.4 away from models that it cannot read, and from runs that it would expire.
void migration_6(SqlConnection& /*sql*/) {}

// Never change a released migration; append a new one.
constexpr std::array kMigrations = {&migration_5, &migration_6};
static_assert(kOldestSchemaVersion + std::ssize(kMigrations) == kSchemaVersion);

}  // namespace

void check_schema_version(const DatabaseName& name, std::int64_t version) {
  if (version > kSchemaVersion) {
    throw name.refusal(
        fmt::format("has schema version {}, but this gradmill supports only versions up to {}",
                    version,
                    kSchemaVersion),
        "upgrade gradmill");
  }
  if (version < 1) {
    throw name.corrupt("invalid schema version");
  }
  if (version < kOldestSchemaVersion) {
    throw name.refusal(
        "was written by gradmill 0.2, which this version cannot read",
        "convert it by starting a coordinator of gradmill 0.3 on it (after restoring "
        "it, if it is a backup)");
  }
}

std::int64_t read_schema_version(SqlConnection& sql) {
  const SqlRows tables = sql.table_names();
  if (tables.empty()) {
    return 0;
  }
  if (std::ranges::none_of(tables,
                           [](const SqlRow& row) { return row[0].string() == "gradmill"; })) {
    throw sql.name().refusal("contains tables that gradmill did not create, such as " +
                             tables[0][0].string());
  }
  const std::int64_t version = sql.query_row("SELECT schema_version FROM gradmill")[0].integer();
  check_schema_version(sql.name(), version);
  return version;
}

void migrate(SqlConnection& sql) {
  const std::int64_t version = read_schema_version(sql);
  if (version == kSchemaVersion) {
    return;
  }
  if (version == 0) {
    sql.initialize();
  }
  sql.begin_write();
  if (read_schema_version(sql) == 0) {  // Now under the lock.
    create_tables(sql);
  }
  const auto applied = static_cast<std::size_t>(read_schema_version(sql) - kOldestSchemaVersion);
  for (const auto migration : std::span(kMigrations).subspan(applied)) {
    migration(sql);
  }
  sql.query("UPDATE gradmill SET schema_version = $1", {kSchemaVersion});
  sql.commit();
}

}  // namespace gradmill::coordinator::storage
