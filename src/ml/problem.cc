#include "ml/problem.h"

#include "ml/training_config.h"

namespace gradmill::ml {

Problem problem_of(const TrainingConfig& config) {
  return {.objective = config.objective,
          .row_width = row_width(config),
          .outputs = config.topology.outputs(),
          .is_multi_label = config.output.link == Link::kLogit,
          .target_min = config.output.lowest,
          .standardization = config.standardization};
}

}  // namespace gradmill::ml
