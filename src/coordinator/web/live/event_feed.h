// What has changed, as numbered events that all clients share.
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
  std::string text;        ///< All of it as JSON.
};

using Events = std::vector<std::shared_ptr<const Event>>;

/// An event says how something stands now, not what happened to it. While somebody listens, a
/// thread compares four times a second: so a job of a thousand rounds a second costs four events,
/// and a thousand clients cost the coordinator as much as one. A client's queue is its place among
/// the last 4096 events; who has none there gets a reset. Thread-safe.
class EventFeed {
 public:
  /// `coordinator` must outlive it.
  explicit EventFeed(Coordinator& coordinator);
  ~EventFeed();

  /// Those behind the one with this number, at most a few hundred, once there are any or after
  /// `wait`.
  [[nodiscard]] Events after(std::uint64_t seq, std::chrono::milliseconds wait);
  /// How the job stands, as an event with this number.
  [[nodiscard]] static Event of_job(std::uint64_t seq, const wire::JobSummary& job);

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
  // As of the last comparison; of its thread alone.
  std::vector<std::pair<JobNumber, std::string>> ended_jobs_;
  std::map<std::string, wire::JobSummary> live_jobs_;
  std::map<std::string, wire::NodeStatus> nodes_;
  std::map<std::string, wire::ModelSummary> models_;

  std::mutex mutex_;  // guards all below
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
