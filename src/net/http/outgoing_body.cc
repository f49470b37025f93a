#include "net/http/outgoing_body.h"

#include <algorithm>
#include <utility>

namespace gradmill::http {

OutgoingBody::OutgoingBody(std::string bytes,
                           RequestReservation& reservation,
                           std::chrono::milliseconds timeout)
    : bytes_(std::move(bytes)),
      size_(bytes_.size()),
      reservation_(reservation),
      is_reserved_(reservation.try_grow_to(size_)),
      deadline_(Clock::now() + timeout) {
  if (!is_reserved_) {
    static_cast<void>(spill_if_needed());
  }
}

bool OutgoingBody::spill_if_needed() {
  if (file_ || (is_reserved_ && !reservation_.has_waiters())) {
    return true;
  }
  if (!reservation_.disk().try_take(size_) || !file_.emplace().append(bytes_)) {
    reservation_.disk().release();
    file_.reset();
    return Clock::now() <= deadline_ ||
           (is_reserved_ && !reservation_.has_waiters_from_other_callers());
  }
  std::string().swap(bytes_);
  reservation_.release();
  return true;
}

std::string OutgoingBody::part(std::size_t offset, std::size_t bytes) const {
  offset = std::min(offset, size_);
  if (!file_) {
    return bytes_.substr(offset, bytes);
  }
  std::string part(std::min(bytes, size_ - offset), '\0');
  file_->read(offset, part);
  return part;
}

}  // namespace gradmill::http
