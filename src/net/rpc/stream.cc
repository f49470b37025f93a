#include "net/rpc/stream.h"

#include <cerrno>

#include <sys/socket.h>

namespace gradmill::rpc {

StreamStep step_from_error(int error, StreamStep::State waiting) noexcept {
  switch (error) {
    case EAGAIN:
    case EINTR:
      return {.state = waiting};
    case ECONNRESET:
    case EPIPE:
      return {.state = StreamStep::State::kEnded};
    default:
      return {.state = StreamStep::State::kFailed, .error = error};
  }
}

bool is_socket_idle(int fd) noexcept {
  char byte = 0;
  return fd >= 0 && ::recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

StreamStep PlainStream::read(std::uint8_t* buffer, std::uint32_t bytes) {
  const auto got = ::recv(fd_.get(), buffer, bytes, 0);
  if (got < 0) {
    return step_from_error(errno, StreamStep::State::kNeedsInput);
  }
  return got == 0 ? StreamStep{.state = StreamStep::State::kEnded}
                  : StreamStep{.bytes = static_cast<std::uint32_t>(got)};
}

StreamStep PlainStream::write(const std::uint8_t* buffer, std::uint32_t bytes) {
  const auto sent = ::send(fd_.get(), buffer, bytes, MSG_NOSIGNAL);
  return sent < 0 ? step_from_error(errno, StreamStep::State::kNeedsOutput)
                  : StreamStep{.bytes = static_cast<std::uint32_t>(sent)};
}

bool PlainStream::is_idle() const noexcept { return is_socket_idle(fd_.get()); }

}  // namespace gradmill::rpc
