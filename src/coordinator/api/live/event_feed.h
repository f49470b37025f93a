// A shared stream of numbered change events.
#pragma once

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include <nlohmann/json_fwd.hpp>

#include "coordinator/service/coordinator.h"

namespace gradmill::coordinator::web {

struct Event {
  std::uint64_t seq = 0;
  std::string_view topic;  ///< jobs, nodes, models, or reset.
  std::string text;        ///< The whole event as JSON.
};

using Events = std::vector<std::shared_ptr<const Event>>;

/// While there are subscribers, a thread compares snapshots four times a second and publishes the
/// current state of whatever changed. The cost therefore depends on neither the rate of changes nor
/// the number of clients. A client more than 4096 events behind gets a reset. Thread-safe.
class EventFeed {
 public:
  /// `coordinator` must outlive the feed.
  explicit EventFeed(Coordinator& coordinator);
  ~EventFeed();

  /// Returns up to 256 events after `seq`, waiting up to `wait` for the first.
  [[nodiscard]] Events after(std::uint64_t seq, std::chrono::milliseconds wait);
  /// Returns a job's event with the progress and learning curves from `status`.
  [[nodiscard]] static Event of_job(std::uint64_t seq,
                                    const wire::JobSummary& job,
                                    const wire::JobStatus& status);

 private:
  void watch();
  void compare();
  void compare_jobs();
  void publish(std::string_view topic, const std::string& key, const nlohmann::ordered_json& data);
  template <class Item>
  void publish_changes(std::string_view topic,
                       std::map<std::string, Item>& known,
                       std::map<std::string, Item> now);

  Coordinator& coordinator_;
  // The previous snapshot, used only by the feed's thread.
  std::vector<EndedJob> ended_jobs_;
  std::map<std::string, wire::JobSummary> live_jobs_;
  std::map<std::string, wire::NodeStatus> nodes_;
  std::map<std::string, wire::ModelSummary> models_;

  std::mutex mutex_;  // Guards the members below.
  std::condition_variable published_;
  std::condition_variable wanted_;
  std::deque<std::shared_ptr<const Event>> events_;
  std::uint64_t last_seq_;
  bool has_compared_ = false;
  TimePoint wanted_until_{};
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace gradmill::coordinator::web
