// Locates and reads the training and validation data of a job.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "table/table.h"

namespace gradmill::engine {

/// The paths of a job's data files, grouped by role.
struct DataFiles {
  std::vector<std::string> training;
  std::vector<std::string> validation;
  std::vector<std::string> ignored;  ///< Files in a data directory that the job does not use.
};

/// Expands files and directories into lists of training and validation files.
///
/// Within a directory, files named "valid*" are validation data. If any files are named "train*",
/// only those are training data. A non-empty `validation` path replaces the validation files found
/// this way. Throws Error(kInvalidInput) if there is no training file.
[[nodiscard]] DataFiles find_data_files(const std::vector<std::string>& paths,
                                        const std::string& validation);

/// The parsed training table, the optional validation table, and the files that they came from.
struct DataSet {
  DataFiles files;
  table::Table training;
  std::optional<table::Table> validation;
};

/// Parses the data files. Throws Error(kInvalidInput), naming the file, if one cannot be parsed.
[[nodiscard]] DataSet read_data_set(DataFiles files, const table::ReadOptions& options = {});

/// Derives a model name from a data path by dropping its directory and extensions. Returns "model"
/// for standard input and other file descriptors.
[[nodiscard]] std::string default_model_name(const std::string& path);

}  // namespace gradmill::engine
