// AccountStore and AuditStore on SQL.
#include "coordinator/store/sql/schema.h"
#include "coordinator/store/sql_stores.h"

namespace gradmill::coordinator::storage {
namespace {

class SqlAccountStore final : public AccountStore {
 public:
  explicit SqlAccountStore(Database& database) : database_(database) {}

  [[nodiscard]] std::string load() override try {
    // Unlike a lookup, a scan also detects a row whose key is corrupt.
    std::string text;
    schema::kAccounts.scan(*database_.reader(), [&](const Document& row) { text = row.content; });
    return text;
  } catch (const Error& error) {
    throw as_startup_error(error);
  }

  void save(std::string_view text) override {
    const PooledConnection sql = database_.begin_write();
    schema::kAccounts.put(*sql, {"", 0, std::string(text)});
    sql->commit();
  }

 private:
  Database& database_;
};

class SqlAuditStore final : public AuditStore {
 public:
  explicit SqlAuditStore(Database& database) : database_(database) {}

  void append(std::string_view line) override {
    const PooledConnection sql = database_.begin_write();
    schema::kAudit.put(*sql, {"", last_line(*sql) + 1, std::string(line)});
    sql->commit();
  }

  [[nodiscard]] std::string lines() override {
    constexpr std::int64_t kLinesReturned = 50'000;
    const PooledConnection sql = database_.reader();
    std::string text;
    for (const Document& row : schema::kAudit.range(*sql, "", last_line(*sql) - kLinesReturned)) {
      text.append("\n").append(row.content);
    }
    return text;
  }

 private:
  static std::int64_t last_line(SqlConnection& sql) {
    return sql.query_row("SELECT max(number) FROM audit WHERE name = ''")[0].integer();
  }

  Database& database_;
};

}  // namespace

std::unique_ptr<AccountStore> make_account_store(const Backend& backend) {
  return std::make_unique<SqlAccountStore>(*backend.database);
}

std::unique_ptr<AuditStore> make_audit_store(const Backend& backend) {
  return std::make_unique<SqlAuditStore>(*backend.database);
}

}  // namespace gradmill::coordinator::storage
