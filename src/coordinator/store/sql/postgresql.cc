#include "coordinator/store/sql/postgresql.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <string_view>

#include <fmt/core.h>
#include <libpq-fe.h>

namespace gradmill::coordinator::storage {
namespace {

// The keys of gradmill's advisory locks: "GM" and a number.
constexpr std::int64_t kWriteLockKey = 0x474d0001;
constexpr std::int64_t kBackupLockKey = 0x474d0002;

/// Makes the server release the locks of a client that is frozen or cut off, and keeps commits
/// durable whatever the server's default is.
constexpr const char* kSessionSettings = R"(
    SELECT set_config('idle_in_transaction_session_timeout', '15s', false),
           set_config('lock_timeout', '20s', false),
           set_config('tcp_keepalives_idle', '5', false),
           set_config('tcp_keepalives_interval', '1', false),
           set_config('tcp_user_timeout', '10s', false),
           set_config('default_transaction_isolation', 'read committed', false),
           set_config('synchronous_commit',
                      replace(current_setting('synchronous_commit'), 'off', 'on'), false))";

/// Uses libpq's asynchronous interface, because the blocking one has no timeout.
class PostgresqlConnection final : public SqlConnection {
 public:
  PostgresqlConnection(const std::string& url, std::chrono::seconds timeout)
      : SqlConnection(postgresql_name(url)), timeout_(timeout) {
    const std::string connect_timeout = std::to_string(std::min(timeout, kConnectTimeout).count());
    // The URL comes last, so that its parameters override these defaults.
    const std::vector<std::pair<const char*, const char*>> options = {
        {"connect_timeout", connect_timeout.c_str()},
        {"keepalives_idle", "5"},
        {"keepalives_interval", "1"},
        {"tcp_user_timeout", "10000"},
        {"target_session_attrs", "read-write"},
        {"fallback_application_name", "gradmill"},
        {"dbname", url.c_str()},
        {nullptr, nullptr}};
    std::vector<const char*> keywords;
    std::vector<const char*> values;
    for (const auto& [keyword, value] : options) {
      keywords.push_back(keyword);
      values.push_back(value);
    }
    handle_.reset(PQconnectdbParams(keywords.data(), values.data(), /*expand_dbname=*/1));
    require(PQstatus(handle_.get()) == CONNECTION_OK && PQsetnonblocking(handle_.get(), 1) == 0);
    PQsetNoticeProcessor(handle_.get(), [](void*, const char*) {}, nullptr);
    query(kSessionSettings);
  }

