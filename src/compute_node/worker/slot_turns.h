// Whose turn it is at a node that several coordinators share.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace gradmill::node {

/// Gives coordinators that want more than they get equal numbers of slots but for one, however long
/// their tasks are; if they are more than the slots, they take turns. A single-threaded value.
///
/// A slot whose task has ended is kept a moment for the next one of the same coordinator, from
/// those whose tasks take far longer than that moment (S. Iyer, P. Druschel: "Anticipatory
/// Scheduling", SOSP 2001).
class SlotTurns {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;
  /// A coordinator that was turned away asks again within a second, unless its task went elsewhere.
  static constexpr std::chrono::milliseconds kAsksAgain{1500};

  /// Whether an offer of the coordinator may have one of the `free` slots, or, if there is none,
  /// could have one.
  [[nodiscard]] bool is_turn_of(const std::string& coordinator, std::size_t free, TimePoint now);
  /// How many of `all` slots the coordinator should not count on, since others have them or wait
  /// for them. It is left its equal part, and one at least.
  [[nodiscard]] std::size_t slots_of_others(const std::string& coordinator,
                                            std::size_t all,
                                            TimePoint now);
  /// The coordinator was turned away; it keeps its place until it is served.
  void waits(const std::string& coordinator, TimePoint now);
  /// As waits(), where a slot was free but no memory: when its turn comes, others get no slot at
  /// all.
  void waits_for_room(const std::string& coordinator, TimePoint now);
  /// Whether any coordinator waits so.
  [[nodiscard]] bool is_room_wanted(TimePoint now) const;
  /// An offer of it had its turn. To get back a slot that it just had does not end its wait.
  void served(const std::string& coordinator, TimePoint now);
  /// So many offers, the one that was just served among them, cannot begin before their blobs have
  /// come: they keep their slots.
  void lacks_blobs(const std::string& coordinator, std::size_t offers, TimePoint now);
  /// A piece of a blob comes from the coordinator, or goes to it.
  void moves_blob(const std::string& coordinator, TimePoint now);
  /// The offer that was just served takes a slot; a task gives one back, which it has had for
  /// `taken`. Neither needs memory.
  void began(const std::string& coordinator);
  void ended(const std::string& coordinator, Duration taken, TimePoint now);

 private:
  struct Wait {
    TimePoint since{};
    TimePoint asked{};                       // last
    std::size_t slots = 0;                   // that it had then: it waits for one more
    std::optional<TimePoint> lacked_room{};  // last
  };
  struct Party {
    std::size_t running = 0;
    std::vector<TimePoint> freed;  // when it gave back the slots that it may want again, ascending
    Duration last_task{};
    Duration lead{};  // what it waits for a slot of an equal: its last task, or 0 once served
    TimePoint seen_at{};
    TimePoint blob_at{};  // last
    std::optional<Wait> wait;

    [[nodiscard]] bool lacks_room(TimePoint now) const {
      return wait && wait->lacked_room && now - *wait->lacked_room <= kAsksAgain;
    }
    /// Whether it has been waiting for one slot more than `slots`, and not for a further one.
    [[nodiscard]] bool waits_with(std::size_t slots) const { return wait && wait->slots <= slots; }
  };

  /// Whether `other`, with `slots`, must leave the next one to `waiter`, with `slots_of_waiter`.
  [[nodiscard]] static bool goes_first(const Party& waiter,
                                       std::size_t slots_of_waiter,
                                       const Party& other,
                                       std::size_t slots,
                                       TimePoint now);
  /// How many of the slots that `keeper` gave back are still its own, for one like `from`.
  [[nodiscard]] static std::size_t slots_kept(const Party& keeper,
                                              const Party& from,
                                              TimePoint now);
  void forget_gone(TimePoint now);

  std::map<std::string, Party> parties_;  // by coordinator
};

}  // namespace gradmill::node
