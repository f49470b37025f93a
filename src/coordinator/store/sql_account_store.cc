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

  void append(const std::string& partition, std::string_view line) override {
    const PooledConnection sql = database_.begin_write();
    const std::int64_t last = sql->query_row("SELECT max(number) FROM audit")[0].integer();
    schema::kAudit.put(*sql, {partition, last + 1, std::string(line)});
    sql->commit();
  }

  void trim(const std::string& partition, std::int64_t kept) override {
    const SqlRows excess = database_.reader()->query(
        "SELECT number FROM audit WHERE name = $1 ORDER BY number DESC LIMIT 1 OFFSET $2",
        {partition, kept});
    if (excess.empty()) {
      return;
    }
    const std::int64_t last = excess[0][0].integer();
    const PooledConnection sql = database_.begin_write();
    if (partition.empty()) {
      sql->query("DELETE FROM audit WHERE number <= $1", {last});
    } else {
      schema::kAudit.remove(*sql, partition, 0, last);
    }
    sql->commit();
  }

  [[nodiscard]] std::vector<AuditLine> lines(std::int64_t before, std::int64_t limit) override {
    std::vector<AuditLine> found;
    for (Document& row : schema::kAudit.select(*database_.reader(),
                                               "WHERE number < $1 ORDER BY number DESC LIMIT $2",
                                               {before, limit})) {
      found.push_back({row.number, std::move(row.content)});
    }
    return found;
  }

 private:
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
