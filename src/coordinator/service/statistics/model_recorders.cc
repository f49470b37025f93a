#include "coordinator/service/statistics/model_recorders.h"

#include <limits>

#include "coordinator/service/statistics_report.h"

namespace gradmill::coordinator {

bool ModelRecorders::add_request(const std::string& model,
                                 std::uint32_t version,
                                 const QueryTiming& timing,
                                 TimePoint now) {
  const std::lock_guard lock(mutex_);
  const auto [recorder, is_first] = requests_.try_emplace({model, version});
  recorder->second.add(timing, now);
  return is_first;
}

void ModelRecorders::add_batch(const std::string& model,
                               std::uint32_t version,
                               const QueryTiming& timing,
                               TimePoint now) {
  const std::lock_guard lock(mutex_);
  batches_[{model, version}].add(timing, now);
}

wire::ModelStatisticsResponse ModelRecorders::statistics(const std::string& model,
                                                         std::uint32_t version,
                                                         TimePoint now) const {
  wire::ModelStatisticsResponse report;
  report.model = model;
  report.version = version;
  const std::lock_guard lock(mutex_);
  const auto report_of = [&](const Recorders& all) {
    const auto found = all.find({model, version});
    return report_queries(found == all.end() ? QueryStatistics() : found->second.statistics(now));
  };
  report.requests = report_of(requests_);
  report.batches = report_of(batches_);
  return report;
}

void ModelRecorders::forget(const std::string& model, std::uint32_t version) {
  const std::lock_guard lock(mutex_);
  requests_.erase({model, version});
  batches_.erase({model, version});
}

void ModelRecorders::forget(const std::string& model) {
  const std::lock_guard lock(mutex_);
  for (Recorders* const all : {&requests_, &batches_}) {
    all->erase(all->lower_bound({model, 0}),
               all->upper_bound({model, std::numeric_limits<std::uint32_t>::max()}));
  }
}

}  // namespace gradmill::coordinator
