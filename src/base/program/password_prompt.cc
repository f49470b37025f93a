#include "base/program/password_prompt.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <memory>

#include "base/error.h"

namespace gradmill::program {
namespace {

std::string read_input_line(const std::atomic<bool>& interrupted) {
  constexpr std::size_t kLongest = 4096;
  std::string line;
  for (char byte = 0; line.size() < kLongest; line += byte) {
    // Another thread handles signals, so Ctrl-C would not interrupt a blocking read.
    for (pollfd input = {STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 100) == 0;) {
      if (interrupted) {
        throw Error(ErrorCode::kCancelled, "no password was given");
      }
    }
    if (::read(STDIN_FILENO, &byte, 1) != 1 || byte == '\n' || byte == '\r') {
      break;
    }
  }
  return line;
}

}  // namespace

std::string read_new_password(std::ostream& prompts, const std::atomic<bool>& interrupted) {
  termios before{};
  if (::tcgetattr(STDIN_FILENO, &before) != 0) {
    return read_input_line(interrupted);
  }
  const auto set = [](const termios* modes) { ::tcsetattr(STDIN_FILENO, TCSANOW, modes); };
  const std::unique_ptr<const termios, decltype(set)> restore(&before, set);
  termios hidden = before;
  hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
  set(&hidden);
  prompts << "password: " << std::flush;
  std::string password = read_input_line(interrupted);
  prompts << "confirm password: " << std::flush;
  if (read_input_line(interrupted) != password) {
    throw invalid_input("the passwords do not match; nothing was changed");
  }
  return password;
}

}  // namespace gradmill::program
