// Converts query statistics to the report that clients receive.
#pragma once

#include <wire/coordinator_types.h>

#include "coordinator/scheduler/query_statistics.h"

namespace gradmill::coordinator {

[[nodiscard]] wire::QueryStatistics report_queries(const QueryStatistics& queries);

}  // namespace gradmill::coordinator
