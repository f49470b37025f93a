#include "blob/command_output.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

#include <sys/wait.h>

#include "base/descriptor.h"

namespace gradmill::blob {
namespace {

/// Returns the shell's process ID, or -1.
pid_t spawn_shell(std::string command, const Descriptor& output) {
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output.get(), STDOUT_FILENO);
  // Standard input may hold the user's table.
  ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  sigset_t none;  // The programs block the signals that they wait for.
  ::sigemptyset(&none);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);

  std::string shell = "/bin/sh";
  std::string option = "-c";
  const std::array<char*, 4> words = {shell.data(), option.data(), command.data(), nullptr};
  pid_t process = -1;
  const int error = ::posix_spawn(&process, words[0], &actions, &attributes, words.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  return error == 0 ? process : -1;
}

/// Returns false if the stream does not end in time, or is implausibly long.
bool read_to_end(const Descriptor& stream, std::chrono::seconds timeout, std::string& text) {
  constexpr std::size_t kBytesMax = std::size_t{1} << 20U;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::array<char, 4096> buffer{};
  while (std::chrono::steady_clock::now() < deadline && text.size() < kBytesMax) {
    if (pollfd ready = {stream.get(), POLLIN, 0}; ::poll(&ready, 1, 1000) > 0) {
      const ssize_t count = ::read(stream.get(), buffer.data(), buffer.size());
      if (count <= 0) {
        return count == 0;
      }
      text.append(buffer.data(), static_cast<std::size_t>(count));
    }
  }
  return false;
}

}  // namespace

CommandOutput run_shell_command(const std::string& command, std::chrono::seconds timeout) {
  std::array<int, 2> ends = {-1, -1};
  const bool has_pipe = ::pipe2(ends.data(), O_CLOEXEC) == 0;
  const Descriptor reading(ends[0]);
  const pid_t process = has_pipe ? spawn_shell(command, Descriptor(ends[1])) : -1;
  if (process < 0) {
    return {.failure = "cannot be started"};
  }
  CommandOutput output;
  if (!read_to_end(reading, timeout, output.text)) {
    ::kill(process, SIGKILL);
    output.failure = "did not finish in " + std::to_string(timeout.count()) + " s";
  }
  int status = 0;
  while (::waitpid(process, &status, 0) < 0 && errno == EINTR) {
  }
  if (status != 0 && output.failure.empty()) {
    output.failure = WIFEXITED(status) ? "exited with status " + std::to_string(WEXITSTATUS(status))
                                       : "was killed";
  }
  return output;
}

}  // namespace gradmill::blob
