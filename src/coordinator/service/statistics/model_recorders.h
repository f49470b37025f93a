// Prediction statistics per model version.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "coordinator/service/statistics/query_recorder.h"

namespace gradmill::wire {
class ModelStatisticsResponse;
}

namespace gradmill::coordinator {

/// Keeps a version's statistics until the version is deleted. Requests and batches take about 5 kB
/// each per version. Thread-safe; its mutex is a leaf lock.
class ModelRecorders {
 public:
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
};

}  // namespace gradmill::coordinator
