// Size limits for cache directories whose entries are named by their SHA-256.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

namespace gradmill {

/// Creates a cache directory and its parents. Only the owner can enter `directory`, also if it
/// existed, because its entries derive from private data. Writing an entry reports any failure.
void create_cache_directory(const std::filesystem::path& directory);

/// Lists the entries that are named like a digest. A cache has not created any others.
[[nodiscard]] std::vector<std::filesystem::path> cache_entries(
    const std::filesystem::path& directory);

/// Marks an entry as recently used. Ignores errors.
void touch_cache_entry(const std::filesystem::path& path);

/// Deletes the least recently used entries of `directories` until at most `bytes_max` remain in
/// total. Ignores errors, because other processes may share the cache.
void evict_cache_entries(const std::vector<std::filesystem::path>& directories,
                         std::uint64_t bytes_max);

}  // namespace gradmill
