#include "coordinator/api/live/event_feed.h"

#include <algorithm>

#include "base/utc_time.h"
#include "net/rpc/process_setup.h"
#include "serving/rest/json_body.h"
#include "wire/json.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::chrono::milliseconds kComparePause{250};

nlohmann::ordered_json event_json(std::uint64_t seq,
                                  std::string_view topic,
                                  const std::string& key,
                                  const nlohmann::ordered_json& data) {
  return {{"seq", seq},
          {"ts", utc_time_text(wall_now_ms())},
          {"topic", topic},
          {"key", key},
          {"data", data}};
}

Event event_of(std::uint64_t seq,
               std::string_view topic,
               const std::string& key,
               const nlohmann::ordered_json& data) {
  return {seq, topic, rest::json_line(event_json(seq, topic, key, data))};
}

template <class Item>
bool has_changed(const Item& before, const Item& now) {
  return before != now;
}

/// Ignores the rates and the time left, which change constantly.
bool has_changed(const wire::JobSummary& before, const wire::JobSummary& now) {
  wire::JobSummary aged = before;
  aged.queries_per_second = now.queries_per_second;
  aged.rows_per_second = now.rows_per_second;
  aged.work_per_second = now.work_per_second;
  aged.seconds_left = now.seconds_left;
  return aged != now;
}

/// Ignores ages and resource use, which change constantly.
bool has_changed(const wire::NodeStatus& before, const wire::NodeStatus& now) {
  const auto stable_fields = [](const wire::NodeStatus& node) {
    return std::tie(node.state,
                    node.status_message,
                    node.models,
                    node.incarnation,
                    node.running,
                    node.tasks,
                    node.refused,
                    node.failed,
                    node.heartbeats_missed);
  };
  return stable_fields(before) != stable_fields(now);
}

template <class Item>
std::map<std::string, Item> by(std::string Item::* key, const std::vector<Item>& items) {
  std::map<std::string, Item> all;
  for (const Item& item : items) {
    all.emplace(item.*key, item);
  }
  return all;
}

}  // namespace

// Sequence numbers start at the time in microseconds, so they are not reused after a restart.
EventFeed::EventFeed(Coordinator& coordinator)
    : coordinator_(coordinator),
      last_seq_(static_cast<std::uint64_t>(wall_now_ms()) * 1000),
      thread_([this] { watch(); }) {}

EventFeed::~EventFeed() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wanted_.notify_all();
  thread_.join();
}

Event EventFeed::of_job(std::uint64_t seq,
                        const wire::JobSummary& job,
                        const wire::JobStatus& status) {
  nlohmann::ordered_json event = event_json(seq, "jobs", job.job_id, wire::to_json(job));
  event["progress"] = status.progress;
  event["fits"] = nlohmann::ordered_json::array();
  for (const wire::FitStatus& fit : status.fits) {
    event["fits"].push_back(wire::to_json(fit));
  }
  return {seq, "jobs", rest::json_line(event)};
}

Events EventFeed::after(std::uint64_t seq, std::chrono::milliseconds wait) {
  constexpr std::ptrdiff_t kAtOnce = 256;
  std::unique_lock lock(mutex_);
  const TimePoint now = TimePoint::clock::now();
  if (std::exchange(wanted_until_, now + wait) <= now) {
    wanted_.notify_all();
  }
  if (!published_.wait_for(lock, wait, [&] { return has_compared_ && seq != last_seq_; })) {
    return {};
  }
  if (seq > last_seq_ || last_seq_ - seq > events_.size()) {
    return {std::make_shared<const Event>(event_of(last_seq_, "reset", "", nullptr))};
  }
  const auto first = events_.end() - static_cast<std::ptrdiff_t>(last_seq_ - seq);
  return {first, first + std::min(kAtOnce, events_.end() - first)};
}

void EventFeed::watch() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (TimePoint::clock::now() >= wanted_until_) {
      wanted_.wait(lock);
      continue;
    }
    const std::uint64_t before = last_seq_;
    const TimePoint start = TimePoint::clock::now();
    lock.unlock();
    compare();
    lock.lock();
    if (!std::exchange(has_compared_, true) || last_seq_ != before) {
      published_.notify_all();
    }
    // Back off so that comparing many jobs takes about 2 % of a core.
    wanted_.wait_for(lock,
                     std::clamp<Duration>(
                         50 * (TimePoint::clock::now() - start), kComparePause, 8 * kComparePause),
                     [&] { return stopping_; });
  }
}

void EventFeed::compare() try {
  publish_changes("nodes", nodes_, by(&wire::NodeStatus::node, coordinator_.membership().nodes()));
  publish_changes(
      "models", models_, by(&wire::ModelSummary::model, coordinator_.models().champions()));
  compare_jobs();
} catch (const std::exception& error) {
  rpc::warn_rate_limited(std::string("cannot publish events: ") + error.what());
}

void EventFeed::compare_jobs() {
  const auto ended_before = ended_jobs_;
  auto jobs = by(&wire::JobSummary::job_id, coordinator_.jobs().list_beyond(ended_jobs_));
  for (const auto& job : ended_before) {
    const auto changed = jobs.find(job.identity.job);
    const bool still_exists =
        changed != jobs.end() && changed->second.submitted == job.identity.submitted_ms;
    if (!still_exists && !std::binary_search(ended_jobs_.begin(), ended_jobs_.end(), job)) {
      publish("jobs", job.identity.job, nullptr);
    }
  }
  publish_changes("jobs", live_jobs_, std::move(jobs));
  for (const EndedJob& job : ended_jobs_) {
    live_jobs_.erase(job.identity.job);
  }
}

template <class Item>
void EventFeed::publish_changes(std::string_view topic,
                                std::map<std::string, Item>& known,
                                std::map<std::string, Item> now) {
  for (const auto& [key, item] : known) {
    if (!now.contains(key)) {
      publish(topic, key, nullptr);
    }
  }
  for (const auto& [key, item] : now) {
    if (has_compared_ && (!known.contains(key) || has_changed(known.at(key), item))) {
      publish(topic, key, wire::to_json(item));
    }
  }
  known = std::move(now);
}

void EventFeed::publish(std::string_view topic,
                        const std::string& key,
                        const nlohmann::ordered_json& data) {
  constexpr std::size_t kEventsKept = 4096;
  const std::lock_guard lock(mutex_);
  events_.push_back(std::make_shared<const Event>(event_of(last_seq_ + 1, topic, key, data)));
  ++last_seq_;
  if (events_.size() > kEventsKept) {
    events_.pop_front();
  }
}

}  // namespace gradmill::coordinator::web
