// The validation rows of one model as rows for another. They are kept as features alone, so they
// have lost what the first one's encoder does not know.
#pragma once

#include "table/encoder.h"

namespace gradmill::engine {

/// `rows`, as Signature::table_of() gives them for `lender`, with the names that `borrower` has for
/// their columns: the same ones if both learned from tables with names, else those of the same
/// places. Throws Error(kInvalidInput) if they have lost something that `borrower` goes by.
[[nodiscard]] table::Table borrowed_rows(table::Table rows,
                                         const table::Encoder& lender,
                                         const table::Encoder& borrower);

}  // namespace gradmill::engine
