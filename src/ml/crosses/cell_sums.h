// Computes target statistics from all rows of a table, in the manner of MapReduce: count_cells()
// for each part of the rows, then merge_cells(). The result does not depend on the parts or their
// order.
//
// All functions are pure, are safe for untrusted bytes, and throw Error(kInvalidInput) if their
// arguments do not match.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "ml/crosses/cross.h"
#include "ml/crosses/cross_tables.h"
#include "ml/shard.h"

namespace gradmill::ml {

/// Returns the label sums of each cell and stratum of `shards`, which have compact rows and blocks.
[[nodiscard]] std::string count_cells(const CrossPlan& plan, std::span<const BorrowedShard> shards);

/// Adds up `count` crosses, from `first` on, of the results of count_cells(). The result describes
/// itself. A list of such results stands for all their crosses, in order.
[[nodiscard]] std::string merge_cells(const CrossPlan& plan,
                                      std::size_t first,
                                      std::size_t count,
                                      std::span<const std::string_view> parts,
                                      const std::stop_token& stop = {});

/// Returns the inputs with which a fit sees the rows of `shard`: floats, [rows, inputs].
///
/// No row gets anything from the labels of its own stratum, or from those of the fold `held_out`;
/// see FitSpec::fold. With periods, a row gets the labels of earlier periods, and a backtest none
/// of the latest rows. A few training rows get the inputs of unknown cells, which a model must
/// expect.
[[nodiscard]] std::string cross_fitted_inputs(std::span<const std::string_view> merged,
                                              const BorrowedShard& shard,
                                              std::uint32_t held_out);

/// Returns the tables for prediction of the crosses that give the first `inputs` inputs. They have
/// the labels of all rows, except those of the fold `held_out`.
[[nodiscard]] CrossTables cross_tables(std::span<const std::string_view> merged,
                                       std::uint32_t inputs,
                                       std::optional<std::uint32_t> held_out = {});

}  // namespace gradmill::ml
