#include "coordinator/store/sql/schema.h"

#include <algorithm>
#include <span>

#include <fmt/core.h>

#include "base/random_id.h"

namespace gradmill::coordinator::storage {
namespace {

void migration_1(SqlConnection& sql) {
  sql.query(
      "CREATE TABLE gradmill (schema_version BIGINT NOT NULL, store_id TEXT NOT NULL,"
      " has_marker BIGINT NOT NULL, epoch BIGINT NOT NULL, leader TEXT NOT NULL,"
      " lease_expires_ms BIGINT NOT NULL)");
  sql.query("INSERT INTO gradmill VALUES (1, $1, 0, 0, '', 0)", {random_id(16)});
  sql.query(
      fmt::format("CREATE TABLE blobs (digest {0} NOT NULL PRIMARY KEY, bytes BIGINT NOT NULL,"
                  " object_key TEXT UNIQUE, data {0})",
                  sql.bytes_type()));
  for (const char* const table : {"jobs",
                                  "progress",
                                  "rounds",
                                  "round_tasks",
                                  "events",
                                  "entries",
                                  "outputs",
                                  "models",
                                  "aliases",
                                  "nodes",
                                  "calls",
                                  "settings",
                                  "accounts",
                                  "audit",
                                  "uploads",
                                  "blob_refs"}) {
    DocumentTable(table).create(sql);
  }
  sql.query("CREATE INDEX jobs_by_order ON jobs (number)");
  sql.query("CREATE INDEX calls_by_time ON calls (number)");
  sql.query("CREATE INDEX blob_refs_by_digest ON blob_refs (content)");
}

/// Adds the file store. It replaces the uploaded tables of schema 1, which no release has used.
void migration_2(SqlConnection& sql) {
  for (const char* const table : {"files", "file_extents", "file_names", "file_calls"}) {
    DocumentTable(table).create(sql);
  }
  sql.query("CREATE INDEX files_by_name ON files ((CAST(name AS " + sql.bytes_type() + ")))");
  sql.query("CREATE INDEX file_calls_by_time ON file_calls (number)");
  sql.query("DROP TABLE uploads");
  sql.query("DELETE FROM blob_refs WHERE substr(name, 1, 7) = $1", {std::string("upload/")});
}

/// Adds join tokens and issued certificates.
void migration_3(SqlConnection& sql) { DocumentTable("credentials").create(sql); }

/// Keeps version 0.2 away from the documents that upgrade_jobs() rewrites, and orders the
/// audit log across its partitions.
void migration_4(SqlConnection& sql) {
  sql.query("CREATE INDEX IF NOT EXISTS audit_by_order ON audit (number)");
}

/// Keeps version 0.3 away from jobs whose inputs and output it would ignore, and deletes the times
/// of deletion from which it guessed a job's inputs.
void migration_5(SqlConnection& sql) { sql.query("DELETE FROM file_names WHERE number > 0"); }

// Never change a released migration; append a new one.
constexpr std::array kMigrations = {
    &migration_1, &migration_2, &migration_3, &migration_4, &migration_5};
static_assert(std::ssize(kMigrations) == kSchemaVersion);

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

void migrate(SqlConnection& sql, std::int64_t target) {
  const std::int64_t version = read_schema_version(sql);
  if (version >= target) {
    return;
  }
  if (version == 0) {
    sql.initialize();
  }
  sql.begin_write();
  const auto applied = static_cast<std::size_t>(read_schema_version(sql));  // Now under the lock.
  for (const auto migration :
       std::span(kMigrations).first(static_cast<std::size_t>(target)).subspan(applied)) {
    migration(sql);
  }
  sql.query("UPDATE gradmill SET schema_version = $1", {target});
  sql.commit();
}

}  // namespace gradmill::coordinator::storage
