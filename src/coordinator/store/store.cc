#include "coordinator/store/store.h"

#include "coordinator/store/backend.h"
#include "coordinator/store/sql_stores.h"
#include "coordinator/store/state_loader.h"

namespace gradmill::coordinator {
namespace {

class SqlStore final : public Store {
 public:
  explicit SqlStore(const StoreLocation& location)
      : location_(location), backend_(storage::open_backend(location, storage::OpenMode::kCreate)) {
    // A standby should be refused now, not when it has to take over.
    storage::check_kernel(*backend_.database->reader());
  }

  [[nodiscard]] Election try_acquire_lease(const std::string& address) override try {
    return backend_.lease->try_acquire(address);
  } catch (const Error& error) {
    throw storage::as_startup_error(error);
  }
  [[nodiscard]] bool renew_lease() override { return backend_.lease->renew(); }
  void release_lease() override { backend_.lease->release(); }

  [[nodiscard]] std::string update_authority(
      const std::function<std::string(const std::string&)>& update) override {
    return storage::update_authority(backend_, update);
  }

  [[nodiscard]] std::unique_ptr<JobStore> jobs(std::uint32_t keep_jobs) override {
    return storage::make_job_store(backend_, keep_jobs);
  }
  [[nodiscard]] std::unique_ptr<AccountStore> accounts() override {
    return storage::make_account_store(backend_);
  }
  [[nodiscard]] std::unique_ptr<AuditStore> audit() override {
    return storage::make_audit_store(backend_);
  }
  [[nodiscard]] std::unique_ptr<CredentialStore> credentials() override {
    return storage::make_credential_store(backend_);
  }
  [[nodiscard]] std::unique_ptr<FileStore> files() override {
    return storage::make_file_store(backend_, location_);
  }

 private:
  const StoreLocation location_;
  const storage::Backend backend_;
};

}  // namespace

std::unique_ptr<Store> open_store(const StoreLocation& location) try {
  return std::make_unique<SqlStore>(location);
} catch (const Error& error) {
  throw invalid_input(error.log_message());
}

}  // namespace gradmill::coordinator
