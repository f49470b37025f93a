#include "coordinator/store/sql/sqlite.h"

#include <sqlite3.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <unordered_map>

#include <sys/file.h>

#include "base/descriptor.h"
#include "base/disk_space.h"

namespace gradmill::coordinator::storage {
namespace {

class SqliteConnection final : public SqlConnection {
 public:
  SqliteConnection(const std::filesystem::path& path, const DatabaseName& database_name)
      : SqlConnection(database_name), directory_(path.parent_path()) {
    sqlite3* handle = nullptr;
    const int result = sqlite3_open_v2(
        path.c_str(), &handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
    handle_.reset(handle);
    check(result);
    sqlite3_extended_result_codes(handle, 1);
    sqlite3_busy_timeout(handle, kBusyTimeoutMs);
    run_script(
        "PRAGMA trusted_schema = OFF; PRAGMA synchronous = FULL; PRAGMA secure_delete = FAST;"
        "PRAGMA temp_store = MEMORY; PRAGMA journal_size_limit = 8388608");
  }

  void begin_read() override { query("BEGIN"); }

  void begin_write() override {
    // SQLite would go on committing to a deleted file.
    int has_moved = 0;
    sqlite3_file_control(handle_.get(), "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
    if (has_moved != 0) {
      throw name().error(ErrorCode::kFailed, "was removed or replaced: restart the coordinator");
    }
    query("BEGIN IMMEDIATE");
  }

  [[nodiscard]] bool recycle() noexcept override {
    return sqlite3_get_autocommit(handle_.get()) != 0 ||
           sqlite3_exec(handle_.get(), "ROLLBACK", nullptr, nullptr, nullptr) == SQLITE_OK;
  }

  void hold_backup_lock() override {
    backup_lock_ = open_directory();
    if (::flock(backup_lock_.get(), LOCK_SH) != 0) {
      throw unusable(std::generic_category().message(errno));
    }
  }

  [[nodiscard]] bool is_backup_running() override {
    const Descriptor directory = open_directory();
    return ::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  }

  [[nodiscard]] std::string bytes_type() const override { return "BLOB"; }

  [[nodiscard]] SqlRows table_names() override {
    return query("SELECT name FROM sqlite_schema WHERE type = 'table'");
  }

  [[nodiscard]] std::int64_t size_bytes() override {
    const auto pragma = [&](const std::string& key) {
      return query_row("PRAGMA " + key)[0].integer();
    };
    return (pragma("page_count") - pragma("freelist_count")) * pragma("page_size");
  }

  void initialize() override {
    run_script("PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL");
  }

  void check_integrity() override {
    if (query("PRAGMA integrity_check(1)").at(0)[0].string() != "ok") {
      throw name().corrupt("SQLite's integrity check failed");
    }
  }

  void shrink() override {
    // Moved pages pass through the write-ahead log, so one large step could fill the disk.
    const std::string step = "PRAGMA incremental_vacuum(" + std::to_string(kPagesPerVacuum) +
                             "); PRAGMA wal_checkpoint(PASSIVE)";
    if (std::int64_t pages = query_row("PRAGMA freelist_count")[0].integer();
        pages > kFreePagesKept) {
      for (; pages > 0; pages -= kPagesPerVacuum) {
        run_script(step.c_str());
      }
    }
  }

 private:
  static constexpr int kBusyTimeoutMs = 5000;
  static constexpr int kFreePagesKept = 256;
  static constexpr int kPagesPerVacuum = 512;

  using Statement = std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>;

  SqlRows execute(const std::string& sql, const SqlRow& parameters) override {
    const Statement statement(prepare(sql), sqlite3_reset);
    int index = 0;
    for (const SqlValue& parameter : parameters) {
      check(bind_parameter(statement.get(), ++index, parameter));
    }
    SqlRows rows;
    while (check(sqlite3_step(statement.get())) == SQLITE_ROW) {
      SqlRow& row = rows.emplace_back();
      for (int column = 0; column < sqlite3_column_count(statement.get()); ++column) {
        row.push_back(column_value(statement.get(), column));
      }
    }
    return rows;
  }

  /// Returns the prepared statement for `sql` from the cache.
  sqlite3_stmt* prepare(const std::string& sql) {
    Statement& cached = statements_.try_emplace(sql, nullptr, sqlite3_finalize).first->second;
    if (cached == nullptr) {
      std::string numbered = sql;
      std::replace(numbered.begin(), numbered.end(), '$', '?');
      sqlite3_stmt* statement = nullptr;
      check(sqlite3_prepare_v2(handle_.get(), numbered.c_str(), -1, &statement, nullptr));
      cached.reset(statement);
    }
    return cached.get();
  }

  /// Printable ASCII is bound as text, so that it matches string literals in the sqlite3 shell.
  static int bind_parameter(sqlite3_stmt* statement, int index, const SqlValue& value) {
    if (value.is_integer()) {
      return sqlite3_bind_int64(statement, index, value.integer());
    }
    const std::string bytes = value.string();
    const auto copy = SQLITE_TRANSIENT;  // NOLINT(performance-no-int-to-ptr)
    return std::ranges::all_of(bytes, [](char byte) { return byte >= ' ' && byte <= '~'; })
               ? sqlite3_bind_text64(
                     statement, index, bytes.data(), bytes.size(), copy, SQLITE_UTF8)
               : sqlite3_bind_blob64(statement, index, bytes.data(), bytes.size(), copy);
  }

  static SqlValue column_value(sqlite3_stmt* statement, int column) {
    if (sqlite3_column_type(statement, column) == SQLITE_INTEGER) {
      return sqlite3_column_int64(statement, column);
    }
    const auto* const data = static_cast<const char*>(sqlite3_column_blob(statement, column));
    const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement, column));
    return data == nullptr ? std::string() : std::string(data, size);
  }

