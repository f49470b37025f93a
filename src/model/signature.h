// Converts tables to model inputs and targets. Training and prediction share this code.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "ml/shard.h"
#include "model/formats/model_file.h"
#include "model/training_profile.h"
#include "protocol/items.h"
#include "protocol/prediction.h"
#include "table/encode/encoder.h"

namespace gradmill::model {

/// A list of zero-based row indices into a table.
using Rows = std::vector<std::uint32_t>;

/// Returns `count` consecutive row indices, starting at `first`.
[[nodiscard]] Rows rows_from(std::size_t first, std::size_t count);

/// The inputs and outputs of a model: its feature encoder and its class labels.
///
/// Methods throw Error(kInvalidInput), naming the column or cell, if a table is incompatible.
struct Signature {
  table::Encoder encoder;
  std::vector<std::string> labels;         ///< Class labels by class index; empty for regression.
  std::optional<BackboneInfo> backbone{};  ///< Set if the model has a pretrained network.
  /// The columns that the backbone embeds. They are not among the encoder's feature columns.
  std::vector<std::string> text_columns{};
  ml::Decision decision{};     ///< plain() knows only its positive class.
  TrainingProfile training{};  ///< For input monitoring. Empty for plain().
  std::string fingerprint{};   ///< Of the training rows; see row_fingerprint.h. May be empty.
  std::string group{};         ///< The column whose rows shared a validation fold, or empty.

  /// Returns whether an input is one image or one text, rather than a table row.
  [[nodiscard]] bool takes_items() const {
    return backbone && backbone->input != InputKind::kTextTable;
  }
  /// Returns the names of the columns that predictions depend on.
  [[nodiscard]] std::set<std::string> used_columns() const;
  /// Returns the used_columns() for which the model has learnt what a missing value means.
  [[nodiscard]] std::set<std::string> optional_columns() const;
  /// Returns the name of the model's only input if that is a text encoded as n-grams, or else "".
  [[nodiscard]] std::string sole_text_column() const;

  /// Encodes `rows` for a model with text columns. For kText, an item is the text. For kTextTable,
  /// it holds nested records: the encoder's floats, and then each text.
  [[nodiscard]] ItemBatch items(const table::Table& table,
                                std::span<const std::uint32_t> rows) const;

  /// Returns the input and output description of a model that takes raw numeric features without an
  /// encoder.
  [[nodiscard]] static Signature plain(const ServedModel& model);
  /// Reads the feature encoder and class labels from a model's metadata. `name` identifies the
  /// model in error messages.
  [[nodiscard]] static Signature of(const formats::ModelFile& model, const std::string& name);

  /// Like Encoder::name_columns(), but counts text columns as feature columns and requires them.
  void name_columns(table::Table& table) const;

  /// Names the columns of `table` and converts its cells to their types in training. Unlike
  /// prepare_table(), it does not check the values. `is_training` says that the rows are training
  /// rows.
  void interpret_table(table::Table& table, bool is_training = false) const;

  /// Validates `table` as model input and renames its columns to the names used in training.
  ///
  /// Returns warnings about values that the model cannot use. `name` identifies the table in
  /// messages.
  ///
  /// For a prediction, `incomplete` is not null, and each row is judged alone. Empty rows and rows
  /// with an invalid value get placeholders, and are listed in `table.bad_rows` and in
  /// `incomplete`. The caller must discard their predictions; see also require_usable_row().
  ///
  /// Otherwise the table is validation data, whose occasional invalid numbers become missing
  /// values.
  Diagnostics prepare_table(table::Table& table,
                            const std::string& name,
                            Rows* incomplete = nullptr) const;

  /// Returns the warnings of prepare_table() and those about drift, for rows that are not in a
  /// table. `skipped` lists the rows with placeholders, in ascending order. `counts` is the
  /// rows' count_inputs().
  [[nodiscard]] Diagnostics input_warnings(const table::CellRows& rows,
                                           std::span<const std::uint32_t> skipped,
                                           const InputCounts& counts) const;

  /// Throws Error(kInvalidInput) if `rows` encoded rows would occupy more than `bytes_max` bytes.
  void check_encoded_size(std::size_t rows, std::uint64_t bytes_max) const;

  /// Returns the rows that have a class label, or a number for every regression target.
  [[nodiscard]] Rows labelled_rows(const table::Table& table) const;

  /// Encodes `rows` into a shard without targets. Features are stored as bytes if all are integers
  /// in [0, 255] and the encoder is not compact, and as floats otherwise.
  [[nodiscard]] ml::Shard features(const table::Table& table,
                                   std::span<const std::uint32_t> rows) const;
  /// Returns a shard with only the ground truth of `rows`: class indices or regression targets.
  /// Unknown labels get the index labels.size(). Multi-label targets are 0 or 1.
  [[nodiscard]] ml::Shard ground_truth(const table::Table& table,
                                       std::span<const std::uint32_t> rows) const;
  /// Encodes `rows` into a shard with both features and ground truth.
  [[nodiscard]] ml::Shard shard(const table::Table& table,
                                std::span<const std::uint32_t> rows) const;
  /// Reconstructs a table from encoded shards. This is lossy; see Encoder::decode().
  [[nodiscard]] table::Table decode_shards(std::span<const ml::Shard> shards) const;

  /// Returns a message fragment that counts the rows with a label unknown to the model and shows
  /// the first such row. Returns an empty string if all labels are known.
  [[nodiscard]] std::string unknown_labels(const table::Table& table,
                                           std::span<const std::uint32_t> rows) const;
};

/// Returns the class index of a user-supplied label, as LabelIndex finds it. Throws
/// Error(kInvalidInput), prefixed with `option`, if the label is not in `labels`.
[[nodiscard]] std::size_t find_class_index(const std::vector<std::string>& labels,
                                           const std::string& label,
                                           const std::string& option);

/// Stores the float features of `shard` as bytes if all are integers in [0, 255].
void narrow_to_bytes(ml::Shard& shard);

/// Returns a view of a shard's features for a prediction request. The shard must outlive the view.
[[nodiscard]] RawRows raw_rows(const ml::Shard& shard);

}  // namespace gradmill::model
