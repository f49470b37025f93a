// Derives candidates from those that a job lists (see portfolio.h).
#pragma once

#include <cstdint>

#include "ml/ensemble/portfolio.h"

namespace gradmill::ml {

/// Returns a wider network that trains twice as long.
[[nodiscard]] TrainingRule grown_rule(TrainingRule rule);

/// Returns configuration `number` of a random search (Bergstra and Bengio 2012), which varies the
/// listed candidates in turn. Its work is at most four times that of the most expensive of them.
[[nodiscard]] TrainingRule varied_rule(const TrainingRule& base,
                                       const Portfolio& portfolio,
                                       std::uint32_t number);

}  // namespace gradmill::ml
