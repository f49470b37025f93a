// Classifies the values of a model's input. Training, clients and servers share this code.
#pragma once

#include "model/model.h"
#include "protocol/input_statistics.h"

namespace gradmill::model {

/// Returns the InputCounts::Kind of a value of the column `known`.
[[nodiscard]] std::size_t kind_of_value(table::Cell cell,
                                        const table::TextPool& texts,
                                        const table::EncodedColumn& known,
                                        const ColumnProfile& usual);

/// Adds the predictions, except errors, to a histogram with the bins of
/// TrainingProfile::prediction. Returns the rows of each class, up to the last that was predicted.
std::vector<std::uint32_t> count_predictions(const ColumnProfile& usual,
                                             const PredictionsView& predictions,
                                             InputCounts::Column& counts);

/// Counts the values of a batch, except those of incomplete rows. Returns no rows for RawRows,
/// because encoding hides what is missing or unknown, and for a table that lacks a column.
[[nodiscard]] InputCounts count_inputs(const Signature& signature, const Batch& batch);

/// Returns the monitored columns of `table` in the encoder's order, or nothing if one is absent.
[[nodiscard]] std::vector<const table::Column*> monitored_columns(const table::Encoder& encoder,
                                                                  const table::Table& table);

/// Adds `part` to `total`, which grows to as many columns.
void add_counts(InputCounts& total, const InputCounts& part);

/// Scales the counts to another number of rows, rounding down. `counts` must have rows.
void rescale_counts(InputCounts& counts, std::uint64_t rows);

}  // namespace gradmill::model
