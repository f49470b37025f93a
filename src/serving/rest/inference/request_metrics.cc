#include "serving/rest/inference/request_metrics.h"

#include <algorithm>
#include <array>

#include "serving/rest/status.h"

namespace gradmill::rest {

void RequestMetrics::request_started(const ServedModel& model) {
  const std::lock_guard lock(mutex_);
  constexpr std::size_t kModelsMax = 10'000;
  if (models_.size() >= kModelsMax) {
    std::erase_if(models_, [](const auto& entry) { return entry.second.in_flight == 0; });
  }
  ++models_[model.model].in_flight;
}

RequestMetrics::ModelMetrics& RequestMetrics::end_request(const ServedModel& model, int status) {
  constexpr std::size_t kSeriesPerModelMax = 64;
  ModelMetrics& counters = models_[model.model];
  --counters.in_flight;
  Requests& requests = counters.requests[{model.version, status}];
  requests = {requests.count + 1, ++counters.ended};
  if (counters.requests.size() > kSeriesPerModelMax) {
    counters.requests.erase(std::ranges::min_element(
        counters.requests, {}, [](const auto& entry) { return entry.second.last; }));
  }
  return counters;
}

void RequestMetrics::request_succeeded(const ServedModel& model, const Timing& timing) {
  const std::lock_guard lock(mutex_);
  ModelMetrics& counters = end_request(model, 200);
  counters.queue.Observe(to_seconds(timing.queue));
  counters.compute.Observe(to_seconds(timing.compute));
  counters.total.Observe(to_seconds(timing.total));
}

void RequestMetrics::request_failed(const ServedModel& model, ErrorCode code) {
  const std::lock_guard lock(mutex_);
  end_request(model, status_of(code));
}

void RequestMetrics::refused(const ServedModel& model, int status) {
  request_started(model);
  const std::lock_guard lock(mutex_);
  end_request(model, status);
}

void RequestMetrics::batch_sent(const ServedModel& model, std::uint64_t rows) {
  const std::lock_guard lock(mutex_);
  models_[model.model].batch_rows.Observe(static_cast<double>(rows));
}

void RequestMetrics::add_requests(MetricFamilies& all, const std::string& name) {
  std::unique_lock lock(mutex_);
  const auto found = models_.find(name);
  if (found == models_.end()) {
    return;
  }
  const ModelMetrics& model = found->second;
  const auto requests = model.requests;
  const double in_flight = model.in_flight;
  const auto [queue, compute, total, batch_rows] = std::array{model.queue.Collect(),
                                                              model.compute.Collect(),
                                                              model.total.Collect(),
                                                              model.batch_rows.Collect()};
  lock.unlock();

  for (const auto& [key, some] : requests) {
    all.add("inference_requests_total",
            "Number of prediction requests over all protocols, by HTTP status code.",
            {{"model", name},
             {"version", std::to_string(key.first)},
             {"code", std::to_string(key.second)}},
            some.count);
  }
  const MetricFamilies::Labels labels = {{"model", name}};
  all.add("inference_queue_duration_seconds",
          "Time that prediction requests spent queued.",
          labels,
          queue);
  all.add(
      "inference_compute_duration_seconds", "Time spent computing predictions.", labels, compute);
  all.add("inference_request_duration_seconds",
          "End-to-end latency of prediction requests.",
          labels,
          total);
  all.add("inference_batch_size", "Number of rows per computed batch.", labels, batch_rows);
  all.add("inference_queue_depth",
          "Number of prediction requests queued or in flight.",
          labels,
          in_flight);
}

void RequestMetrics::collect(MetricFamilies& all, const std::set<std::string>& models) {
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(models_, [&](const auto& entry) {
      return entry.second.in_flight == 0 && !models.contains(entry.first);
    });
  }
  for (const std::string& name : models) {
    add_requests(all, name);
  }
}

}  // namespace gradmill::rest
