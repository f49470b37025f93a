#include "ml/training/samples.h"

#include <cstring>
#include <vector>

#include "ml/gradient/block_kernel.h"
#include "ml/kernel/kernels.h"

namespace gradmill::ml {

bool uses_blocks(const TrainingConfig& rule) {
  return chosen_kernel() == KernelChoice::kGradmill && rule.optimizer == Optimizer::kGd &&
         has_classes(rule.objective) && rule.label_smoothing == 0 && rule.inputs.empty() &&
         parameter_count(rule.topology) <= BlockKernel<float>::kMaxParameters;
}

Samples prepare_samples(const BorrowedShard& shard, const TrainingConfig& rule) {
  const bool in_double = rule.precision == Precision::kDouble;
  if (uses_blocks(rule)) {
    return in_double ? Samples{SampleBlocks<double>(shard, rule.standardization)}
                     : Samples{SampleBlocks<float>(shard, rule.standardization)};
  }
  const bool is_compact = !rule.inputs.empty();
  return in_double ? Samples{SampleRows<double>(shard, rule.standardization, is_compact)}
                   : Samples{SampleRows<float>(shard, rule.standardization, is_compact)};
}

std::string samples_key(const TrainingConfig& rule) {
  std::string key = uses_blocks(rule) ? "blocks" : rule.inputs.empty() ? "rows" : "compact";
  key += rule.precision == Precision::kDouble ? " double" : " float";
  for (const std::vector<double>* list :
       {&rule.standardization.mean, &rule.standardization.deviation}) {
    const std::size_t before = key.size();
    key.resize(before + list->size() * sizeof(double));
    if (!list->empty()) {
      std::memcpy(key.data() + before, list->data(), list->size() * sizeof(double));
    }
  }
  return key;
}

}  // namespace gradmill::ml