  void run_script(const char* sql) {
    check(sqlite3_exec(handle_.get(), sql, nullptr, nullptr, nullptr));
  }

  [[nodiscard]] Descriptor open_directory() const {
    Descriptor directory(::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.get() < 0) {
      throw unusable(std::generic_category().message(errno));
    }
    return directory;
  }

  /// Returns `result`, or throws if it is an error code.
  int check(int result) {
    switch (result & 0xff) {
      case SQLITE_OK:
      case SQLITE_ROW:
      case SQLITE_DONE:
        return result;
      case SQLITE_FULL:
        throw OutOfDiskSpace(name().disk_full(ENOSPC));
      case SQLITE_IOERR:
        throw io_error(result);
      case SQLITE_ERROR:  // A table or column is missing.
      case SQLITE_CORRUPT:
      case SQLITE_NOTADB:
        throw name().corrupt(sqlite3_errmsg(handle_.get()));
      case SQLITE_BUSY:
        throw name().error(ErrorCode::kUnavailable, "is locked by another process");
      default:
        throw unusable(sqlite3_errmsg(handle_.get()));
    }
  }

  [[nodiscard]] Error io_error(int result) const {
    // After a failed commit, only SQLite's file objects have the system's error code.
    int file_errno = 0;
    sqlite3_file_control(handle_.get(), "main", SQLITE_FCNTL_LAST_ERRNO, &file_errno);
    int log_errno = 0;
    sqlite3_file* log = nullptr;
    sqlite3_file_control(
        handle_.get(), "main", SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&log));
    if (log != nullptr && log->pMethods != nullptr && log->pMethods->xFileControl != nullptr) {
      log->pMethods->xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &log_errno);
    }
    for (const int cause : {sqlite3_system_errno(handle_.get()), log_errno, file_errno}) {
      if (cause == ENOSPC || cause == EDQUOT || cause == EFBIG) {
        return name().disk_full(cause);
      }
    }
    return result == SQLITE_IOERR_SHMSIZE ? name().disk_full(ENOSPC)
                                          : unusable(sqlite3_errstr(result));
  }

  [[nodiscard]] Error unusable(const std::string& cause) const {
    return name().error(ErrorCode::kFailed, "cannot be used: " + cause);
  }

  std::filesystem::path directory_;
  Descriptor backup_lock_;
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> handle_{nullptr, sqlite3_close};
  std::unordered_map<std::string, Statement> statements_;
};

}  // namespace

SqlConnector sqlite_connector(const std::string& path, const DatabaseName& name) {
  // SQLite never interprets an absolute path as a URI.
  return [file = std::filesystem::absolute(path), name] {
    return std::make_unique<SqliteConnection>(file, name);
  };
}

}  // namespace gradmill::coordinator::storage
