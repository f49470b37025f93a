#include "coordinator/store/account_files.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <mutex>

#include "base/descriptor.h"
#include "base/error.h"
#include "base/random_id.h"
#include "base/utc_time.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/folder_lock.h"
#include "coordinator/store/files/room_reserve.h"
#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {
namespace {

class AccountFile final : public AccountStore {
 public:
  AccountFile(const std::string& state, FileSystem& files)
      : state_(state), folder_(state + "/users"), files_(files) {}

  std::string load() override {
    // What merely cannot be seen must not open the page to all.
    std::error_code failure;
    if (std::filesystem::symlink_status(path_, failure).type() ==
        std::filesystem::file_type::not_found) {
      return "";
    }
    const std::string bytes = read_if_there(path_, kTextBytesMax).value_or("");
    const std::optional<Sealed> sealed = unseal(bytes, FileKind::kAccounts, 1);
    if (!sealed) {
      throw invalid_input(path_ +
                          " is damaged, so users cannot be authenticated; restore it from a "
                          "backup, or remove it and add the users again");
    }
    return std::string(sealed->sections.front());
  }

  void save(std::string_view text) override try {
    state_.require_in_place();
    // On a full disk somebody must sign in to make room, and whoever filled it may have to go.
    const std::string reserve = folder_ + "/reserve";
    if (is_real_folder(folder_)) {
      RoomReserve(reserve).shrink(0);
    }
    const std::optional<std::string> before = read_if_there(path_, kTextBytesMax);
    try {
      write(seal(FileKind::kAccounts, 0, {&text, 1}));
    } catch (const std::system_error&) {
      // The new file may have its name by now, and would count from the next start on.
      if (before && read_if_there(path_, kTextBytesMax) != before) {
        write({.owned = {}, .parts = {*before}});
      }
      throw;
    }
    RoomReserve(reserve).grow();
  } catch (const std::system_error& error) {
    throw Error(ErrorCode::kFailed,
                "cannot save the users in the state directory: " + error.code().message());
  }

 private:
  void write(FileContent content) {
    FileBatch batch(files_);
    batch.make_folder(folder_);
    batch.add(path_, std::move(content));
    batch.apply();
  }

  const HeldFolder state_;
  const std::string folder_;
  FileSystem& files_;
  const std::string path_ = folder_ + "/accounts";
};

class AuditFiles final : public AuditStore {
 public:
  explicit AuditFiles(const std::string& state) : state_(state), folder_(state + "/users") {
    for (const std::string& name : names_below(folder_)) {
      if (const std::string path = folder_ + '/' + name;
          name.starts_with("audit.") && is_log(path)) {
        using std::filesystem::perms;
        std::error_code failure;  // The folder is private in any case.
        std::filesystem::permissions(path,
                                     perms::group_all | perms::others_all,
                                     std::filesystem::perm_options::remove,
                                     failure);
      }
    }
  }

  void append(std::string_view line) override try {
    const std::lock_guard lock(mutex_);
    state_.require_in_place();
    FileSystem& files = real_file_system();
    files.make_folder(folder_);
    require_own(newer_);
    if (is_there(newer_) && std::filesystem::file_size(newer_) > kFileBytes) {
      require_own(older_);
      // Nothing is ever dropped, or whoever may change things could bury a change under others.
      if (is_there(older_)) {
        files.rename(
            older_,
            folder_ + "/audit." + std::to_string(wall_now_ms()) + '-' + random_id(8) + ".log");
      }
      files.rename(newer_, older_);
    }
    const Descriptor file = opened(
        ::open(newer_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600));
    const auto bytes = static_cast<std::size_t>(::lseek(file.get(), 0, SEEK_END));
    const std::string_view head = kFirstLine.substr(std::min(bytes, kFirstLine.size()));
    // The end of a line stands before the next, so that one that a crash cut short spoils no other.
    write_all(file.get(), std::string(head).append("\n").append(line));
    const std::array paths = {newer_, folder_, folder_ + "/.."};
    files.sync(std::span(paths).first(head.empty() ? 1 : paths.size()));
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

  /// Of a new one a crash may have left no more than a part of the first line.
  [[nodiscard]] bool is_log(const std::string& path) const {
    if (!is_real_file(path)) {
      return false;
    }
    std::string first(kFirstLine.size(), '\0');
    std::ifstream file(path);
    file.read(first.data(), std::ssize(first));
    first.resize(static_cast<std::size_t>(file.gcount()));
    return file.is_open() && !file.bad() &&
           (path == newer_ ? kFirstLine.starts_with(first) : kFirstLine == first);
  }

  void require_own(const std::string& path) const {
    if (is_there(path) && !is_log(path)) {
      throw Error(ErrorCode::kFailed,
                  "the audit log cannot be written: " + path + " was not created by gradmill");
    }
  }

  const HeldFolder state_;
  const std::string folder_;
  const std::string newer_ = folder_ + "/audit.log";
  const std::string older_ = folder_ + "/audit.1.log";
  std::mutex mutex_;
};

}  // namespace

std::unique_ptr<AccountStore> open_account_file(const std::string& state_folder,
                                                FileSystem& files) {
  return std::make_unique<AccountFile>(state_folder, files);
}

std::unique_ptr<AuditStore> open_audit_files(const std::string& state_folder) {
  return std::make_unique<AuditFiles>(state_folder);
}

}  // namespace gradmill::coordinator
