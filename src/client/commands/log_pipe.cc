#include "client/commands/log_pipe.h"

#include <array>

#include "base/error.h"

namespace gradmill::client {

LogPipe::LogPipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    throw OutOfResources("cannot create a pipe: too many open files");
  }
  read_end_ = Descriptor(ends[0]);
  write_end_ = Descriptor(ends[1]);
}

std::optional<std::string> LogPipe::next_line() const {
  std::string line;
  for (char byte = 0; ::read(read_end_.get(), &byte, 1) == 1; line += byte) {
    if (byte == '\n') {
      return line;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill::client
