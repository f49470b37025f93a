#include "coordinator/store/backend.h"

#include <array>

#include <fmt/core.h>

#include "coordinator/store/sql/postgresql.h"
#include "coordinator/store/sql/schema.h"
#include "coordinator/store/sql/sqlite.h"
#include "coordinator/store/state_directory.h"

namespace gradmill::coordinator::storage {
namespace {

/// Generous, because deleting a long job's history is one statement. TCP detects partitions sooner.
constexpr std::chrono::seconds kStatementTimeout{120};

/// The object `gradmill/STORE_ID` marks a blob store as belonging to one database.
constexpr const char* kMarkerNamespace = "gradmill";

/// Makes all checks before it creates anything. Creation can be interrupted at any step, and
/// several coordinators can attempt it at once.
class BackendOpener {
 public:
  explicit BackendOpener(const StoreLocation& location)
      : location_(location),
        directory_(location.state_directory),
        name_(is_sqlite() ? directory_.name() : postgresql_name(location.database)),
        blob_location_(location.blobs.empty() ? directory_.blobs_path() : location.blobs),
        database_(std::make_unique<Database>(
            is_sqlite() ? sqlite_connector(directory_.database_path(), name_)
                        : postgresql_connector(location.database, kStatementTimeout),
            [directory = database_directory()] {
              if (!directory.empty()) {
                adjust_ballast(directory);
              }
            })) {}

  Backend open(OpenMode mode) && {
    if (uses_directory()) {
      directory_.check();
    }
    release_ballast_if_full(database_directory());
    inspect_database();
    if (version_ > 0) {
      database_->unfenced_writer()->check_integrity();
    }
    if (mode == OpenMode::kExisting && !has_marker_) {
      throw name_.refusal("contains no gradmill store");
    }
    if (mode == OpenMode::kExisting && version_ < kSchemaVersion) {
      throw name_.refusal("has an older schema", "start a coordinator to migrate it");
    }
    std::unique_ptr<blob::BlobStore> objects = has_marker_ ? open_objects() : create();
    if (objects == nullptr || !objects->has(marker_key())) {
      throw invalid_input(
          fmt::format("the blob store {} does not belong to {}; give every coordinator the --blobs "
                      "that the store was created with, or restore a backup into a new {}",
                      blob_location_,
                      name_.text(),
                      name_.option));
    }
    migrate(*database_->unfenced_writer());
    if (uses_directory()) {
      directory_.make_private();
    }
    Backend backend{.name = name_, .id = id_, .blob_directory = is_remote() ? "" : blob_location_};
    backend.lease = is_sqlite() ? make_file_lease(*database_, location_.state_directory)
                                : make_postgresql_lease(*database_, location_.database);
    backend.blobs = std::make_unique<BlobCatalog>(
        *database_,
        std::move(objects),
        id_,
        std::make_unique<StoreDisks>(database_directory(), backend.blob_directory));
    backend.database = std::move(database_);
    return backend;
  }

 private:
  [[nodiscard]] bool is_sqlite() const { return location_.database.empty(); }
  [[nodiscard]] bool is_remote() const { return location_.blobs.contains("://"); }
  [[nodiscard]] bool uses_directory() const { return is_sqlite() || location_.blobs.empty(); }
  [[nodiscard]] std::string database_directory() const {
    return is_sqlite() ? location_.state_directory : "";
  }
  [[nodiscard]] std::string marker_key() const { return kMarkerNamespace + ("/" + id_); }

  void inspect_database() {
    if (!is_sqlite() || path_exists(directory_.database_path())) {
      inspect(*database_->unfenced_writer());
    }
  }

  void inspect(SqlConnection& sql) {
    version_ = read_schema_version(sql);
    if (version_ > 0) {
      const SqlRow row = sql.query_row("SELECT store_id, has_marker FROM gradmill");
      id_ = row[0].string();
      has_marker_ = row[1].integer() != 0;
      if (id_.empty() || id_.find_first_not_of("0123456789abcdef") != std::string::npos) {
        throw name_.corrupt("invalid store id");
      }
    }
  }

  /// Returns null instead of creating a missing directory.
  [[nodiscard]] std::unique_ptr<blob::BlobStore> open_objects() const {
    return is_remote() || path_exists(blob_location_) ? blob::open_blob_store(blob_location_)
                                                      : nullptr;
  }

  void check_unclaimed(blob::BlobStore& objects) {
    const std::vector<blob::ObjectInfo> markers = objects.list(kMarkerNamespace);
    inspect_database();  // Another coordinator may just have created the store.
    for (const blob::ObjectInfo& marker : markers) {
      if (marker.key != marker_key()) {
        throw invalid_input(
            fmt::format("the blob store {} belongs to a database that is missing or was not given; "
                        "check {}, or use a new {} and restore a backup if the database is lost",
                        blob_location_,
                        name_.option,
                        location_.blobs.empty() ? "--state-dir" : "--blobs"));
      }
    }
  }

  std::unique_ptr<blob::BlobStore> create() {
    std::unique_ptr<blob::BlobStore> objects = open_objects();
    if (objects != nullptr) {
      check_unclaimed(*objects);
    }
    if (uses_directory()) {
      directory_.create();
    }
    if (is_sqlite()) {
      directory_.create_database();
    }
    if (objects == nullptr) {
      objects = blob::open_blob_store(blob_location_);
    }
    const PooledConnection sql = database_->unfenced_writer();
    migrate(*sql);
    sql->begin_write();
    inspect(*sql);
    if (!has_marker_) {
      objects->put(std::array{blob::Object{marker_key(), make_blob(id_ + "\n")}});
      sql->query("UPDATE gradmill SET has_marker = 1");
    }
    sql->commit();
    return objects;
  }

  const StoreLocation& location_;
  const StateDirectory directory_;
  const DatabaseName name_;
  const std::string blob_location_;
  std::unique_ptr<Database> database_;
  // Set by inspect().
  std::int64_t version_ = 0;
  std::string id_;
  bool has_marker_ = false;
};

}  // namespace

Backend open_backend(const StoreLocation& location, OpenMode mode) try {
  return BackendOpener(location).open(mode);
} catch (const Error& error) {
  throw invalid_input(error.log_message());
}

}  // namespace gradmill::coordinator::storage
