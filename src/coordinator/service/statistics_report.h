// How long queries took, as clients are told.
#pragma once

#include <wire/coordinator_types.h>

#include "coordinator/core/query_statistics.h"

namespace gradmill::coordinator {

[[nodiscard]] wire::QueryStatistics report_queries(const QueryStatistics& queries);

}  // namespace gradmill::coordinator
