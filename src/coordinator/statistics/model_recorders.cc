#include "coordinator/statistics/model_recorders.h"

#include <algorithm>
#include <limits>

#include "coordinator/statistics/statistics_report.h"
#include "model/input_monitor.h"
#include "wire/input_convert.h"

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

std::shared_ptr<model::InputMonitor> ModelRecorders::monitor(const std::string& name,
                                                             std::uint32_t version) {
  const std::lock_guard lock(mutex_);
  const auto found = monitors_.find({name, version});
  if (found == monitors_.end()) {
    return nullptr;
  }
  found->second.last_use = ++monitor_uses_;
  return found->second.monitor;
}

std::shared_ptr<model::InputMonitor> ModelRecorders::add_monitor(
    const std::string& name, std::uint32_t version, const model::Signature& signature) {
  Monitored added = {name, version, std::make_shared<model::InputMonitor>(signature)};
  const std::lock_guard lock(mutex_);
  added.last_use = ++monitor_uses_;
  return monitors_.try_emplace({name, version}, std::move(added)).first->second.monitor;
}

std::vector<ModelRecorders::Monitored> ModelRecorders::recent_monitors(std::size_t limit) const {
  std::vector<Monitored> all;
  std::unique_lock lock(mutex_);
  all.reserve(monitors_.size());
  for (const auto& entry : monitors_) {
    all.push_back(entry.second);
  }
  lock.unlock();
  std::ranges::sort(all, std::greater(), &Monitored::last_use);
  all.resize(std::min(all.size(), limit));
  return all;
}

wire::ModelStatisticsResponse ModelRecorders::statistics(const std::string& model,
                                                         std::uint32_t version,
                                                         TimePoint now) const {
  wire::ModelStatisticsResponse report;
  report.model = model;
  report.version = version;
  std::unique_lock lock(mutex_);
  const auto report_of = [&](const Recorders& all) {
    const auto found = all.find({model, version});
    return report_queries(found == all.end() ? QueryStatistics() : found->second.statistics(now));
  };
  report.requests = report_of(requests_);
  report.batches = report_of(batches_);
  if (const auto found = monitors_.find({model, version}); found != monitors_.end()) {
    const auto inputs = found->second.monitor;
    lock.unlock();
    report.__set_inputs(wire::to_wire(inputs->statistics()));
  }
  return report;
}

void ModelRecorders::forget(const std::string& model, std::uint32_t version) {
  const std::lock_guard lock(mutex_);
  requests_.erase({model, version});
  batches_.erase({model, version});
  monitors_.erase({model, version});
}

void ModelRecorders::forget(const std::string& model) {
  const std::lock_guard lock(mutex_);
  for (Recorders* const all : {&requests_, &batches_}) {
    all->erase(all->lower_bound({model, 0}),
               all->upper_bound({model, std::numeric_limits<std::uint32_t>::max()}));
  }
  std::erase_if(monitors_, [&](const auto& entry) { return entry.second.name == model; });
}

}  // namespace gradmill::coordinator
