// The tables of a training.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "table/table.h"

namespace gradmill::engine {

struct DataFiles {
  std::vector<std::string> training;
  std::vector<std::string> validation;
  std::vector<std::string> left_out;  ///< Tables of a folder that are neither.
};

/// The files behind these paths, as table::files_of() finds them. Those of a folder whose names
/// begin with "valid" are for validation, unless `validation` names others; if some begin with
/// "train", these alone are for training. Throws Error(kInvalidInput).
[[nodiscard]] DataFiles find_data_files(const std::vector<std::string>& paths,
                                        const std::string& validation);

struct DataSet {
  DataFiles files;
  table::Table training;
  std::optional<table::Table> validation;
};

/// Throws Error(kInvalidInput) that names the file.
[[nodiscard]] DataSet read_data_set(DataFiles files);

/// What a model of the table at `path` is called: its name without folder and endings.
[[nodiscard]] std::string name_of_table(const std::string& path);

}  // namespace gradmill::engine
