// CredentialStore and the certificate authority on SQL.
#include "coordinator/store/sql/schema.h"
#include "coordinator/store/sql_stores.h"

namespace gradmill::coordinator::storage {
namespace {

class SqlCredentialStore final : public CredentialStore {
 public:
  explicit SqlCredentialStore(Database& database) : database_(database) {}

  [[nodiscard]] std::vector<std::string> load() override try {
    std::vector<std::string> texts;
    schema::kCredentials.scan(*database_.reader(),
                              [&](const Document& row) { texts.push_back(row.content); });
    return texts;
  } catch (const Error& error) {
    throw as_startup_error(error);
  }

  void save(const std::string& name,
            const std::string& text,
            const std::vector<std::string>& obsolete) override {
    const PooledConnection sql = database_.begin_write();
    for (const std::string& other : obsolete) {
      schema::kCredentials.remove(*sql, other);
    }
    schema::kCredentials.put(*sql, {name, 0, text});
    sql->commit();
  }

 private:
  Database& database_;
};

}  // namespace

std::unique_ptr<CredentialStore> make_credential_store(const Backend& backend) {
  return std::make_unique<SqlCredentialStore>(*backend.database);
}

std::string update_authority(const Backend& backend,
                             const std::function<std::string(const std::string&)>& update) try {
  // An update keeps the CA's key, so the write lock suffices and a standby needs no lease.
  const PooledConnection sql = backend.database->unfenced_writer();
  sql->begin_write();
  const std::string stored = schema::kSettings.get(*sql, "authority").value_or("");
  std::string updated = update(stored);
  if (updated != stored) {
    schema::kSettings.put(*sql, {"authority", 0, updated});
  }
  sql->commit();
  return updated;
} catch (const Error& error) {
  throw as_startup_error(error);
}

}  // namespace gradmill::coordinator::storage
