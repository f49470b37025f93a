// Prediction statistics per model version.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/statistics/query_recorder.h"

namespace gradmill::model {
class InputMonitor;
struct Signature;
}  // namespace gradmill::model

namespace gradmill::wire {
class ModelStatisticsResponse;
}

namespace gradmill::coordinator {

/// Keeps a version's statistics until the version is deleted. Requests and batches take about 5 kB
/// each per version. Thread-safe; its mutex is a leaf lock.
class ModelRecorders {
 public:
  struct Monitored {
    std::string name;
    std::uint32_t version = 0;
    std::shared_ptr<model::InputMonitor> monitor;
    std::uint64_t last_use = 0;  ///< A sequence number.
  };

  /// Records an online request. Returns whether it is the version's first.
  bool add_request(const std::string& model,
                   std::uint32_t version,
                   const QueryTiming& timing,
                   TimePoint now);
  /// Records a batch of a prediction job.
  void add_batch(const std::string& model,
                 std::uint32_t version,
                 const QueryTiming& timing,
                 TimePoint now);
  /// Returns a version's input monitor and marks it as recently used, or returns null.
  [[nodiscard]] std::shared_ptr<model::InputMonitor> monitor(const std::string& name,
                                                             std::uint32_t version);
  /// Like monitor(), but creates a missing monitor.
  std::shared_ptr<model::InputMonitor> add_monitor(const std::string& name,
                                                   std::uint32_t version,
                                                   const model::Signature& signature);
  /// Returns up to `limit` monitors, most recently used first.
  [[nodiscard]] std::vector<Monitored> recent_monitors(std::size_t limit) const;

  [[nodiscard]] wire::ModelStatisticsResponse statistics(const std::string& model,
                                                         std::uint32_t version,
                                                         TimePoint now) const;
  void forget(const std::string& model, std::uint32_t version);
  /// Forgets all versions of a model.
  void forget(const std::string& model);

 private:
  using Recorders = std::map<std::pair<std::string, std::uint32_t>, QueryRecorder>;

  mutable std::mutex mutex_;
  Recorders requests_;  // By model and version.
  Recorders batches_;
  std::map<Recorders::key_type, Monitored> monitors_;
  std::uint64_t monitor_uses_ = 0;
};

}  // namespace gradmill::coordinator
