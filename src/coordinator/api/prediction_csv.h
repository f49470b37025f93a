// Predictions as a CSV table.
#pragma once

#include <string>

#include "coordinator/api/table_models.h"
#include "table/read/raw_rows.h"

namespace gradmill::coordinator::web {

/// Returns the input rows with their predictions appended, as UTF-8 CSV with a byte-order mark. The
/// input's fields, delimiter and decimal separator are preserved.
///
/// `predictions` may cover only the rows from `first_row` on. Only the first part has the header.
[[nodiscard]] std::string prediction_csv(const table::RawRows& rows,
                                         const TableModel& model,
                                         const PredictionsView& predictions,
                                         std::size_t first_row = 0);

}  // namespace gradmill::coordinator::web
