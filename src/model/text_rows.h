// Converts table rows with text columns to items; see Signature::items().
#pragma once

#include <cstddef>

#include "model/model.h"

namespace gradmill::model {

/// Like Signature::items(), for `count` records starting at `first`.
[[nodiscard]] ItemBatch record_items(const Signature& signature,
                                     const RecordRows& records,
                                     std::size_t first,
                                     std::size_t count);

}  // namespace gradmill::model
