// Which rows are learned from, in which shard, and which validate. Rows come in the order of
// table::rows_in_order(), so that every n-th of them is a stratified sample.
#pragma once

#include <cstddef>
#include <vector>

#include "engine/signature.h"

namespace gradmill::engine {

/// Takes a fifth of the rows out and returns them; of a large table 50,000. There are at least two.
[[nodiscard]] Rows hold_out(Rows& rows);

/// How many shards so many rows of so many features make, wherever they are trained.
[[nodiscard]] std::size_t shard_count(std::size_t rows, std::size_t features);

/// The rows dealt out as cards are: even shards, each with its share of every class.
[[nodiscard]] std::vector<Rows> dealt(const Rows& rows, std::size_t shards);

/// The rows by the file that they are from, in its order; one list a file, perhaps empty.
[[nodiscard]] std::vector<Rows> by_file(Rows rows, const table::Table& table);

}  // namespace gradmill::engine
