#include "coordinator/store/state_garbage.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string_view>
#include <system_error>

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/model_files.h"
#include "coordinator/store/sqlite/database.h"

namespace gradmill::coordinator {
namespace {

constexpr std::string_view kMovedPrefix = "gradmill.db.damaged-";

// What is removed in a moment.
constexpr std::size_t kFilesAtOnce = 64;
constexpr std::uint64_t kBytesAtOnce = std::uint64_t{64} << 20U;

bool is_enough(std::span<const UnneededFile> files) {
  std::uint64_t bytes = 0;
  for (const UnneededFile& file : files) {
    bytes += file.bytes;
  }
  return files.size() >= kFilesAtOnce || bytes >= kBytesAtOnce;
}

/// `name` is that below the state folder. What has just gone is left out.
void add(std::vector<UnneededFile>& files, const StatePaths& paths, const std::string& name) {
  std::error_code failure;
  const std::uintmax_t bytes = std::filesystem::file_size(paths.at(name), failure);
  if (!failure) {
    files.push_back({name, bytes});
  }
}

/// `folder` is a whole path.
void add_from(std::vector<UnneededFile>& files,
              const StatePaths& paths,
              const std::string& folder,
              std::span<const std::string> names) {
  for (const std::string& name : names) {
    add(files, paths, folder.substr(paths.at("").size()) + "/" + name);
  }
}

/// The name of the database itself, of which the others tell nothing.
std::string without_end(const std::string& name) {
  return name.ends_with("-wal") || name.ends_with("-shm") ? name.substr(0, name.size() - 4) : name;
}

void find_in_root(const StatePaths& paths, const Needed& needed, std::vector<UnneededFile>& files) {
  for (const std::string& name : paths.names()) {
    const bool is_moved = !needed.files.contains(name) && is_moved_database(paths, name);
    if (is_moved || (is_temporary_name(name) && is_own_file(paths.at(name)))) {
      add(files, paths, name);
    }
  }
}

bool is_needed_shard(const Needed& needed, const std::string& name) {
  const bool is_being_written = name.ends_with(kAheadSuffix);
  const std::optional<Digest> digest =
      digest_in(is_being_written ? name.substr(0, name.size() - kAheadSuffix.size()) : name);
  return digest && (needed.submitted.contains(*digest) ||
                    (!is_being_written && needed.shards.contains(*digest)));
}

/// Names of what is among the shards and not needed.
std::vector<std::string> unneeded_shards(const StatePaths& paths, const Needed& needed) {
  std::vector<std::string> names = names_below(paths.shards());
  std::erase_if(names, [&](const std::string& name) { return is_needed_shard(needed, name); });
  return names;
}

std::optional<std::uint64_t> known_bytes(const Needed& needed, const std::string& name) {
  const auto known = needed.known_shards.find(name);
  return known == needed.known_shards.end() ? std::nullopt : std::optional(known->second);
}

/// Whether the store wrote the shard, as far as that shows without reading all of it.
bool is_own_shard(const std::string& path, std::optional<std::uint64_t> known_bytes) {
  return (known_bytes && is_file_of(path, *known_bytes)) || is_own_file(path);
}

void take_some_shards(const StatePaths& paths,
                      const StoreIndex& index,
                      const Needed& needed,
                      ListedShards& listed,
                      std::vector<UnneededFile>& files) {
  while (!listed.empty() && !is_enough(files)) {
    const auto shard = listed.extract(listed.begin());
    const std::string& name = shard.key();
    const std::optional<Digest> digest = digest_in(name);
    const bool stays = (digest && index.uses.contains(*digest)) || is_needed_shard(needed, name);
    if (!stays && is_own_shard(paths.shards() + "/" + name, shard.mapped())) {
      add(files, paths, "shards/" + name);
    }
  }
}

void find_models(const StatePaths& paths,
                 const Needed& needed,
                 bool some,
                 std::vector<UnneededFile>& files) {
  for (const std::string& name : names_below(paths.models())) {
    const bool may_go = is_temporary_name(name) || needed.removed.contains(name);
    if (may_go && !needed.models.contains(name) && find_leftover(paths, name)) {
      add(files, paths, "models/" + name);
      if (some && is_enough(files)) {
        return;
      }
    }
  }
}

void find_in_jobs(const StatePaths& paths,
                  const Needed& needed,
                  bool some,
                  std::vector<UnneededFile>& files) {
  add_from(files, paths, paths.jobs(), temporary_files_in(paths.jobs()));
  for (const FoundJob& job : find_jobs(paths, needed.clean)) {
    if (some && is_enough(files)) {
      return;
    }
    if (needed.foreign.contains(job.name)) {
      continue;
    }
    const bool stays = needed.jobs.contains(job.name);
    if (!stays && !needed.removed.contains(job.name) && read_definition(job.path)) {
      continue;
    }
    add_from(files, paths, job.path, stays ? temporary_files_in(job.path) : leftovers_in(job));
  }
  for (const std::string& folder : find_unfinished_jobs(paths)) {
    if (!some || !is_enough(files)) {
      add_from(files, paths, folder, some ? some_own_files_in(folder) : own_files_in(folder));
    }
  }
}

std::vector<UnneededFile> by_name(std::vector<UnneededFile> files) {
  std::sort(files.begin(), files.end(), [](const UnneededFile& a, const UnneededFile& b) {
    return a.name < b.name;
  });
  return files;
}

}  // namespace

Needed needed_by(const StoreIndex& index, std::span<const std::string> without) {
  Needed needed;
  for (const std::string& path : index.left_over) {
    needed.removed.insert(std::filesystem::path(path).filename());
  }
  for (const std::uint64_t number : index.left_models) {
    needed.removed.insert(std::to_string(number));
  }
  for (const auto& [key, number] : index.models) {
    needed.models.insert(std::to_string(number));
    needed.models.insert(aliases_name(key.first));
  }
  const std::set<std::string_view> removed(without.begin(), without.end());
  for (const auto& [job, entry] : index.jobs) {
    (removed.contains(job) ? needed.removed : needed.jobs)
        .insert(name_of_folder(*entry.definition));
  }
  return needed;
}

void add_shards(const StoreIndex& index, std::span<const std::string> without, Needed& needed) {
  for (const auto& [digest, bytes] : index.left_shards) {
    needed.known_shards[digest.hex()] = bytes;
  }
  const std::set<std::string_view> removed(without.begin(), without.end());
  for (const auto& [job, entry] : index.jobs) {
    const bool goes = removed.contains(job);
    for (const BlobRef& ref : entry.definition->specification->stored_blobs()) {
      if (goes) {
        needed.known_shards[ref.digest.hex()] = ref.bytes;
      } else {
        needed.shards.insert(ref.digest);
      }
    }
  }
}

void spare_strays(const StrayJobs::List& strays, Needed& needed) {
  for (const auto& job : strays) {
    if (!needed.removed.contains(job->folder)) {
      needed.foreign.insert(job->folder);
      for (const BlobRef& ref : job->blobs) {
        needed.shards.insert(ref.digest);
      }
    }
  }
}

std::vector<UnneededFile> find_unneeded(const StatePaths& paths, const Needed& needed) {
  std::vector<UnneededFile> files;
  find_in_root(paths, needed, files);
  for (const std::string& name : unneeded_shards(paths, needed)) {
    if (is_own_shard(paths.shards() + "/" + name, known_bytes(needed, name))) {
      add(files, paths, "shards/" + name);
    }
  }
  find_models(paths, needed, /*some=*/false, files);
  find_in_jobs(paths, needed, /*some=*/false, files);
  return by_name(std::move(files));
}

std::vector<UnneededFile> take_some_unneeded(const StatePaths& paths,
                                             const StoreIndex& index,
                                             const Needed& needed,
                                             ListedShards& listed) {
  std::vector<UnneededFile> files;
  find_in_root(paths, needed, files);
  take_some_shards(paths, index, needed, listed, files);
  if (!is_enough(files)) {
    find_models(paths, needed, /*some=*/true, files);
    find_in_jobs(paths, needed, /*some=*/true, files);
  }
  return by_name(std::move(files));
}

std::vector<UnneededFile> find_in_folders(const StatePaths& paths,
                                          std::span<const std::string> folders) {
  std::vector<UnneededFile> files;
  for (const std::string& folder : folders) {
    add_from(files, paths, folder, own_files_in(folder));
  }
  return files;
}

void spare_committed(const StatePaths& paths,
                     const Needed& needed,
                     std::vector<UnneededFile>& found) {
  std::erase_if(found, [&](const UnneededFile& file) {
    const std::filesystem::path path = file.name;
    const std::string name = path.filename();
    const std::string folder = path.parent_path().filename();
    if (needed.removed.contains(folder)) {
      return false;
    }
    if (folder == "shards" && digest_in(name)) {
      return is_needed_shard(needed, name);
    }
    return (folder == "shards" && is_needed_shard(needed, name)) ||
           (needed.jobs.contains(folder) && !is_temporary_name(name)) ||
           (folder == "models" && needed.models.contains(name)) || !is_there(paths.at(file.name));
  });
}

ListedShards list_shards(const StatePaths& paths, const Needed& needed) {
  ListedShards listed;
  for (const std::string& name : unneeded_shards(paths, needed)) {
    const std::string path = paths.shards() + "/" + name;
    if (const auto known = known_bytes(needed, name); is_own_shard(path, known)) {
      listed[name] = known;
    } else if (is_called_by_content(path)) {
      std::error_code failure;
      const std::uintmax_t bytes = std::filesystem::file_size(path, failure);
      if (!failure) {  // Else it has just gone.
        listed[name] = bytes;
      }
    }
  }
  return listed;
}

std::set<std::string> find_clean_jobs(const StatePaths& paths, const Needed& needed) {
  std::set<std::string> clean = needed.jobs;
  std::erase_if(clean, [&](const std::string& name) {
    const std::string folder = paths.jobs() + "/" + name;
    return !is_real_folder(folder) || !temporary_files_in(folder).empty();
  });
  return clean;
}

void remove_unneeded(const StatePaths& paths,
                     FileSystem& files,
                     std::span<const UnneededFile> unneeded) {
  std::map<std::string, std::vector<std::string>> in_jobs;  // Names by folder.
  // Backwards, so that what proves that the others are the store's is the last to go.
  for (std::size_t left = unneeded.size(); left > 0; --left) {
    const std::filesystem::path path = paths.at(unneeded[left - 1].name);
    if (path.parent_path().parent_path() == paths.jobs()) {
      in_jobs[path.parent_path()].push_back(path.filename());
    } else {
      files.remove(path);
    }
  }
  for (const auto& [folder, names] : in_jobs) {
    remove_from(folder, names, files);
  }
}

bool is_moved_database(const StatePaths& paths, const std::string& name) {
  const std::string whole = without_end(name);
  return whole.starts_with(kMovedPrefix) &&
         number_in<std::uint64_t>(std::string_view(whole).substr(kMovedPrefix.size())) &&
         is_real_file(paths.at(name)) && is_own_database(paths.at(whole));
}

std::set<std::string> find_moved_databases(const StatePaths& paths) {
  std::set<std::string> names;
  for (const std::string& name : paths.names()) {
    if (is_moved_database(paths, name)) {
      names.insert(name);
    }
  }
  return names;
}

}  // namespace gradmill::coordinator
