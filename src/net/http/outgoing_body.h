// Buffering of large response bodies while they are being sent.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "base/spill_file.h"
#include "net/http/request_reservation.h"

namespace gradmill::http {

/// A response body that is spilled to disk when other requests need its memory, so that a slow
/// client does not block them. Not thread-safe.
class OutgoingBody {
 public:
  /// Takes ownership of an HTTP response body and charges its memory to `reservation`, which must
  /// outlive this object and is released on destruction.
  ///
  /// A body that cannot be spilled to disk may keep other clients waiting for memory for up to
  /// `timeout`. Further requests from the same client wait until the body has been sent.
  OutgoingBody(std::string bytes,
               RequestReservation& reservation,
               std::chrono::milliseconds timeout);
  OutgoingBody(const OutgoingBody&) = delete;
  OutgoingBody& operator=(const OutgoingBody&) = delete;
  ~OutgoingBody() {
    reservation_.release();
    reservation_.disk().release();
  }

  /// Returns whether the memory budget or the disk quota covers the body.
  [[nodiscard]] bool is_within_budget() const { return is_reserved_ || file_; }
  /// Spills the HTTP response body to disk under memory pressure; call this several times per
  /// second. Returns false if the response should be aborted because the body cannot be spilled and
  /// its timeout has expired.
  [[nodiscard]] bool spill_if_needed();
  /// Returns up to `bytes` bytes of the HTTP response body starting at `offset`, or "" past the
  /// end.
  [[nodiscard]] std::string part(std::size_t offset, std::size_t bytes) const;

 private:
  using Clock = std::chrono::steady_clock;

  std::string bytes_;  // Empty once the body has been spilled.
  const std::size_t size_;
  std::optional<SpillFile> file_;
  RequestReservation& reservation_;
  const bool is_reserved_;  // Whether the memory reservation covers the whole body.
  const Clock::time_point deadline_;
};

}  // namespace gradmill::http
