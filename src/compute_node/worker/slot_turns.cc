#include "compute_node/worker/slot_turns.h"

#include <algorithm>

namespace gradmill::node {
namespace {

// Shorter waits end by chance; to keep a slot free for each would cost more than it gives.
constexpr std::chrono::seconds kPatience{1};
// A slot is kept for the pause between two rounds: for at most so long, and at most this part of a
// task of whoever wants it meanwhile. While results and weights are on their way it is no pause,
// up to a whole such task.
constexpr std::chrono::seconds kKeptMax{1};
constexpr int kPausesPerTask = 4;
constexpr std::chrono::seconds kKeptForBlobsMax{30};
// What a coordinator is told holds until its next heartbeat: a slot that was given back within this
// time is likely to be in use again by then.
constexpr std::chrono::milliseconds kBetweenRounds{100};

}  // namespace

void SlotTurns::forget_gone(TimePoint now) {
  for (auto& [coordinator, party] : parties_) {
    const Duration kept = now - party.blob_at > kKeptMax ? kKeptMax : kKeptForBlobsMax;
    std::erase_if(party.freed, [&](TimePoint freed) { return now - freed > kept; });
    if (party.wait && now - party.wait->asked > kAsksAgain) {
      party.wait.reset();
    }
  }
  std::erase_if(parties_, [&](const auto& one) {
    return one.second.running == 0 && now - one.second.seen_at > kAsksAgain;
  });
}

bool SlotTurns::goes_first(const Party& waiter,
                           std::size_t slots_of_waiter,
                           const Party& other,
                           std::size_t slots,
                           TimePoint now) {
  if (!waiter.waits_with(slots_of_waiter) || slots < slots_of_waiter) {
    return false;
  }
  const Duration waited = now - waiter.wait->since;
  if (slots > slots_of_waiter) {
    return waited > kPatience;
  }
  // Whoever gets this slot has more than the other, who has had it for as long as its task took.
  return waited > std::max<Duration>(kPatience, waiter.lead) &&
         (!other.waits_with(slots) || waiter.wait->since < other.wait->since);
}

std::size_t SlotTurns::slots_kept(const Party& keeper, const Party& from, TimePoint now) {
  const Duration pause = std::min<Duration>(kKeptMax, from.last_task / kPausesPerTask);
  const Duration kept_for = now - keeper.blob_at < pause ? from.last_task : pause;
  return static_cast<std::size_t>(
      std::ranges::count_if(keeper.freed, [&](TimePoint freed) { return now - freed < kept_for; }));
}

bool SlotTurns::is_turn_of(const std::string& coordinator, std::size_t free, TimePoint now) {
  forget_gone(now);
  const Party& own = parties_[coordinator];
  std::size_t all = free;
  for (const auto& [name, party] : parties_) {
    all += party.running;
  }
  const std::size_t share = all / parties_.size();
  std::size_t kept = 0;
  for (const auto& [name, other] : parties_) {
    if (name == coordinator) {
      continue;
    }
    const std::size_t pausing = std::min(free, slots_kept(other, own, now));
    const std::size_t slots = other.running + pausing;
    if (goes_first(other, slots, own, own.running, now)) {
      if (other.lacks_room(now)) {
        return false;
      }
      kept += std::max(share, slots + 1) - other.running;
    } else if (pausing > 0 && !goes_first(own, own.running, other, slots - 1, now)) {
      kept += pausing;
    }
  }
  return kept == 0 || kept < free;
}

std::size_t SlotTurns::slots_of_others(const std::string& coordinator,
                                       std::size_t all,
                                       TimePoint now) {
  forget_gone(now);
  const Party& own = parties_[coordinator];
  const std::size_t share = std::max<std::size_t>(1, all / parties_.size());
  std::size_t slots = 0;
  std::size_t due = share;
  for (const auto& [name, other] : parties_) {
    if (name != coordinator) {
      const auto just_freed = static_cast<std::size_t>(std::ranges::count_if(
          other.freed, [&](TimePoint freed) { return now - freed < kBetweenRounds; }));
      const std::size_t has = other.running + std::max(just_freed, slots_kept(other, own, now));
      slots += std::max(has, other.wait ? share : 0);
      due = has > share + 1 && all % parties_.size() > 0 ? share + 1 : due;
    }
  }
  return std::min(slots, all - std::min(all, due));
}

void SlotTurns::waits(const std::string& coordinator, TimePoint now) {
  forget_gone(now);
  Party& party = parties_[coordinator];
  if (const std::size_t slots = party.running + party.freed.size(); !party.waits_with(slots)) {
    party.wait = {.since = now, .slots = slots};
  }
  party.wait->asked = now;
  party.seen_at = now;
}

void SlotTurns::waits_for_room(const std::string& coordinator, TimePoint now) {
  waits(coordinator, now);
  parties_.at(coordinator).wait->lacked_room = now;
}

bool SlotTurns::is_room_wanted(TimePoint now) const {
  return std::ranges::any_of(parties_, [&](const auto& one) { return one.second.lacks_room(now); });
}

void SlotTurns::served(const std::string& coordinator, TimePoint now) {
  forget_gone(now);
  Party& party = parties_[coordinator];
  party.freed.reserve(party.freed.size() + party.running + 1);
  if (party.freed.empty()) {
    party.wait.reset();
    party.lead = {};
  }
  party.seen_at = now;
}

void SlotTurns::lacks_blobs(const std::string& coordinator, std::size_t offers, TimePoint now) {
  Party& party = parties_.at(coordinator);
  party.freed.resize(std::max(party.freed.size(), offers));
  std::fill(party.freed.end() - static_cast<std::ptrdiff_t>(offers), party.freed.end(), now);
  party.blob_at = now;
}

void SlotTurns::moves_blob(const std::string& coordinator, TimePoint now) {
  if (const auto party = parties_.find(coordinator); party != parties_.end()) {
    party->second.blob_at = party->second.seen_at = now;
  }
}

void SlotTurns::began(const std::string& coordinator) {
  Party& party = parties_.at(coordinator);
  ++party.running;
  if (!party.freed.empty()) {
    party.freed.pop_back();  // The latest, so that those which it needs no more run out.
  }
}

void SlotTurns::ended(const std::string& coordinator, Duration taken, TimePoint now) {
  Party& party = parties_.at(coordinator);
  --party.running;
  party.freed.push_back(now);
  party.last_task = party.lead = taken;
  party.seen_at = now;
}

}  // namespace gradmill::node
