// Splits rows into training shards and a validation set. Rows must be ordered by
// table::canonical_row_order(), so that taking every n-th row gives a stratified sample.
#pragma once

#include <cstddef>
#include <vector>

#include "model/signature.h"

namespace gradmill::pipeline {

/// Lists each row `copies` times in succession, so that a stratified split separates the copies.
[[nodiscard]] model::Rows repeat_rows(const model::Rows& rows, std::size_t copies);

/// Returns n such that holding out one in n of `rows` rows gives a fifth, or about 50,000 rows.
[[nodiscard]] std::size_t hold_out_interval(std::size_t rows);

/// Removes a stratified validation set of that size from `rows`, and returns it. Requires at least
/// two rows.
[[nodiscard]] model::Rows hold_out(model::Rows& rows);

/// Returns how many shards to split a training set into, based on its size but not the cluster's.
[[nodiscard]] std::size_t shard_count(std::size_t rows, std::size_t features);

/// Distributes rows round-robin into `shards` stratified shards of nearly equal size.
[[nodiscard]] std::vector<model::Rows> split_round_robin(const model::Rows& rows,
                                                         std::size_t shards);

/// Groups rows by source file, in file order. Returns a list, which may be empty, for each of the
/// `files`.
[[nodiscard]] std::vector<model::Rows> split_by_file(model::Rows rows,
                                                     const table::RowOrigins& origins,
                                                     std::size_t files);

}  // namespace gradmill::pipeline
