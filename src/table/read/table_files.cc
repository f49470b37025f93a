#include "table/read/table_files.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/buckets.h"
#include "base/error.h"
#include "base/formats/natural_order.h"
#include "base/plain_text.h"
#include "table/read/array_table.h"
#include "table/read/formats/file_format.h"
#include "table/read/formats/zipped_input.h"
#include "table/read/partitions.h"
#include "table/read/source/lakehouse.h"

namespace gradmill::table {
namespace {

constexpr const char* kNameTheFiles = "name the files to read instead of their directory";

std::string entry_name(const std::string& path) { return std::filesystem::path(path).filename(); }

/// Spark and pyarrow skip such directories, as in _temporary.
bool is_hidden_directory(const std::string& path) {
  const std::string name = entry_name(path);
  return name.starts_with('.') || name.starts_with('_');
}

/// Lists a directory in natural order, after refusing the root of a lakehouse table.
std::vector<std::string> checked_entries(const std::string& directory, const FileSystem& files) {
  std::vector<std::string> entries = files.list(directory);
  refuse_lakehouse_files(entries);
  for (const std::string& entry : entries) {
    if (entry.ends_with("/metadata") && files.is_directory(entry)) {
      refuse_lakehouse_files(files.list(entry));
    }
  }
  std::ranges::sort(entries, formats::natural_less);
  return entries;
}

/// Searches a directory tree for a possible table. A tree that is too large or unreadable counts as
/// having one.
bool may_hold_table(const std::string& root, const FileSystem& files) {
  constexpr std::size_t kDirectoriesMax = 256;
  std::deque<std::string> pending = {root};
  bool has_table = false;
  for (std::size_t visited = 0; !pending.empty() && visited < kDirectoriesMax; ++visited) {
    const std::string directory = std::move(pending.front());
    pending.pop_front();
    try {
      for (const std::string& entry : checked_entries(directory, files)) {
        if (!files.is_directory(entry)) {
          has_table = has_table || may_be_table(kind_of_file(entry));
        } else if (!is_hidden_directory(entry) || is_partition_name(entry_name(entry))) {
          pending.push_back(entry);
        }
      }
    } catch (const LakehouseTable&) {
      throw;
    } catch (const Error&) {
      has_table = true;
    }
  }
  return has_table || !pending.empty();
}

/// Collects the files that may be tables, through the partition directories.
TableListing find_candidates(const std::string& root, const FileSystem& files) {
  TableListing found;
  for (std::vector<std::string> pending = {root}; !pending.empty();) {
    const std::string directory = std::move(pending.back());
    pending.pop_back();
    for (const std::string& entry : checked_entries(directory, files)) {
      const bool is_directory = files.is_directory(entry);
      const bool is_partition = is_directory && is_partition_name(entry_name(entry));
      if (is_partition) {
        pending.push_back(entry);
      } else if (is_directory && !entry_name(entry).starts_with('.') &&
                 entry_name(entry) != "_spark_metadata" && may_hold_table(entry, files)) {
        found.ignored.push_back(entry + '/');
      }
      // In a store or a bucket, one name can be both a file and a directory.
      if (is_directory && !files.is_regular_file(entry) &&
          (is_partition || !has_table_extension(entry))) {
        continue;
      }
      if (const FileKind kind = kind_of_file(entry); kind == FileKind::kSidecar) {
        found.ignored.push_back(entry);
      } else if (kind != FileKind::kOther) {
        found.files.push_back(entry);
      }
    }
  }
  std::ranges::sort(found.files, formats::natural_less);
  return found;
}

bool have_same_bytes(ByteInput one, ByteInput other) {
  std::string left;
  std::string right;
  while (true) {
    while (left.empty() && one.read(left)) {
    }
    while (right.empty() && other.read(right)) {
    }
    const std::size_t common = std::min(left.size(), right.size());
    if (common == 0 || left.compare(0, common, right, 0, common) != 0) {
      return left.empty() && right.empty();
    }
    left.erase(0, common);
    right.erase(0, common);
  }
}

bool is_compressed_name(const std::string& path) {
  return uncompressed_name(path) != entry_name(path);
}

bool is_compressed_copy(const std::string& copy, const std::string& file, const FileSystem& files) {
  if (!is_compressed_name(copy)) {
    return false;
  }
  ByteInput input = files.open(copy);
  return have_same_bytes(copy.ends_with(".zip") ? open_zipped(input, "").bytes : std::move(input),
                         files.open(file));
}

/// Files that differ only in their extensions could be copies or different rows, and only a
/// compressed copy can be recognised.
void remove_copies(std::vector<std::string>& paths, const FileSystem& files) {
  std::map<std::string, std::string> by_stem;
  std::set<std::string> copies;
  for (const bool is_compressed : {false, true}) {
    for (const std::string& path : paths) {
      if (is_compressed_name(path) != is_compressed) {
        continue;
      }
      std::filesystem::path stem = std::filesystem::path(path).parent_path();
      stem /= uncompressed_name(path);
      if (!path.contains("-ubyte")) {  // As in train-images.idx3-ubyte.
        stem.replace_extension();
      }
      const auto [first, is_new] = by_stem.try_emplace(stem, path);
      if (is_new) {
        continue;
      }
      require_input(is_compressed_copy(path, first->second, files),
                    fmt::format("{} and {} could be copies or different rows; {}",
                                plain_line(first->second),
                                plain_line(path),
                                kNameTheFiles));
      copies.insert(path);
    }
  }
  std::erase_if(paths, [&](const std::string& path) { return copies.contains(path); });
}

/// Label files are read with their features.
void remove_label_files(std::vector<std::string>& paths) {
  std::set<std::string> labels;
  for (const std::string& path : paths) {
    if (kind_of_file(path) == FileKind::kArray) {
      labels.insert_range(label_file_paths(path));
    }
  }
  std::erase_if(paths, [&](const std::string& path) {
    return labels.contains(path) && kind_of_file(path) == FileKind::kArray;
  });
}

/// Rejects tables beside partition directories, where either could be the data.
void check_same_depth(const std::vector<std::string>& paths) {
  const auto depth = [](const std::string& path) { return std::ranges::count(path, '/'); };
  for (const std::string& path : paths) {
    if (depth(path) != depth(paths.front())) {
      throw invalid_input(fmt::format("{} and {} are not partitioned alike; {}",
                                      plain_line(paths.front()),
                                      plain_line(path),
                                      kNameTheFiles));
    }
  }
}

}  // namespace

TableListing list_tables(const std::string& path, const FileSystem& file_system) {
  if (!file_system.is_directory(path)) {
    require_input(!path.contains("://") || is_s3_url(path) || file_system.is_regular_file(path),
                  plain_line(path.substr(0, path.find("://"))) +
                      ":// URLs are not supported; use s3:// or https://");
    return {{path}};
  }
  TableListing listing = find_candidates(path, file_system);
  if (&file_system == &local_files()) {  // Other file systems hold nothing above `path`.
    refuse_local_lakehouse_above(path, listing.files);
  }
  for (const std::string& file : listing.files) {
    if (!file_system.is_regular_file(file)) {
      throw invalid_input(plain_line(file) + ": is not a regular file, or is a broken link");
    }
  }
  remove_copies(listing.files, file_system);
  for (const std::string& file : listing.files) {
    if (kind_of_file(file) == FileKind::kUnknown) {
      throw invalid_input(
          fmt::format("{}: may hold rows, but is not named like a supported table; move it, or {}",
                      plain_line(file),
                      kNameTheFiles));
    }
  }
  remove_label_files(listing.files);
  if (listing.files.empty()) {
    throw invalid_input(
        plain_line(path) +
        ": contains no table files; expected .csv, .tsv, .txt, .data, .dat, .parquet, .arrow, "
        ".jsonl, .xlsx, .npy, .npz, idx3-ubyte or no extension" +
        (listing.ignored.empty() ? ""
                                 : "; to read a subdirectory or another file, name it, as in " +
                                       plain_line(listing.ignored.front())));
  }
  check_same_depth(listing.files);
  return listing;
}

Diagnostic ignored_files_note(std::span<const std::string> ignored) {
  constexpr std::size_t kNamesMax = 10;
  std::string names;
  for (const std::string& path : ignored.first(std::min(ignored.size(), kNamesMax))) {
    names += (names.empty() ? "" : ", ") + plain_line(path);
  }
  if (ignored.size() > kNamesMax) {
    names += fmt::format(" and {} more", ignored.size() - kNamesMax);
  }
  return {.code = "files_ignored", .message = "files ignored unless you name them: " + names};
}

}  // namespace gradmill::table
