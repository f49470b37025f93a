#include "compute_node/worker/blob_inbox.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace gradmill::node {
namespace {

// With a smaller cache no task could ever be delivered.
constexpr std::uint64_t kBytesMin = std::uint64_t{64} << 20U;

}  // namespace

BlobInbox::BlobInbox(std::size_t count_max,
                     std::uint64_t bytes_max,
                     SampleCache& samples,
                     std::chrono::milliseconds idle_after)
    : count_max_(count_max),
      bytes_max_(std::max(bytes_max, kBytesMin)),
      idle_after_(idle_after),
      samples_(samples) {}

void BlobInbox::put(const BlobUser& user, const Blob& blob) {
  const std::lock_guard lock(mutex_);
  Blob kept = blob;
  if (const auto known = locate(blob.ref.digest); known != entries_.end()) {
    kept = known->blob;  // Which tasks may hold already.
    erase(known);
  }
  make_room_among(user);
  drop_idle_beside(user);
  static_cast<void>(make_room(kept.ref.bytes));
  bytes_ += kept.ref.bytes;
  entries_.push_front({user, std::move(kept), std::chrono::steady_clock::now()});
  samples_.leave_room_for(bytes_ + unfinished_);
}

std::optional<Blob> BlobInbox::find(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  const auto found = locate(digest);
  return found == entries_.end() ? std::nullopt : std::optional(found->blob);
}

void BlobInbox::drop(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  if (const auto found = locate(digest); found != entries_.end()) {
    erase(found);
    samples_.leave_room_for(bytes_ + unfinished_);
  }
}

void BlobInbox::keep_jobs(const std::string& coordinator, const std::vector<std::string>& jobs) {
  drop_if([&](const BlobUser& user, TimePoint /*used*/) {
    return user.coordinator == coordinator && !user.job.empty() &&
           std::find(jobs.begin(), jobs.end(), user.job) == jobs.end();
  });
}

void BlobInbox::drop_if(const std::function<bool(const BlobUser&, TimePoint)>& is_over) {
  const std::lock_guard lock(mutex_);
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    entry = is_over(entry->user, entry->used) ? erase(entry) : std::next(entry);
  }
  samples_.leave_room_for(bytes_ + unfinished_);
}

BlobInbox::Entries::iterator BlobInbox::locate(const Digest& digest) {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return entry.blob.ref.digest == digest;
  });
  if (found != entries_.end()) {
    found->used = std::chrono::steady_clock::now();
    entries_.splice(entries_.begin(), entries_, found);
  }
  return found;
}

void BlobInbox::take_room(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (!make_room(bytes)) {
    throw Error(ErrorCode::kUnavailable,
                "not enough cache space for " + std::to_string(bytes) + " bytes: of " +
                    std::to_string(bytes_max_) +
                    " (the node's --cache-bytes), incomplete uploads use " +
                    std::to_string(unfinished_));
  }
  unfinished_ += bytes;
  samples_.leave_room_for(bytes_ + unfinished_);
}

void BlobInbox::give_room_back(std::uint64_t bytes) noexcept {
  const std::lock_guard lock(mutex_);
  GRADMILL_CHECK(bytes <= unfinished_);
  unfinished_ -= bytes;
  samples_.leave_room_for(bytes_ + unfinished_);
}

BlobInbox::Entries::iterator BlobInbox::erase(Entries::iterator entry) {
  bytes_ -= entry->blob.ref.bytes;
  return entries_.erase(entry);
}

void BlobInbox::make_room_among(const BlobUser& user) {
  const std::size_t count_max = user.is_weights ? 1 : count_max_;
  std::size_t count = 1;
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    count += entry->user == user ? 1 : 0;
    entry = entry->user == user && count > count_max ? erase(entry) : std::next(entry);
  }
}

void BlobInbox::drop_idle_beside(const BlobUser& user) {
  const TimePoint before =
      std::min(samples_.last_use_of_lost(), std::chrono::steady_clock::now() - idle_after_);
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    // A blob without a job may be the first of several that an offer needs.
    const bool is_of_other =
        !entry->user.job.empty() &&
        (entry->user.job != user.job || entry->user.coordinator != user.coordinator);
    const bool is_held_by_task = entry->blob.bytes.use_count() > 1;
    entry =
        is_of_other && !is_held_by_task && entry->used < before ? erase(entry) : std::next(entry);
  }
}

bool BlobInbox::make_room(std::uint64_t bytes) {
  const auto fits = [&] {
    return bytes <= bytes_max_ && bytes_ + unfinished_ <= bytes_max_ - bytes;
  };
  while (!fits() && !entries_.empty()) {
    erase(std::prev(entries_.end()));
  }
  return fits();
}

}  // namespace gradmill::node
