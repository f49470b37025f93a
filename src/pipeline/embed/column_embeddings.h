// Joins the embeddings of a table's text or image columns with its encoded features.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/blob.h"
#include "ml/shard.h"
#include "table/table.h"

namespace gradmill::pipeline {

/// Maps cell values to embeddings. A missing value is the empty string.
///
/// It throws Error(kInvalidInput) if a table lacks one of the `columns`.
struct ColumnEmbeddings {
  BlobRef backbone{};
  std::uint32_t width = 0;  ///< The number of floats in an embedding.
  std::function<std::span<const float>(const std::string& value)> embedding_of{};

  /// Appends an embedding per column to each row of `shard`, which holds the given `rows` of
  /// `table`.
  void append_to(ml::Shard& shard,
                 const table::Table& table,
                 std::span<const std::uint32_t> rows,
                 const std::vector<std::string>& columns) const;
};

/// Returns the distinct values of the `columns` of a table. Throws like ColumnEmbeddings.
[[nodiscard]] std::set<std::string> cell_values(const table::Table& table,
                                                const std::vector<std::string>& columns);

}  // namespace gradmill::pipeline
