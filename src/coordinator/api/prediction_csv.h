// Predictions as a CSV table.
#pragma once

#include <string>

#include "coordinator/api/table_models.h"
#include "table/raw_rows.h"

namespace gradmill::coordinator::web {

/// Returns the input rows with their predictions appended, as UTF-8 CSV with a byte-order mark. The
/// input's fields, delimiter and decimal separator are preserved.
[[nodiscard]] std::string prediction_csv(const table::RawRows& rows,
                                         const TableModel& model,
                                         const PredictionsView& predictions);

}  // namespace gradmill::coordinator::web
