// Where the rows of a part of a table were read, so that messages can name them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/fields.h"

namespace gradmill::table {

struct RowOrigins {
  /// What Origin::number counts.
  enum class Unit : std::uint8_t { kLineOfFile, kRowOfFile, kRowOfTable };
  struct Origin {
    std::uint64_t file = 0;    ///< The index of the file among those of the table.
    std::uint64_t number = 0;  ///< From 1.
  };

  std::vector<Origin> rows;
  std::map<std::uint64_t, std::string> paths;  ///< By file index.
  Unit unit = Unit::kLineOfFile;

  /// Returns a phrase such as "line 7 of a.csv" or "row 6".
  [[nodiscard]] std::string describe(std::size_t row) const;
};

auto as_tuple(MaybeConst<RowOrigins> auto& origins) {
  return std::tie(origins.rows, origins.paths, origins.unit);
}

}  // namespace gradmill::table
