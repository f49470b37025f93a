#include "coordinator/service/statistics/model_recorders.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "coordinator/service/statistics_report.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kRecordersMax = 256;

}  // namespace

void ModelRecorders::add_request(const std::string& model,
                                 std::uint32_t version,
                                 const QueryTiming& timing,
                                 TimePoint now) {
  const std::lock_guard lock(mutex_);
  at(model, version, now).requests.add(timing, now);
}

void ModelRecorders::add_batch(const std::string& model,
                               std::uint32_t version,
                               const QueryTiming& timing,
                               TimePoint now) {
  const std::lock_guard lock(mutex_);
  at(model, version, now).batches.add(timing, now);
}

wire::ModelStatisticsResponse ModelRecorders::statistics(const std::string& model,
                                                         std::uint32_t version,
                                                         TimePoint now) const {
  wire::ModelStatisticsResponse report;
  report.model = model;
  report.version = version;
  const std::lock_guard lock(mutex_);
  if (const auto found = models_.find({model, version}); found != models_.end()) {
    report.requests = report_queries(found->second.requests.statistics(now));
    report.batches = report_queries(found->second.batches.statistics(now));
  }
  return report;
}

void ModelRecorders::forget(const std::string& model, std::uint32_t version) {
  const std::lock_guard lock(mutex_);
  models_.erase({model, version});
}

void ModelRecorders::forget(const std::string& model) {
  const std::lock_guard lock(mutex_);
  std::erase_if(models_, [&](const auto& one) { return one.first.first == model; });
}

ModelRecorders::Recorders& ModelRecorders::at(const std::string& model,
                                              std::uint32_t version,
                                              TimePoint now) {
  const Key key{model, version};
  auto found = models_.find(key);
  if (found == models_.end()) {
    if (models_.size() >= kRecordersMax) {
      forget_one();
    }
    found = models_.try_emplace(key).first;
  }
  found->second.used_at = now;
  ++found->second.uses;
  return found->second;
}

void ModelRecorders::forget_one() {
  std::vector<std::uint64_t> uses;
  uses.reserve(models_.size());
  for (const auto& [key, one] : models_) {
    uses.push_back(one.uses);
  }
  const auto median = uses.begin() + std::ssize(uses) / 2;
  std::nth_element(uses.begin(), median, uses.end());
  const auto rank = [&](const auto& one) {
    return std::pair(one.second.uses > *median, one.second.used_at);
  };
  models_.erase(std::ranges::min_element(models_, {}, rank));
}

}  // namespace gradmill::coordinator