  void begin_read() override { query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"); }

  void begin_write() override {
    query("BEGIN");
    query("SELECT pg_advisory_xact_lock($1)", {kWriteLockKey});
  }

  [[nodiscard]] bool recycle() noexcept override try {
    const PGTransactionStatusType status = PQtransactionStatus(handle_.get());
    if (status == PQTRANS_INTRANS || status == PQTRANS_INERROR) {
      query("ROLLBACK");
    }
    // An idle connection becomes readable when the server closes it.
    pollfd socket{PQsocket(handle_.get()), POLLIN, 0};
    return PQtransactionStatus(handle_.get()) == PQTRANS_IDLE && ::poll(&socket, 1, 0) == 0;
  } catch (const std::exception&) {
    return false;
  }

  void hold_backup_lock() override {
    query("SET idle_in_transaction_session_timeout = 0");  // The backup's disk may be slow.
    query("SELECT pg_advisory_lock_shared($1)", {kBackupLockKey});
  }

  [[nodiscard]] bool is_backup_running() override {
    return query("SELECT 1 WHERE pg_try_advisory_xact_lock($1)", {kBackupLockKey}).empty();
  }

  [[nodiscard]] std::string bytes_type() const override { return "BYTEA"; }

  [[nodiscard]] std::int64_t size_bytes() override {
    const SqlRow total = query_row(
        "SELECT CAST(sum(pg_total_relation_size(relid)) AS BIGINT) FROM pg_stat_user_tables"
        " WHERE schemaname = current_schema()");
    return total[0].integer();
  }

  [[nodiscard]] SqlRows table_names() override {
    return query("SELECT tablename FROM pg_tables WHERE schemaname = current_schema()");
  }

 private:
  static constexpr std::chrono::seconds kConnectTimeout{5};
  static constexpr int kTextFormat = 0;
  static constexpr int kBinaryFormat = 1;
  static constexpr Oid kInferredType = 0;
  static constexpr Oid kBigintType = 20;

  using Result = std::unique_ptr<PGresult, void (*)(PGresult*)>;

  SqlRows execute(const std::string& sql, const SqlRow& parameters) override {
    send(sql, parameters);
    const Result result = receive();
    while (receive() != nullptr) {
    }
    const ExecStatusType status = PQresultStatus(result.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
      throw statement_error(result.get());
    }
    SqlRows rows;
    for (int index = 0; index < PQntuples(result.get()); ++index) {
      SqlRow& row = rows.emplace_back();
      for (int column = 0; column < PQnfields(result.get()); ++column) {
        row.push_back(column_value(result.get(), index, column));
      }
    }
    return rows;
  }

  void send(const std::string& sql, const SqlRow& parameters) {
    std::vector<std::string> buffers;
    buffers.reserve(parameters.size());
    std::vector<Oid> types;
    std::vector<const char*> values;
    std::vector<int> lengths;
    std::vector<int> formats;
    for (const SqlValue& parameter : parameters) {
      const std::string& buffer = buffers.emplace_back(parameter.string());
      types.push_back(parameter.is_integer() ? kBigintType : kInferredType);
      values.push_back(buffer.c_str());
      lengths.push_back(static_cast<int>(buffer.size()));
      formats.push_back(parameter.is_integer() ? kTextFormat : kBinaryFormat);
    }
    require(PQsendQueryParams(handle_.get(),
                              sql.c_str(),
                              static_cast<int>(values.size()),
                              types.data(),
                              values.data(),
                              lengths.data(),
                              formats.data(),
                              kBinaryFormat) == 1);
    while (const int pending = PQflush(handle_.get())) {
      require(pending == 1);
      wait_for(POLLIN | POLLOUT);
    }
  }

  /// Returns the statement's next result, or null after the last.
  Result receive() {
    while (PQisBusy(handle_.get()) == 1) {
      wait_for(POLLIN);
    }
    return {PQgetResult(handle_.get()), PQclear};
  }

  void wait_for(short events) {
    pollfd socket{PQsocket(handle_.get()), events, 0};
    require(socket.fd >= 0);
    if (::poll(&socket, 1, static_cast<int>(std::chrono::milliseconds(timeout_).count())) == 0) {
      throw unavailable(fmt::format("no response within {} s", timeout_.count()));
    }
    require(PQconsumeInput(handle_.get()) == 1);
  }

  static SqlValue column_value(const PGresult* result, int row, int column) {
    const std::string_view bytes(PQgetvalue(result, row, column),
                                 static_cast<std::size_t>(PQgetlength(result, row, column)));
    if (PQftype(result, column) != kBigintType) {
      return std::string(bytes);
    }
    std::uint64_t number = 0;
    for (const char byte : bytes) {  // Big-endian.
      number = number << 8U | static_cast<unsigned char>(byte);
    }
    return number;
  }

  /// Classifies an error by its SQLSTATE; see appendix A of the PostgreSQL manual.
  [[nodiscard]] Error statement_error(const PGresult* result) const {
    const char* const code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char* const message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    if (code == nullptr || message == nullptr) {
      return unavailable(PQerrorMessage(handle_.get()));
    }
    const std::string_view state = code;
    if (state == "53100") {
      return name().disk_full(ENOSPC);
    }
    if (state == "XX001" || state == "XX002") {
      return name().corrupt(message);
    }
    // Connection, transaction state, rollback, resources, locks and operator intervention.
    constexpr std::array<std::string_view, 6> kTransient = {"08", "25", "40", "53", "55", "57"};
    return std::ranges::count(kTransient, state.substr(0, 2)) > 0
               ? unavailable(message)
               : name().error(ErrorCode::kFailed, std::string("cannot be used: ") + message);
  }

  [[nodiscard]] Error unavailable(const std::string& cause) const {
    // libpq's messages name hosts and users, which peers need not know.
    return {ErrorCode::kUnavailable,
            name().noun + " is unavailable",
            name().text() + " is unavailable: " + cause.substr(0, cause.find('\n'))};
  }

  void require(bool succeeded) const {
    if (!succeeded) {
      throw unavailable(PQerrorMessage(handle_.get()));
    }
  }

  std::chrono::seconds timeout_;
  std::unique_ptr<PGconn, void (*)(PGconn*)> handle_{nullptr, PQfinish};
};

}  // namespace

DatabaseName postgresql_name(const std::string& url) {
  // libpq's own error message may quote the password.
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(
      PQconninfoParse(url.c_str(), nullptr), PQconninfoFree);
  std::map<std::string, std::string> values;
  for (const auto* option = options.get(); option != nullptr && option->keyword != nullptr;
       ++option) {
    values[option->keyword] = option->val == nullptr ? "" : option->val;
  }
  const std::string& port = values["port"];
  const std::string location =
      values["host"] + (port.empty() ? "" : ":" + port) + "/" + values["dbname"];
  // An unescaped '@' or '/' in a password moves part of it into the host, port or database name.
  if (options == nullptr || !(url.starts_with("postgresql://") || url.starts_with("postgres://")) ||
      location.contains('@') || port.find_first_not_of("0123456789,") != std::string::npos) {
    throw invalid_input(
        "--database must have the form postgresql://[USER[:PASSWORD]@]HOST[:PORT]/NAME, with "
        "special characters percent-encoded");
  }
  return {"the database", location, "--database"};
}

SqlConnector postgresql_connector(const std::string& url, std::chrono::seconds timeout) {
  return [url, timeout] { return std::make_unique<PostgresqlConnection>(url, timeout); };
}

void terminate_writer(SqlConnection& connection) {
  connection.query(
      "SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_stat_activity USING (pid)"
      " WHERE locktype = 'advisory' AND granted AND classid = 0 AND objid = $1"
      " AND datname = current_database() AND usename = current_user",
      {kWriteLockKey});
}

}  // namespace gradmill::coordinator::storage
