#include "coordinator/store/account_files.h"

#include <fcntl.h>

#include <array>
#include <fstream>
#include <mutex>

#include "base/descriptor.h"
#include "base/error.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {
namespace {

class AccountFile final : public AccountStore {
 public:
  explicit AccountFile(std::string folder) : folder_(std::move(folder)) {}

  std::string load() override {
    if (!is_there(path_)) {
      return "";
    }
    const std::string bytes = read_if_there(path_, kTextBytesMax).value_or("");
    const std::optional<Sealed> sealed = unseal(bytes, FileKind::kAccounts, 1);
    if (!sealed) {
      throw invalid_input(path_ +
                          " is damaged, so that nobody knows who may sign in; put a copy back, or "
                          "remove it and add the users again");
    }
    return std::string(sealed->sections.front());
  }

  void save(std::string_view text) override try {
    FileBatch batch(real_file_system());
    batch.make_folder(folder_);
    batch.add(path_, seal(FileKind::kAccounts, 0, {&text, 1}));
    batch.apply();
  } catch (const std::system_error& error) {
    throw Error(ErrorCode::kFailed,
                "the state folder cannot take the users: " + error.code().message());
  }

 private:
  const std::string folder_;
  const std::string path_ = folder_ + "/accounts";
};

class AuditFiles final : public AuditStore {
 public:
  explicit AuditFiles(std::string folder) : folder_(std::move(folder)) {}

  void append(std::string_view line) override try {
    const std::lock_guard lock(mutex_);
    FileSystem& files = real_file_system();
    files.make_folder(folder_);
    require_own(newer_);
    if (is_there(newer_) && std::filesystem::file_size(newer_) > kFileBytes) {
      require_own(older_);
      files.rename(newer_, older_);
    }
    const Descriptor file = opened(
        ::open(newer_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600));
    const bool is_new = ::lseek(file.get(), 0, SEEK_END) == 0;
    // The end of a line stands before the next, so that one that a crash cut short spoils no other.
    write_all(file.get(), std::string(is_new ? kFirstLine : "").append("\n").append(line));
    const std::array paths = {newer_, folder_, folder_ + "/.."};
    files.sync(std::span(paths).first(is_new ? paths.size() : 1));
  } catch (const std::system_error& error) {
    throw Error(ErrorCode::kFailed, "the audit log cannot be written: " + error.code().message());
  }

  std::string lines() override {
    const std::lock_guard lock(mutex_);
    return read_if_there(older_, kTextBytesMax).value_or("") + '\n' +
           read_if_there(newer_, kTextBytesMax).value_or("");
  }

 private:
  static constexpr std::uint64_t kFileBytes = 8 << 20;
  static constexpr std::string_view kFirstLine = R"({"format":"gradmill audit 1"})";

  static void require_own(const std::string& path) {
    std::string first;
    if (is_real_file(path)) {
      std::getline(std::ifstream(path), first);
    }
    if (is_there(path) && (!is_real_file(path) || !kFirstLine.starts_with(first))) {
      throw Error(ErrorCode::kFailed,
                  "the audit log cannot be written: " + path + " is not gradmill's");
    }
  }

  const std::string folder_;
  const std::string newer_ = folder_ + "/audit.log";
  const std::string older_ = folder_ + "/audit.1.log";
  std::mutex mutex_;
};

}  // namespace

std::unique_ptr<AccountStore> open_account_file(const std::string& state_folder) {
  return std::make_unique<AccountFile>(state_folder + "/users");
}

std::unique_ptr<AuditStore> open_audit_files(const std::string& state_folder) {
  return std::make_unique<AuditFiles>(state_folder + "/users");
}

}  // namespace gradmill::coordinator
