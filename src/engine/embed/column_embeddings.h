// Joins the embeddings of a table's text or image columns with its encoded features.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/blob.h"
#include "ml/shard.h"
#include "table/table.h"

namespace gradmill::engine {

/// Maps cell values to embeddings. A missing value is the empty string.
///
/// The methods throw Error(kInvalidInput) if a table lacks one of the `columns`.
struct ColumnEmbeddings {
  using ByValue = std::map<std::string, std::vector<float>>;

  BlobRef backbone{};
  std::uint32_t width = 0;  ///< The number of floats in an embedding.
  ByValue known{};
  /// Returns an embedding for each of some distinct values that are not yet known.
  std::function<ByValue(std::vector<std::string>)> compute{};

  /// Computes all embeddings that `tables` need, in at most one call of `compute`.
  void prepare(const std::vector<const table::Table*>& tables,
               const std::vector<std::string>& columns);

  /// Appends an embedding per column to each row of `shard`, which holds the given `rows` of a
  /// prepared table.
  void append_to(ml::Shard& shard,
                 const table::Table& table,
                 std::span<const std::uint32_t> rows,
                 const std::vector<std::string>& columns) const;
};

}  // namespace gradmill::engine
