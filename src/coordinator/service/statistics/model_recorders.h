// What is remembered of queries to each model.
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

/// Of each version that was asked, until it is deleted: none pushes out another. That takes some
/// 5 kB for the requests of a version, and as much for its batches. Thread-safe; its lock is a
/// leaf.
class ModelRecorders {
 public:
  /// A request was answered at once. Returns whether it is the first one of that version.
  bool add_request(const std::string& model,
                   std::uint32_t version,
                   const QueryTiming& timing,
                   TimePoint now);
  /// A batch of a prediction job was done.
  void add_batch(const std::string& model,
                 std::uint32_t version,
                 const QueryTiming& timing,
                 TimePoint now);
  [[nodiscard]] wire::ModelStatisticsResponse statistics(const std::string& model,
                                                         std::uint32_t version,
                                                         TimePoint now) const;
  void forget(const std::string& model, std::uint32_t version);
  /// All versions.
  void forget(const std::string& model);

 private:
  using Recorders = std::map<std::pair<std::string, std::uint32_t>, QueryRecorder>;

  mutable std::mutex mutex_;
  Recorders requests_;  // by model and version; guarded by mutex_, as the next
  Recorders batches_;
};

}  // namespace gradmill::coordinator
