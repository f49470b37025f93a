// What looks wrong about how rows are divided. Each function returns a line that says what to do,
// or an empty one. Keys are those of table::row_keys().
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/data_set.h"
#include "engine/signature.h"

namespace gradmill::engine {

using RowKeys = std::vector<std::uint64_t>;

/// Files with the very same rows, as after a copy or a link too many.
[[nodiscard]] std::string same_files_warning(const DataSet& data,
                                             const RowKeys& training,
                                             const RowKeys& validation);

/// Validation rows that are training rows, too, beyond those that any two samples of such a table
/// would share. Both lists are sorted.
[[nodiscard]] std::string leak_warning(const RowKeys& training, const RowKeys& validation);

/// So many copies among the sorted rows that those held out of them are hardly new.
[[nodiscard]] std::string copies_warning(const RowKeys& rows);

/// A file, as a shard, whose labels are far from those of all; `shards` has one list a file.
[[nodiscard]] std::string uneven_labels_warning(const DataSet& data,
                                                const Signature& signature,
                                                const std::vector<Rows>& shards);

}  // namespace gradmill::engine
