// Diagnostics for the split into shards and validation data. Each function returns a one-line
// warning, or an empty string if it finds no problem.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/signature.h"
#include "pipeline/read/data_set.h"

namespace gradmill::pipeline {

/// One content hash per row, as computed by table::row_hashes().
using RowKeys = std::vector<std::uint64_t>;

/// Returns a warning if two data files contain the same rows, as after an accidental copy.
[[nodiscard]] std::string duplicate_files_warning(const DataSet& data,
                                                  const RowKeys& training,
                                                  const RowKeys& validation);

/// Returns a data leakage warning if more validation rows occur in the training data than chance
/// would explain. Both lists of row hashes must be sorted.
[[nodiscard]] std::string leakage_warning(const RowKeys& training, const RowKeys& validation);

/// Returns a warning if at least a third of the rows have duplicates, which would leak into a
/// held-out set. The row hashes must be sorted.
[[nodiscard]] std::string duplicate_rows_warning(const RowKeys& rows);

/// Returns a warning if a shard's class distribution differs strongly from the overall one.
/// `shards` holds one list of rows per training file.
[[nodiscard]] std::string class_skew_warning(const DataSet& data,
                                             const model::Signature& signature,
                                             const std::vector<model::Rows>& shards);

}  // namespace gradmill::pipeline
