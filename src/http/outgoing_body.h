// A large answer while its client takes it.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "base/spill_file.h"
#include "http/request_room.h"

namespace gradmill::http {

/// Stays in memory while nobody else needs that, and else goes on from the disk, so that a slow
/// client holds up no other. For one thread.
class OutgoingBody {
 public:
  /// Gives `room` back in the end, which must outlive it. Without room on the disk either, other
  /// callers are kept waiting for `patience` at most; its own caller's next requests wait for its
  /// end.
  OutgoingBody(std::string bytes, RequestRoom& room, std::chrono::milliseconds patience);
  OutgoingBody(const OutgoingBody&) = delete;
  OutgoingBody& operator=(const OutgoingBody&) = delete;
  ~OutgoingBody() {
    room_.give_back();
    room_.disk().give_back();
  }

  /// To be called several times a second. False if it is in the way, and has been for too long.
  [[nodiscard]] bool make_way();
  /// At most `bytes` from `offset` on; empty behind the end.
  [[nodiscard]] std::string part(std::size_t offset, std::size_t bytes) const;

 private:
  using Clock = std::chrono::steady_clock;

  std::string bytes_;  // until they are in the file
  const std::size_t size_;
  std::optional<SpillFile> file_;
  RequestRoom& room_;
  const bool is_counted_;  // by the room
  const Clock::time_point deadline_;
};

}  // namespace gradmill::http
