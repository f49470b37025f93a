// Derives candidates from those that a job lists (see portfolio.h).
#pragma once

#include <cstdint>

#include "ml/ensemble/portfolio.h"

namespace gradmill::ml {

/// Returns a wider network that trains twice as long.
[[nodiscard]] TrainingConfig grown_rule(TrainingConfig rule);

/// Returns configuration `number` of a random search (Bergstra and Bengio 2012), which varies the
/// listed candidates in turn. Its work is at most four times that of the most expensive of them.
[[nodiscard]] TrainingConfig varied_rule(const TrainingConfig& base,
                                         const Portfolio& portfolio,
                                         std::uint32_t number);

}  // namespace gradmill::ml
