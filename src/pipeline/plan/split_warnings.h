// Diagnostics for the files of a job. Each function returns a one-line warning, or an empty string
// if it finds no problem.
#pragma once

#include <string>
#include <vector>

#include "model/signature.h"
#include "pipeline/profile/profile.h"

namespace gradmill::pipeline {

/// Returns a warning if two data files contain the same rows, as after an accidental copy.
/// `validation` may be null.
[[nodiscard]] std::string duplicate_files_warning(const TableProfile& training,
                                                  const TableProfile* validation);

/// Returns a warning if a shard's class distribution differs strongly from the overall one.
/// `shards` holds a list of rows of `table` for each of the `files`.
[[nodiscard]] std::string class_skew_warning(const table::Table& table,
                                             const std::vector<std::string>& files,
                                             const model::Signature& signature,
                                             const std::vector<model::Rows>& shards);

}  // namespace gradmill::pipeline
