#include "ml/ensemble.h"

#include <algorithm>

#include "ml/search.h"

namespace gradmill::ml {

std::uint32_t fit_count(const TrainingRule& rule) {
  return trial_count(rule) + network_count(rule);
}

std::uint32_t end_of_rung(const TrainingRule& rule, std::uint32_t fit) {
  return fit < rule.search         ? rule.search
         : fit < trial_count(rule) ? trial_count(rule)
                                   : fit_count(rule);
}

std::uint32_t networks_after(const TrainingRule& rule, std::uint32_t fits) {
  return fits - std::min(fits, trial_count(rule));
}

ResultRange fit_result_range(const TrainingRule& rule, std::uint32_t fit) {
  const std::uint64_t network = network_bytes(rule);
  const std::uint64_t score = element_bytes(rule.precision);
  return fit < trial_count(rule) ? ResultRange{weight_bytes(rule) - network + fit * score, score}
                                 : ResultRange{networks_after(rule, fit) * network, network};
}

}  // namespace gradmill::ml
