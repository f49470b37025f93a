// Refuses Delta Lake, Iceberg and Hudi tables. Their data files keep deleted and replaced rows, and
// only their logs say which rows count.
#pragma once

#include <functional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/buckets.h"
#include "base/error.h"

namespace gradmill::table {

/// An Error(kInvalidInput) that names the table, and says how to export it.
class LakehouseTable final : public Error {
 public:
  explicit LakehouseTable(const std::string& message) : Error(ErrorCode::kInvalidInput, message) {}
};

/// Returns the paths of some files or directories below a directory, or none if it does not exist.
using PathsBelow = std::function<std::vector<std::string>(const std::string& directory)>;

/// Throws LakehouseTable if one of `paths` is, or lies in, the log of a table.
void refuse_lakehouse_files(std::span<const std::string> paths);

/// Throws LakehouseTable if a directory in a store or bucket is a table, contains one or lies in
/// one. `files` are the paths of all files below it. Calls `below` at most three times for each
/// parent directory, and only if there are Parquet files.
void refuse_lakehouse(const std::string& directory,
                      std::span<const std::string> files,
                      const PathsBelow& below);

/// Throws LakehouseTable if `files`, which lie below the local `directory`, include Parquet files,
/// and that directory or a parent is a table.
void refuse_local_lakehouse_above(const std::string& directory, std::span<const std::string> files);

/// Like list_objects(), but also throws like refuse_lakehouse(). It skips the parent prefixes that
/// the caller may not list.
[[nodiscard]] std::vector<ObjectVersion> list_input_objects(Buckets& buckets,
                                                            const std::string& url,
                                                            const std::stop_token& stop = {});

}  // namespace gradmill::table
