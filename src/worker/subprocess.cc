#include "worker/subprocess.h"

#include <poll.h>
#include <spawn.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <string_view>
#include <system_error>
#include <utility>

#include <fmt/core.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/time.h"
#include "worker/process_usage.h"

namespace gradmill::worker {
namespace {

constexpr std::size_t kLineBytesMax = 1000;

std::vector<char*> child_environment(const std::vector<std::string>& inherited,
                                     std::vector<std::string>& additional) {
  constexpr std::array<std::string_view, 4> kKept = {
      "PATH=", "HOME=", "LD_LIBRARY_PATH=", "PYTHON"};
  std::vector<char*> variables(additional.size());
  std::ranges::transform(
      additional, variables.begin(), [](std::string& entry) { return entry.data(); });
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view entry = *variable;
    const auto matches = [&](std::string_view prefix) { return entry.starts_with(prefix); };
    if (std::ranges::any_of(kKept, matches) || std::ranges::any_of(inherited, matches)) {
      variables.push_back(*variable);
    }
  }
  variables.push_back(nullptr);
  return variables;
}

/// Returns 0 or an errno value.
int spawn(pid_t& id, SubprocessOptions& options, int channel, int errors) {
  std::vector<char*> arguments(options.command.size() + 1);
  std::ranges::transform(
      options.command, arguments.begin(), [](std::string& word) { return word.data(); });
  const std::vector<char*> variables = child_environment(options.inherited, options.variables);
  const std::vector<int> inheritable = inheritable_descriptors();

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, channel, options.channel);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO}) {
    if (stream != options.channel) {
      ::posix_spawn_file_actions_addopen(&files, stream, "/dev/null", O_RDWR, 0);
    }
  }
  int error = 0;
  for (const int fd : inheritable) {
    if (error == 0 && fd != options.channel) {
      error = ::posix_spawn_file_actions_addclose(&files, fd);
    }
  }
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);  // Unblocks all signals.
  if (error == 0) {
    error = ::posix_spawnp(&id,
                           options.command.front().c_str(),
                           &files,
                           &attributes,
                           arguments.data(),
                           variables.data());
  }
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

Subprocess::Subprocess(SubprocessOptions options) : on_stderr_(options.on_stderr) {
  std::array<int, 2> sockets = {-1, -1};
  std::array<int, 2> errors = {-1, -1};
  const bool is_open = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) == 0 &&
                       ::pipe2(errors.data(), O_CLOEXEC) == 0;
  channel_ = Descriptor(sockets[0]);
  stderr_ = Descriptor(errors[0]);
  const Descriptor child_channel(sockets[1]);
  const Descriptor child_stderr(errors[1]);
  if (const int error =
          is_open ? spawn(id_, options, child_channel.get(), child_stderr.get()) : errno) {
    throw Error(
        ErrorCode::kFailed,
        options.command.front() + " cannot be started: " + std::generic_category().message(error));
  }
  track_child(id_);
}

bool Subprocess::poll(short events, std::chrono::milliseconds timeout) {
  std::array<pollfd, 2> watched = {{{channel_.get(), events, 0}, {stderr_.get(), POLLIN, 0}}};
  ::poll(watched.data(), watched.size(), static_cast<int>(timeout.count()));
  if (watched[1].revents != 0) {
    read_stderr();
  }
  return watched[0].revents != 0;
}

void Subprocess::read_stderr() {
  std::array<char, 4096> buffer{};
  const ssize_t got = TEMP_FAILURE_RETRY(::read(stderr_.get(), buffer.data(), buffer.size()));
  if (got <= 0) {
    stderr_.close();
    end_line();
    return;
  }
  for (const char byte : std::string_view(buffer.data(), static_cast<std::size_t>(got))) {
    if (byte == '\n' || byte == '\r') {
      end_line();
    } else if (partial_line_.size() < kLineBytesMax) {
      partial_line_ += byte;
    }
  }
}

void Subprocess::end_line() {
  if (!partial_line_.empty()) {
    last_line_ = plain_line(std::exchange(partial_line_, {}));
    if (on_stderr_) {
      on_stderr_(last_line_);
    }
  }
}

int Subprocess::kill() noexcept {
  if (const pid_t id = std::exchange(id_, 0); id > 0) {
    ::kill(id, SIGKILL);
    TEMP_FAILURE_RETRY(::waitpid(id, &status_, 0));
    untrack_child(id);
  }
  return status_;
}

std::string Subprocess::finish() {
  channel_.close();
  const TimePoint deadline = TimePoint::clock::now() + std::chrono::seconds(1);
  while (stderr_.get() >= 0 && TimePoint::clock::now() < deadline) {
    static_cast<void>(poll(0, std::chrono::milliseconds(100)));
  }
  const int status = kill();
  return (WIFSIGNALED(status) ? fmt::format("signal {}", WTERMSIG(status))
                              : fmt::format("exit code {}", WEXITSTATUS(status))) +
         (last_line_.empty() ? "" : ": " + last_line_);
}

}  // namespace gradmill::worker
