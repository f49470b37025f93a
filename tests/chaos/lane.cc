#include "chaos/lane.h"

#include <algorithm>
#include <utility>

namespace gradmill::chaos {

namespace {

constexpr std::size_t kLaneBufferBytes = 256 * 1024;
/// Heartbeats queue behind other bytes: half a second of 64 kbit/s.
constexpr std::size_t kSlowLinkBufferBytes = 4 * 1024;
/// Small chunks keep a limited rate smooth.
constexpr std::size_t kLaneChunkBytes = 512;

milliseconds jitter_of(const LaneConditions& conditions, simulation::Random& random) {
  const auto width = static_cast<std::uint32_t>(2 * conditions.jitter.count());
  return milliseconds(random.between(0U, width)) - conditions.jitter;
}

}  // namespace

void Lane::take(std::string_view bytes,
                const LaneConditions& conditions,
                Clock::time_point now,
                LinkTime& link_free,
                simulation::Random& random) {
  silent_ = silent_ || conditions.loses_all;
  std::string passed = frames_.pass(bytes, [&] { return random.chance(conditions.lost_frames); });
  if (silent_) {
    return;
  }
  const Clock::time_point delayed = now + conditions.delay + jitter_of(conditions, random);
  while (!passed.empty()) {
    const std::size_t size =
        conditions.bytes_per_second > 0 ? std::min(kLaneChunkBytes, passed.size()) : passed.size();
    Clock::time_point due = delayed;
    if (conditions.bytes_per_second > 0) {
      link_free = std::max(link_free, now) + std::chrono::nanoseconds(std::chrono::seconds(1)) *
                                                 size / conditions.bytes_per_second;
      due = std::max(due, link_free);
    }
    if (!chunks_.empty()) {
      due = std::max(due, chunks_.back().due);
    }
    chunks_.push_back({due, passed.substr(0, size)});
    held_ += size;
    passed.erase(0, size);
  }
}

std::string_view Lane::due(Clock::time_point now) const {
  return chunks_.empty() || chunks_.front().due > now ? std::string_view() : chunks_.front().bytes;
}

void Lane::passed_on(std::size_t size) {
  held_ -= size;
  chunks_.front().bytes.erase(0, size);
  if (chunks_.front().bytes.empty()) {
    chunks_.pop_front();
  }
}

std::optional<Clock::time_point> Lane::next() const {
  return chunks_.empty() ? std::nullopt : std::optional(chunks_.front().due);
}

bool Lane::full(const LaneConditions& conditions) const {
  return held_ >= (conditions.bytes_per_second > 0 ? kSlowLinkBufferBytes : kLaneBufferBytes);
}

}  // namespace gradmill::chaos
