// Locates and reads the training and validation data of a job.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "pipeline/options/training_options.h"
#include "table/read/source/file_system.h"
#include "table/read/table_files.h"
#include "table/table.h"

namespace gradmill::pipeline {

/// The files and directories that a user names.
struct DataPaths {
  std::vector<std::string> training;
  std::string validation{};  ///< May be empty.
};

/// Returns the file system that a path belongs to.
using FileSystemOf = std::function<const table::FileSystem&(const std::string& path)>;

/// The paths of a job's data files, grouped by role.
struct DataFiles {
  std::vector<std::string> training;
  std::vector<std::string> validation;
  std::vector<std::string> ignored;  ///< The unused files and subdirectories of a data directory.
};

/// Expands files and directories into lists of training and validation files.
///
/// Within a directory, names that start with the word "valid" or "validation" are validation data.
/// If some start with the word "train", only those are training data, and test files are ignored. A
/// non-empty `validation` path replaces the validation files found this way. Throws
/// Error(kInvalidInput) like table::list_tables(), if there is no training file, or if a file
/// beside "train" files has no role.
[[nodiscard]] DataFiles find_data_files(
    const DataPaths& paths,
    const FileSystemOf& files_of = [](const std::string&) -> const table::FileSystem& {
      return table::local_files();
    });

/// Returns whether the last component of `path` is named like a validation or test set.
[[nodiscard]] bool is_held_out_name(const std::string& path);

using table::ignored_files_note;

/// The name of the column that DataSet::has_appended_weights refers to.
inline constexpr const char* kAppendedWeightColumn = "(sample weight)";

/// The parsed training table, the optional validation table, and the files that they came from.
struct DataSet {
  DataFiles files;
  table::Table training{};
  std::optional<table::Table> validation{};
  /// Whether the last training column holds sample weights that the user supplied separately. The
  /// model then does not list that column among its inputs.
  bool has_appended_weights = false;
};

/// Parses the data files. Throws Error(kInvalidInput), naming the file, if one cannot be parsed.
[[nodiscard]] DataSet read_data_set(DataFiles files,
                                    const table::ReadOptions& options = {},
                                    const table::FileSystem& file_system = table::local_files());

/// Derives a model name from a local or `store:` path by dropping its directory and a file's
/// extensions. A directory called train or training is named after its parent. Returns "model" for
/// standard input and other file descriptors.
[[nodiscard]] std::string default_model_name(const std::string& path);

}  // namespace gradmill::pipeline
