// Offers that wait for their blobs.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/blob.h"
#include "compute_node/worker/node_task.h"

namespace gradmill::node {

/// Holds what has come for offers that lack blobs, so that nothing which arrives meanwhile can push
/// it out: an offer that is made again finds all that was sent for it. A single-threaded value.
class Arrivals {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Tasks = std::map<TaskKey, std::shared_ptr<NodeTask>>;

  /// All offers here need at most `bytes_max` together; one alone may need more.
  explicit Arrivals(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// Takes out the offer of this key; null if there is none for the same work.
  [[nodiscard]] std::shared_ptr<NodeTask> take(const TaskKey& key, const TaskRequest& request);
  [[nodiscard]] bool has(const TaskKey& key) const { return tasks_.contains(key); }
  /// The offer, if it is here, found no slot: unless it comes again, it makes room for others.
  void turned_away(const TaskKey& key, TimePoint now);
  /// Keeps an offer that lacks blobs; false if there is no room for them.
  [[nodiscard]] bool add(const std::shared_ptr<NodeTask>& task);
  /// The offer, if it is here under this number, is no longer wanted.
  void drop(const TaskKey& key, std::uint64_t offer);
  /// Records that a chunk of the blob has arrived, which keeps the offers that need it alive.
  void note(const std::string& coordinator, const Digest& blob, TimePoint now);
  /// Lets the offers take what they need from where it is kept.
  void gather();
  [[nodiscard]] Tasks& tasks() noexcept { return tasks_; }

 private:
  [[nodiscard]] bool has_room_for(const TaskRequest& request) const;

  const std::uint64_t bytes_max_;
  Tasks tasks_;
};

}  // namespace gradmill::node
