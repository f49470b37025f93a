// Splits rows into training shards and a validation set. Rows must be ordered by
// table::canonical_row_order(), so that taking every n-th row gives a stratified sample.
#pragma once

#include <cstddef>
#include <vector>

#include "model/signature.h"

namespace gradmill::pipeline {

/// Lists each row `copies` times in succession, so that a stratified split separates the copies.
[[nodiscard]] model::Rows repeat_rows(const model::Rows& rows, std::size_t copies);

/// Removes a stratified validation set from `rows` and returns it: a fifth of the rows, or about
/// 50,000 from a large table. Requires at least two rows.
[[nodiscard]] model::Rows hold_out(model::Rows& rows);

/// Returns how many shards to split a training set into, based on its size but not the cluster's.
[[nodiscard]] std::size_t shard_count(std::size_t rows, std::size_t features);

/// Returns the rows to fit an encoder to: all, or a stratified sample of a million.
[[nodiscard]] model::Rows encoder_sample(const model::Rows& rows);

/// Distributes rows round-robin into `shards` stratified shards of nearly equal size.
[[nodiscard]] std::vector<model::Rows> split_round_robin(const model::Rows& rows,
                                                         std::size_t shards);

/// Groups rows by source file, in file order. Returns one list per file, which may be empty.
[[nodiscard]] std::vector<model::Rows> split_by_file(model::Rows rows, const table::Table& table);

}  // namespace gradmill::pipeline
