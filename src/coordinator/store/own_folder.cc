#include "coordinator/store/own_folder.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "base/error.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/folder_lock.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/room_reserve.h"
#include "coordinator/store/model_files.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/state_garbage.h"

namespace gradmill::coordinator {
namespace {

namespace fs = std::filesystem;

constexpr std::array<std::string_view, 6> kFolders = {
    "jobs", "shards", "models", "damaged", "tables", "users"};
constexpr std::array<std::string_view, 9> kFiles = {"lock",
                                                    "identity",
                                                    "members",
                                                    "reserve",
                                                    "suspect",
                                                    "gradmill.db",
                                                    "gradmill.db-wal",
                                                    "gradmill.db-shm",
                                                    "gradmill.db-journal"};

template <class Names>
bool has(const Names& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

Error refusal(const StatePaths& paths, const std::string& why) {
  return invalid_input("the state directory " + paths.root() + " " + why);
}

bool is_database(std::string_view name) {
  return name == "gradmill.db" || name == "gradmill.db-wal" || name == "gradmill.db-shm";
}

/// Whether the store wrote the file in the folder, as far as its content tells; a database that is
/// in use there is the store's.
bool is_own(const StatePaths& paths, const std::string& name) {
  const std::string path = paths.at(name);
  if (path == paths.lock()) {
    return is_lock_file(path);
  }
  if (path == paths.reserve()) {
    return is_reserve_file(path);
  }
  return is_database(name) || is_moved_database(paths, name) || is_own_file(path);
}

/// Whether the folder has nothing but what a new file system has.
bool is_bare(const std::string& folder) {
  return std::ranges::all_of(names_below(folder),
                             [](const std::string& name) { return name == "lost+found"; });
}

/// Whether the first start leaves this, if it is killed before it has written who it is.
bool is_of_first_start(const StatePaths& paths, const std::string& name) {
  const std::string path = paths.at(name);
  if (name == "lost+found") {  // Where a file system of its own begins.
    return is_real_folder(path);
  }
  if (has(kFolders, name)) {
    return is_real_folder(path) && is_bare(path);
  }
  if (is_database(name)) {  // Earlier programs made it before `identity`.
    return is_real_file(path) && is_new_database(paths.database());
  }
  const bool may_be = path == paths.lock() || path == paths.reserve() ||
                      path == paths.identity() + std::string(kTemporarySuffix);
  return may_be && is_own(paths, name);
}

/// The first name of what no first start leaves, if there is any.
std::optional<std::string> find_foreign(const StatePaths& paths) {
  std::optional<std::string> first;
  for (const std::string& name : paths.names()) {
    if ((!first || name < *first) && !is_of_first_start(paths, name)) {
      first = name;
    }
  }
  return first;
}

/// Whether a coordinator has been here: one proof is enough, since all else may be damaged. Jobs
/// and models alone are part of a state folder at best.
bool is_state_folder(const StatePaths& paths) {
  if (is_own_file(paths.identity()) || is_own_database(paths.database())) {
    return true;
  }
  if (!is_there(paths.identity()) && !is_there(paths.database())) {
    return false;
  }
  if (!find_jobs(paths).empty()) {
    return true;
  }
  const FoundModels models = find_models(paths);
  return std::any_of(models.numbers.begin(), models.numbers.end(), [&](std::uint64_t number) {
    return is_own_file(model_path(paths, number));
  });
}

void require_no_links(const StatePaths& paths) {
  const auto require = [&](std::string_view name, const char* type, bool is_one) {
    if (!is_one && is_there(paths.at(name))) {
      throw refusal(
          paths,
          "cannot be used: " + std::string(name) + " in it is not a " + type +
              " (symbolic links are not followed); replace it, or use another --state-dir");
    }
  };
  for (const std::string_view name : kFolders) {
    require(name, "directory", is_real_folder(paths.at(name)));
  }
  for (const std::string_view name : kFiles) {
    require(name, "file", is_real_file(paths.at(name)));
  }
}

constexpr fs::perms kOthers = fs::perms::group_all | fs::perms::others_all;

/// Whether others may do anything with the file or folder; no matter of links.
bool is_open_to_others(const std::string& path) {
  std::error_code failure;
  const fs::file_status status = fs::symlink_status(path, failure);
  return (fs::is_directory(status) || fs::is_regular_file(status)) &&
         (status.permissions() & kOthers) != fs::perms::none;
}

/// Does nothing where the file system knows no rights.
void close_to_others(const std::string& path) {
  if (is_open_to_others(path)) {
    std::error_code failure;
    fs::permissions(path, kOthers, fs::perm_options::remove, failure);
  }
}

/// The folder, and the files that the store wrote in it.
void close_folder_to_others(const std::string& folder) {
  close_to_others(folder);
  const std::string start = folder + "/";
  for (const std::string& name : names_below(folder)) {
    const std::string path = start + name;
    if (is_open_to_others(path) && (is_own_file(path) || is_called_by_content(path))) {
      close_to_others(path);
    }
  }
}

}  // namespace

void require_own_folder(const StatePaths& paths) {
  try {
    const std::optional<std::string> foreign =
        is_state_folder(paths) ? std::nullopt : find_foreign(paths);
    // Looked at again, since another coordinator may just have made the folder its own.
    if (foreign && !is_state_folder(paths)) {
      throw refusal(paths,
                    "contains files that gradmill did not write, such as " + *foreign +
                        ", and no valid identity or gradmill.db file; use a new or empty directory "
                        "as --state-dir");
    }
    require_no_links(paths);
  } catch (const std::system_error& error) {
    throw refusal(paths, "cannot be read: " + error.code().message() + "; use another --state-dir");
  }
}

void make_private(const StatePaths& paths) {
  close_to_others(paths.at(""));  // The folder, not a link to it.
  for (const std::string& name : paths.names()) {
    if (is_open_to_others(paths.at(name)) && is_own(paths, name)) {
      close_to_others(paths.at(name));
    }
  }
  for (const std::string_view name : kFolders) {
    close_folder_to_others(paths.at(name));
  }
  for (const FoundJob& job : find_jobs(paths)) {
    close_folder_to_others(job.path);
  }
}

}  // namespace gradmill::coordinator
