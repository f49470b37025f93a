// Reuses one model's validation rows to evaluate another model. Validation rows are stored only as
// encoded features, so anything that the first model's encoder discarded is lost.
#pragma once

#include "table/encode/encoder.h"

namespace gradmill::engine {

/// Adapts validation rows recovered from one model's features (encoder `source`) so that another
/// model's encoder, `destination`, can encode them.
///
/// Columns are matched by name if both encoders were fitted on tables with a header, and by
/// position otherwise. Throws Error(kInvalidInput) if the rows have lost columns, categories,
/// precision or missing values that `destination` depends on.
[[nodiscard]] table::Table adapt_validation_rows(table::Table rows,
                                                 const table::Encoder& source,
                                                 const table::Encoder& destination);

}  // namespace gradmill::engine
