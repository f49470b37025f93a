// What a model takes and tells, and tables as its rows: the one way for training and prediction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "formats/model_file.h"
#include "ml/shard.h"
#include "protocol/prediction.h"
#include "table/encoder.h"

namespace gradmill::engine {

/// Rows of a table, by their place in it.
using Rows = std::vector<std::uint32_t>;

/// `count` rows from `first` on.
[[nodiscard]] Rows rows_from(std::size_t first, std::size_t count);

/// All of its functions throw Error(kInvalidInput) that names the column or the cell that does not
/// suit.
struct Signature {
  table::Encoder encoder;
  std::vector<std::string> labels;  ///< Of the classes; none where the model tells amounts.

  /// That of a model without an encoder.
  [[nodiscard]] static Signature plain(const ServedModel& model);
  /// `name` is for messages.
  [[nodiscard]] static Signature of(const formats::ModelFile& model, const std::string& name);

  /// Calls the columns of a table as the model does, and sees that none is missing. `name` is the
  /// table's, for messages. Its notes then tell of columns with much that training never saw,
  /// and of odd cells among numbers, which become gaps.
  /// With `incomplete`, a few rows may lack numbers for which the model has no substitute: they are
  /// listed there, ascending, and have zeros instead, so that their predictions mean nothing.
  void adopt(table::Table& table, const std::string& name, Rows* incomplete = nullptr) const;

  /// Sees to it, before they are made, that the features of so many rows take at most `bytes_max`.
  void check_room(std::size_t rows, std::uint64_t bytes_max) const;

  /// The rows that have all targets.
  [[nodiscard]] Rows labelled_rows(const table::Table& table) const;

  /// Features alone: bytes, if all of them are integers in 0..255.
  [[nodiscard]] ml::Shard features(const table::Table& table,
                                   std::span<const std::uint32_t> rows) const;
  /// Labels or targets alone. A label that the model does not know is labels.size().
  [[nodiscard]] ml::Shard truth(const table::Table& table,
                                std::span<const std::uint32_t> rows) const;
  /// Both.
  [[nodiscard]] ml::Shard shard(const table::Table& table,
                                std::span<const std::uint32_t> rows) const;
  /// The way back from shards, as far as Encoder::decode() goes.
  [[nodiscard]] table::Table table_of(std::span<const ml::Shard> shards) const;

  /// For people: how many of the rows have a label that the model does not know, and the first of
  /// them; empty if none has.
  [[nodiscard]] std::string unknown_labels(const table::Table& table,
                                           std::span<const std::uint32_t> rows) const;
};

/// The place of a label that a user wrote, where 1, 1.0 and 01 are one. Throws Error(kInvalidInput)
/// starting with `option` if it is none of `labels`.
[[nodiscard]] std::size_t place_of_label(const std::vector<std::string>& labels,
                                         const std::string& label,
                                         const std::string& option);

/// The features of a shard as calls carry them; the shard must outlive them.
[[nodiscard]] RawRows raw_rows(const ml::Shard& shard);

}  // namespace gradmill::engine
