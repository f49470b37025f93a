#include "base/cache_directory.h"

#include <chrono>
#include <map>

#include "base/digest.h"

namespace gradmill {

void create_cache_directory(const std::filesystem::path& directory) {
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  std::filesystem::permissions(directory, std::filesystem::perms::owner_all, failure);
}

std::vector<std::filesystem::path> cache_entries(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> paths;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(directory, failure), end; entry != end;
       entry.increment(failure)) {
    if (parse_digest(entry->path().filename().native())) {
      paths.push_back(entry->path());
    }
  }
  return paths;
}

void touch_cache_entry(const std::filesystem::path& path) {
  std::error_code failure;
  std::filesystem::last_write_time(path, std::chrono::file_clock::now(), failure);
}

void evict_cache_entries(const std::vector<std::filesystem::path>& directories,
                         std::uint64_t bytes_max) {
  std::error_code failure;
  std::multimap<std::filesystem::file_time_type, std::filesystem::path, std::greater<>> entries;
  for (const std::filesystem::path& directory : directories) {
    for (const std::filesystem::path& path : cache_entries(directory)) {
      entries.emplace(std::filesystem::last_write_time(path, failure), path);
    }
  }
  std::uint64_t kept = 0;
  for (const auto& [used_at, path] : entries) {
    if (const std::uint64_t bytes = std::filesystem::file_size(path, failure); failure) {
      continue;
    } else if (kept + bytes > bytes_max) {
      std::filesystem::remove(path, failure);
    } else {
      kept += bytes;
    }
  }
}

}  // namespace gradmill
