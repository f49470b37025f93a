#include "http/outgoing_body.h"

#include <algorithm>
#include <utility>

namespace gradmill::http {

OutgoingBody::OutgoingBody(std::string bytes, RequestRoom& room, std::chrono::milliseconds patience)
    : bytes_(std::move(bytes)),
      size_(bytes_.size()),
      room_(room),
      is_counted_(room.cover(size_)),
      deadline_(Clock::now() + patience) {}

bool OutgoingBody::make_way() {
  if (file_ || (is_counted_ && !room_.is_wanted())) {
    return true;
  }
  if (!room_.disk().try_take(size_) || !file_.emplace().append(bytes_)) {
    room_.disk().give_back();
    file_.reset();
    return Clock::now() <= deadline_ || (is_counted_ && !room_.is_wanted_by_other_callers());
  }
  std::string().swap(bytes_);
  room_.give_back();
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
