// The input of a prediction, checked in the same way for every interface.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "model/model.h"
#include "pipeline/predict/row_details.h"
#include "pipeline/read/item_set.h"

namespace gradmill::pipeline {

/// Table rows, or else images or texts, that fit a model.
struct PredictionInput {
  table::Table table{};      ///< Has no columns if the input is a list of items.
  model::Rows incomplete{};  ///< The table's rows that get an error instead of a prediction.
  ItemSet items{};           ///< Beside a table, they only name and label its rows.
  RowDetails details{};
  Diagnostics warnings{};  ///< Such as categories that were not seen in training.

  [[nodiscard]] bool is_table() const { return !table.columns.empty(); }
  [[nodiscard]] std::size_t rows() const { return is_table() ? table.rows() : items.size(); }
  /// Returns the names of `count` items, starting at `first`, or nothing if there are no items.
  [[nodiscard]] std::vector<std::string> row_names(std::size_t first, std::size_t count) const;
  /// Returns the histograms of the table's usable rows; see model/drift.h.
  [[nodiscard]] InputCounts value_counts(const model::Signature& signature) const;
  /// Returns `warnings` and a summary of the unusable rows, for results without per-row errors.
  [[nodiscard]] Diagnostics all_warnings() const;
};

/// Returns whether an input of `model` is an image or a text, rather than a table row.
[[nodiscard]] bool takes_items(const ServedModel& model);

/// Returns whether `model` reads the file `name` as table rows. A text model does so only if it was
/// trained on a table, and the file is a table or standard input.
[[nodiscard]] bool reads_table_rows(const ServedModel& model, const std::string& name);

/// Returns the options for parsing a model's input. `given` overrides the training table's format.
/// Malformed rows are kept. `keep` names further columns that the output needs.
[[nodiscard]] table::ReadOptions input_read_options(const model::Signature& signature,
                                                    const table::ReadOptions& given = {},
                                                    const std::vector<std::string>& keep = {});

/// Matches a table to the model's columns, finds its unusable rows, and tests for drift. Throws
/// Error(kInvalidInput), prefixed with `name`, if a column is absent or no row is usable.
[[nodiscard]] PredictionInput table_input(const model::Signature& signature,
                                          table::Table table,
                                          const std::string& name);

/// Like table_input(), for output that identifies its rows: by the model's identifier columns, the
/// columns in `keep`, and the texts of a text model. Also throws if a column in `keep` is absent.
[[nodiscard]] PredictionInput identified_table_input(const model::Signature& signature,
                                                     table::Table table,
                                                     const std::string& name,
                                                     const std::vector<std::string>& keep = {});

/// Like identified_table_input(), for a part of a table, which need not have a usable row,
/// and is not tested for drift.
[[nodiscard]] PredictionInput table_part_input(const model::Signature& signature,
                                               table::Table table,
                                               const std::string& name,
                                               const std::vector<std::string>& keep);

/// Predicts `count` rows of `input`, starting at `first`. Throws like Model::predict().
[[nodiscard]] Predictions predict_range(const model::Model& model,
                                        const PredictionInput& input,
                                        std::size_t first,
                                        std::size_t count,
                                        const model::PredictOptions& options);

}  // namespace gradmill::pipeline
