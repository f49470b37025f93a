// The interface that hides the differences between SQLite and PostgreSQL.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"

namespace gradmill::coordinator::storage {

/// A parameter or result value: an integer or a string of arbitrary bytes. NULL reads as empty.
class SqlValue {
 public:
  // NOLINTBEGIN(google-explicit-constructor): parameter lists are written as {job, round}.
  SqlValue(std::integral auto number) : value_(static_cast<std::int64_t>(number)) {}
  SqlValue(std::string bytes) : value_(std::move(bytes)) {}
  // NOLINTEND(google-explicit-constructor)

  [[nodiscard]] bool is_integer() const { return std::holds_alternative<std::int64_t>(value_); }
  /// Returns the integer, or 0 for a string.
  template <std::integral T = std::int64_t>
  [[nodiscard]] T integer() const {
    return is_integer() ? static_cast<T>(std::get<std::int64_t>(value_)) : 0;
  }
  /// Returns the string, or the integer in decimal.
  [[nodiscard]] std::string string() const {
    return is_integer() ? std::to_string(integer()) : std::get<std::string>(value_);
  }

 private:
  std::variant<std::int64_t, std::string> value_;
};

using SqlRow = std::vector<SqlValue>;
using SqlRows = std::vector<SqlRow>;

/// Names a database in error messages. Its location appears in the log, but is not sent to peers.
struct DatabaseName {
  std::string noun;      ///< For example "the state directory".
  std::string location;  ///< A path or an address, without credentials.
  std::string option{};  ///< The command-line option that selects it; empty for a backup file.

  [[nodiscard]] std::string text() const { return noun + " " + location; }
  /// Returns an error whose message is the name followed by `predicate`.
  [[nodiscard]] Error error(ErrorCode code, const std::string& predicate) const;
  /// Returns an Error(kInvalidInput) that suggests `remedy`, if any, or another location.
  [[nodiscard]] Error refusal(const std::string& predicate, const std::string& remedy = "") const;
  [[nodiscard]] Error corrupt(const std::string& detail) const;
  /// Describes ENOSPC, EDQUOT or EFBIG.
  [[nodiscard]] Error disk_full(int error_number) const;
};

/// Converts a failure at start-up to Error(kInvalidInput), unless a retry may succeed.
[[nodiscard]] Error as_startup_error(const Error& error);

/// A connection to a database. Not thread-safe.
///
/// Methods throw Error(kUnavailable) if a retry may succeed, and Error(kFailed) otherwise.
class SqlConnection {
 public:
  explicit SqlConnection(DatabaseName name) : name_(std::move(name)) {}
  virtual ~SqlConnection() = default;

  [[nodiscard]] const DatabaseName& name() const { return name_; }
  /// Runs one statement, whose parameters are written $1, $2 and so on, and returns all its rows.
  SqlRows query(const std::string& sql, const SqlRow& parameters = {}) {
    return execute(sql, parameters);
  }
  /// Runs a statement that must return exactly one row.
  [[nodiscard]] SqlRow query_row(const std::string& sql, const SqlRow& parameters = {});

  /// Begins a read-only transaction that sees one snapshot.
  virtual void begin_read() = 0;
  /// Begins a transaction that excludes all other write transactions, in any process.
  virtual void begin_write() = 0;
  void commit() { query("COMMIT"); }
  /// Rolls back any open transaction. Returns false if the connection is broken.
  [[nodiscard]] virtual bool recycle() noexcept = 0;

  /// Takes a shared lock that marks a running backup, until the connection is closed.
  virtual void hold_backup_lock() = 0;
  /// Returns whether any process holds the backup lock. Requires a write transaction.
  [[nodiscard]] virtual bool is_backup_running() = 0;

  /// Returns the column type for byte strings.
  [[nodiscard]] virtual std::string bytes_type() const = 0;
  /// Returns one row with the name of each table.
  [[nodiscard]] virtual SqlRows table_names() = 0;
  /// Returns the space that the tables and indexes take, in bytes.
  [[nodiscard]] virtual std::int64_t size_bytes() = 0;

  // Maintenance that an embedded database needs and a server does by itself.

  /// Chooses the file format of a database that has no tables yet.
  virtual void initialize() {}
  /// Throws if the database's internal structure is corrupt.
  virtual void check_integrity() {}
  /// Returns unused space to the file system.
  virtual void shrink() {}

 private:
  virtual SqlRows execute(const std::string& sql, const SqlRow& parameters) = 0;

  DatabaseName name_;
};

/// Opens a new connection.
using SqlConnector = std::function<std::unique_ptr<SqlConnection>()>;

}  // namespace gradmill::coordinator::storage
