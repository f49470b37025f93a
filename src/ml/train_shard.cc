#include "ml/train_shard.h"

#include "ml/ensemble/member.h"
#include "ml/parameter_bytes.h"
#include "ml/training/initial_parameters.h"
#include "ml/training/trainer.h"

namespace gradmill::ml {

TrainingResult train_shard(const TrainingConfig& rule,
                           const Samples& samples,
                           std::string_view parameters,
                           const TaskPosition& position,
                           int threads,
                           const std::stop_token& stop) {
  return Trainer(threads).train(rule, samples, parameters, position, stop);
}

std::string initial_parameter_bytes(const TrainingConfig& rule) {
  std::string bytes;
  for (std::uint32_t member = 0; member < network_count(rule); ++member) {
    const TrainingConfig own = member_rule(rule, member);
    bytes += rule.precision == Precision::kDouble
                 ? bytes_from<double>(initial_parameters<double>(own))
                 : bytes_from<float>(initial_parameters<float>(own));
  }
  return bytes;
}

}  // namespace gradmill::ml
