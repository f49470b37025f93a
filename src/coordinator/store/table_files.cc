#include "coordinator/store/table_files.h"

#include <fcntl.h>

#include <array>
#include <filesystem>
#include <mutex>

#include <sys/stat.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/random_id.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/folder_lock.h"
#include "coordinator/store/files/own_file.h"

namespace gradmill::coordinator {
namespace {

constexpr std::string_view kTableMagic = "GMTABLE1 ";

/// Nothing unless the store wrote the file.
std::optional<OpenTable> open_own_table(const std::string& path) {
  Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  std::string line(kTableMagic.size() + 256, '\0');
  struct stat status {};
  if (::fstat(file.get(), &status) != 0 || ::pread(file.get(), line.data(), line.size(), 0) < 0 ||
      !line.starts_with(kTableMagic) || line.find('\n') == std::string::npos) {
    return std::nullopt;
  }
  line.resize(line.find('\n'));
  const off_t first = ::lseek(file.get(), std::ssize(line) + 1, SEEK_SET);
  return OpenTable{
      {.id = std::filesystem::path(path).filename(),
       .name = line.substr(kTableMagic.size()),
       .bytes = static_cast<std::uint64_t>(status.st_size - first),
       .uploaded_ms = status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000},
      std::move(file)};
}

class TableFiles final : public TableStore {
 public:
  TableFiles(const std::string& state, FileSystem& files)
      : state_(state), folder_(state + "/tables"), files_(files) {
    for (const std::string& name : names_below(folder_)) {
      if (name.ends_with(kTemporarySuffix) && is_own_file(path_of(name))) {
        try_remove(files_, path_of(name));
      }
    }
  }

  StoredTable add(const std::string& name,
                  const std::function<void(const Write&)>& fill,
                  const std::function<void(OpenTable)>& check) override {
    constexpr std::size_t kTablesMax = 10'000;
    state_.require_in_place();
    const std::string temporary = path_of(random_id(2 * Digest::kBytes).append(kTemporarySuffix));
    try {
      files_.make_folder(folder_);
      if (names_below(folder_).size() >= kTablesMax) {
        throw invalid_input("the coordinator has reached its limit of " +
                            std::to_string(kTablesMax) + " tables; delete some");
      }
      const std::string id = receive(temporary, name, fill).hex();
      check(open_own_table(temporary).value());
      if (is_there(path_of(id)) && !find(id)) {
        throw Error(ErrorCode::kFailed,
                    "the state directory contains a file tables/" + id +
                        " that gradmill did not write; move it away");
      }
      files_.sync({&temporary, 1});
      give_name(temporary, path_of(id));
      return at(id).about;
    } catch (const std::system_error& error) {
      try_remove(files_, temporary);
      throw Error(ErrorCode::kFailed,
                  "cannot save the table in the state directory: " + error.code().message());
    } catch (...) {
      try_remove(files_, temporary);
      throw;
    }
  }

  [[nodiscard]] std::vector<StoredTable> list() const override {
    std::vector<StoredTable> all;
    for (const std::string& name : names_below(folder_)) {
      if (const std::optional<OpenTable> table = find(name)) {
        all.push_back(table->about);
      }
    }
    return all;
  }

  [[nodiscard]] OpenTable open(const std::string& id) const override {
    OpenTable table = at(id);
    if (!is_called_by_content(path_of(id))) {
      throw Error(ErrorCode::kFailed,
                  quoted_value(at(id).about.name, 255) +
                      " is damaged in the state directory; upload it again");
    }
    return table;
  }

  void remove(const std::string& id) override try {
    files_.remove(path_of(at(id).about.id));
    try {
      files_.sync({&folder_, 1});
    } catch (const std::system_error&) {  // It is gone; at worst a power cut brings it back.
    }
  } catch (const std::system_error& error) {
    throw Error(ErrorCode::kFailed, "the table cannot be deleted: " + error.code().message());
  }

 private:
  [[nodiscard]] std::string path_of(const std::string& name) const { return folder_ + '/' + name; }

  /// Durably; a name that is new is gone again if that fails.
  void give_name(const std::string& temporary, const std::string& path) {
    const std::lock_guard lock(naming_);
    const bool is_new = !is_there(path);
    files_.rename(temporary, path);  // What has this name has this content.
    try {
      files_.sync(std::array{folder_, path_of("..")});
    } catch (const std::system_error&) {
      if (is_new) {
        try_remove(files_, path);
      }
      throw;
    }
  }

  [[nodiscard]] std::optional<OpenTable> find(const std::string& id) const {
    return digest_in(id) && is_real_folder(folder_) ? open_own_table(path_of(id)) : std::nullopt;
  }

  [[nodiscard]] OpenTable at(const std::string& id) const {
    state_.require_in_place();
    std::optional<OpenTable> table = find(id);
    if (!table) {
      throw Error(ErrorCode::kNotFound, "no such uploaded table " + quoted_value(id, 64));
    }
    return *std::move(table);
  }

  [[nodiscard]] Digest receive(const std::string& path,
                               const std::string& name,
                               const std::function<void(const Write&)>& fill) const {
    constexpr std::uint64_t kRoomForJobs = 128 << 20;
    const Descriptor file =
        opened(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    Sha256 sum;
    const Write write = [&](std::string_view piece) {
      if (std::filesystem::space(folder_).available < kRoomForJobs) {
        throw invalid_input(
            "the coordinator has too little disk space for the table; delete tables, jobs or "
            "models");
      }
      write_all(file.get(), piece);
      sum.add(piece);
    };
    write(std::string(kTableMagic) + name + '\n');
    fill(write);
    return sum.finish();
  }

  const HeldFolder state_;
  const std::string folder_;
  FileSystem& files_;
  std::mutex naming_;  // Two may upload the same table at once.
};

}  // namespace

std::unique_ptr<TableStore> open_table_files(const std::string& state_folder, FileSystem& files) {
  return std::make_unique<TableFiles>(state_folder, files);
}

}  // namespace gradmill::coordinator
