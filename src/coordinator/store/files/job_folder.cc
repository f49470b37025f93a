#include "coordinator/store/files/job_folder.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/own_file.h"

namespace gradmill::coordinator {
namespace {

// Names of folders of jobs begin with numbers.
constexpr std::string_view kUnfinishedPrefix = "gradmill.new-";

struct Amount {
  std::size_t files = 0;
  std::uintmax_t bytes = 0;
};
// What is removed while others wait. Some disks take 4 ms for a file, however small.
constexpr Amount kOfRemoval = {64, std::uintmax_t{64} << 20U};
// A commit removes up to eight jobs.
constexpr Amount kOfJobInCommit = {kOfRemoval.files / 8, kOfRemoval.bytes / 8};

std::vector<std::string> first_own_files(const std::string& folder, std::size_t count) {
  std::vector<std::string> names = names_below(folder);
  std::stable_partition(
      names.begin(), names.end(), [](const std::string& name) { return name != kDefinitionName; });
  std::vector<std::string> own;
  for (auto name = names.begin(); name != names.end() && own.size() < count; ++name) {
    if (is_own_file(folder + "/" + *name)) {
      own.push_back(*name);
    }
  }
  return own;
}

/// How many of the first files are together no more than `most`.
std::size_t count_within(const std::string& folder,
                         std::span<const std::string> names,
                         const Amount& most) {
  std::size_t count = 0;
  for (std::uintmax_t bytes = 0; count < std::min(names.size(), most.files); ++count) {
    std::error_code gone;
    const std::uintmax_t size = std::filesystem::file_size(folder + "/" + names[count], gone);
    bytes += gone ? 0 : size;
    if (bytes > most.bytes) {
      break;
    }
  }
  return count;
}

std::string rename_to_unfinished(const std::string& folder, FileSystem& files) {
  std::string name = unfinished_name(folder);
  files.rename(folder, name);
  return name;
}

}  // namespace

std::string unfinished_name(const std::string& folder) {
  const std::size_t name = folder.rfind('/') + 1;
  const std::string unfinished =
      folder.substr(0, name) + std::string(kUnfinishedPrefix) + folder.substr(name);
  return is_there(unfinished) ? free_name(unfinished + "-") : unfinished;
}

bool is_unfinished(const std::string& folder) {
  return std::string_view(folder).substr(folder.rfind('/') + 1).starts_with(kUnfinishedPrefix) &&
         is_real_folder(folder);
}

std::vector<std::string> own_files_in(const std::string& folder) {
  return first_own_files(folder, SIZE_MAX);
}

std::vector<std::string> temporary_files_in(const std::string& folder) {
  std::vector<std::string> names = names_below(folder);
  std::erase_if(names, [&](const std::string& name) {
    return !is_temporary_name(name) || !is_own_file(folder + "/" + name);
  });
  return names;
}

bool is_removed_in_parts(const std::string& folder) {
  const std::vector<std::string> names = first_own_files(folder, kOfJobInCommit.files + 1);
  return count_within(folder, names, kOfJobInCommit) < names.size();
}

std::string hide(const std::string& folder, FileSystem& files) {
  const std::vector<std::string> own = own_files_in(folder);
  if (own.size() == names_below(folder).size()) {
    return rename_to_unfinished(folder, files);
  }
  // A new name frees no blocks, which is what makes a removal slow.
  std::string hidden = unfinished_name(folder);
  try {
    files.make_folder(hidden);
    for (const std::string& name : own) {
      files.rename(std::filesystem::path(folder) / name, std::filesystem::path(hidden) / name);
    }
  } catch (const std::system_error&) {  // Names need room, which on a full disk removals must make.
    remove_from(folder, own_files_in(folder), files);
  }
  return hidden;
}

std::vector<std::string> some_own_files_in(const std::string& folder) {
  std::vector<std::string> names = first_own_files(folder, kOfRemoval.files);
  // The file that crosses the bound goes too, so that one of any size does.
  names.resize(std::min(names.size(), count_within(folder, names, kOfRemoval) + 1));
  return names;
}

void remove_from(const std::string& folder, std::span<const std::string> names, FileSystem& files) {
  std::string now = folder;
  if (!is_unfinished(folder) && !names.empty() && names_below(folder).size() == names.size()) {
    now = rename_to_unfinished(folder, files);
  }
  const std::string start = now + "/";
  for (const std::string& name : names) {
    files.remove(start + name);
  }
  if (is_unfinished(now)) {
    files.remove(now);
  }
}

void try_remove_job(FileSystem& files, const std::string& folder) {
  try {
    remove_from(folder, own_files_in(folder), files);
  } catch (const std::system_error&) {  // The next start goes on with it.
    static_cast<void>(folder);
  }
}

}  // namespace gradmill::coordinator
