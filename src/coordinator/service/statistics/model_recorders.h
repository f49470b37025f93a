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

/// Of 256 versions at most. The half that is used most stays, so that no sweep over old versions
/// pushes out a champion; of the others, the one used longest ago goes. Thread-safe; its lock is a
/// leaf.
class ModelRecorders {
 public:
  /// A request was answered at once.
  void add_request(const std::string& model,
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
  struct Recorders {
    QueryRecorder requests;
    QueryRecorder batches;
    TimePoint used_at{};
    std::uint64_t uses = 0;
  };
  using Key = std::pair<std::string, std::uint32_t>;

  [[nodiscard]] Recorders& at(const std::string& model, std::uint32_t version, TimePoint now);
  void forget_one();

  mutable std::mutex mutex_;
  std::map<Key, Recorders> models_;  // guarded by mutex_
};

}  // namespace gradmill::coordinator
