// RAII ownership of a file descriptor.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <utility>
#include <vector>

namespace gradmill {

/// Closes a file descriptor on destruction. A negative value means no descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd = -1) noexcept : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor() { close(); }

  /// Closes the descriptor. Returns false and sets errno on failure, such as a deferred write
  /// error.
  bool close() noexcept { return fd_ < 0 || ::close(std::exchange(fd_, -1)) == 0; }
  [[nodiscard]] int get() const noexcept { return fd_; }
  /// Gives up ownership without closing the descriptor.
  void release() noexcept { fd_ = -1; }
  /// Renumbers the descriptor to the lowest free number, if that is lower.
  void sink() noexcept {
    Descriptor lower(::fcntl(fd_, F_DUPFD_CLOEXEC, 0));
    if (lower.fd_ >= 0 && lower.fd_ < fd_) {
      std::swap(fd_, lower.fd_);
    }
  }

 private:
  int fd_;
};

/// Lists the descriptors above the standard streams that a new program would inherit, because some
/// libraries open their sockets without close-on-exec. Older systems lack close_range().
[[nodiscard]] std::vector<int> inheritable_descriptors();

}  // namespace gradmill
