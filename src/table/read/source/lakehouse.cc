#include "table/read/source/lakehouse.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "table/read/source/file_system.h"

namespace gradmill::table {
namespace {

LakehouseTable lakehouse_error(std::string_view root,
                               std::string_view format,
                               std::string_view reader) {
  return LakehouseTable(
      fmt::format("{}: is {} table, whose files also hold deleted and replaced rows; export its "
                  "current rows first, as in Python: {}",
                  plain_line(root.empty() ? "." : root),
                  format,
                  reader));
}

/// Returns the part of `path` before its component `name`, or nullopt if it has none.
std::optional<std::string> part_before(const std::string& path, const std::string& name) {
  const std::size_t at = ('/' + path + '/').find('/' + name + '/');
  return at == std::string::npos ? std::nullopt
                                 : std::optional(path.substr(0, std::max<std::size_t>(at, 1) - 1));
}

bool has_parquet_file(std::span<const std::string> files) {
  return std::ranges::any_of(files, [](const auto& file) { return file.ends_with(".parquet"); });
}

void refuse_lakehouse_root(const std::string& directory, const PathsBelow& below) {
  for (const char* const log : {"/_delta_log", "/.hoodie", "/metadata"}) {
    refuse_lakehouse_files(below(directory + log));
  }
}

std::vector<std::string> urls_of(const std::vector<ObjectVersion>& objects) {
  return objects | std::views::transform(&ObjectVersion::url) | std::ranges::to<std::vector>();
}

}  // namespace

void refuse_lakehouse_files(std::span<const std::string> paths) {
  for (const std::string& path : paths) {
    if (const auto root = part_before(path, "_delta_log")) {
      throw lakehouse_error(*root,
                            "a Delta Lake",
                            "deltalake.DeltaTable(PATH).to_pandas().to_parquet('export.parquet')");
    }
    if (const auto root = part_before(path, ".hoodie")) {
      throw lakehouse_error(
          *root, "an Apache Hudi", "spark.read.format('hudi').load(PATH).write.parquet('export')");
    }
    if (const auto root = part_before(path, "metadata");
        root && (path.ends_with(".metadata.json") || path.ends_with(".metadata.json.gz") ||
                 path.ends_with("/version-hint.text"))) {
      throw lakehouse_error(*root,
                            "an Apache Iceberg",
                            "catalog.load_table(NAME).scan().to_pandas().to_parquet("
                            "'export.parquet'), with a catalog of pyiceberg");
    }
  }
}

void refuse_lakehouse(const std::string& directory,
                      std::span<const std::string> files,
                      const PathsBelow& below) {
  refuse_lakehouse_files(files);
  if (!has_parquet_file(files)) {
    return;
  }
  const std::size_t first = is_s3_url(directory) ? kS3Scheme.size() : 0;
  for (std::size_t end = directory.find('/', first); end != std::string::npos;
       end = directory.find('/', end + 1)) {
    refuse_lakehouse_root(directory.substr(0, end), below);
  }
}

void refuse_local_lakehouse_above(const std::string& directory,
                                  std::span<const std::string> files) {
  if (!has_parquet_file(files)) {
    return;
  }
  const auto below = [](const std::string& log) {
    std::vector<std::string> paths;
    std::error_code failure;
    if (std::filesystem::is_directory(log, failure)) {
      paths.push_back(log);
    }
    for (std::filesystem::directory_iterator entry(log, failure), end; entry != end;
         entry.increment(failure)) {
      paths.push_back(entry->path());
    }
    return paths;
  };
  std::error_code failure;
  for (auto parent = std::filesystem::canonical(directory.empty() ? "." : directory, failure);
       parent.has_relative_path();
       parent = parent.parent_path()) {
    refuse_lakehouse_root(parent, below);
  }
}

std::vector<ObjectVersion> list_input_objects(Buckets& buckets,
                                              const std::string& url,
                                              const std::stop_token& stop) {
  std::vector<ObjectVersion> objects = list_objects(buckets, url, stop);
  const auto below = [&](const std::string& prefix) -> std::vector<std::string> {
    try {
      return urls_of(buckets.list(prefix + '/', "").objects);
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kNotAllowed) {
        throw;
      }
      return {};
    }
  };
  if (objects.front().url != url) {
    refuse_lakehouse(without_final_slash(url), urls_of(objects), below);
  }
  return objects;
}

}  // namespace gradmill::table
