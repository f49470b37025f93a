// Answers for a spreadsheet.
#pragma once

#include <string>

#include "coordinator/web/table_models.h"
#include "table/raw_rows.h"

namespace gradmill::coordinator::web {

/// The rows, each with what the model has `said` of it behind it, as CSV in UTF-8 with a byte-order
/// mark. Fields stay as they are written, and so do delimiter and decimal sign.
[[nodiscard]] std::string answered_table(const table::RawRows& rows,
                                         const TableModel& model,
                                         const PredictionsView& said);

}  // namespace gradmill::coordinator::web
