#include "base/program/child_process.h"

#include <spawn.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/error.h"

namespace gradmill::program {
namespace {

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers(words.size() + 1);
  for (std::size_t n = 0; n < words.size(); ++n) {
    pointers[n] = words[n].data();
  }
  return pointers;
}

void append_environment(std::vector<std::string>& variables) {
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view entry = *variable;
    const std::string_view prefix = entry.substr(0, entry.find('=') + 1);
    if (std::none_of(variables.begin(), variables.end(), [&](const std::string& assignment) {
          return assignment.starts_with(prefix);
        })) {
      variables.emplace_back(entry);
    }
  }
}

}  // namespace

ChildProcess::ChildProcess(std::vector<std::string> words,
                           const Descriptor& log,
                           std::vector<std::string> variables) {
  append_environment(variables);
  const std::vector<char*> entries = pointers_to(variables);
  const std::vector<char*> arguments = pointers_to(words);
  const pid_t parent = ::getpid();
  id_ = ::access(arguments.front(), X_OK) == 0 ? ::fork() : -1;
  if (id_ < 0) {
    throw Error(ErrorCode::kFailed,
                words.front() + " cannot be started: " + std::generic_category().message(errno));
  }
  if (id_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() == parent && ::setpgid(0, 0) == 0 && ::chdir("/") == 0 &&
        ::dup2(log.get(), STDERR_FILENO) >= 0) {
      ::execve(arguments.front(), arguments.data(), entries.data());
    }
    std::_Exit(1);
  }
}

ChildProcess::~ChildProcess() {
  if (id_ > 0) {
    terminate();
    wait();
  }
}

void ChildProcess::terminate() const { ::kill(id_, SIGTERM); }

int ChildProcess::wait() {
  int status = 0;
  ::waitpid(std::exchange(id_, 0), &status, 0);
  fatal_signal_ = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

std::string own_executable() {
  constexpr std::string_view kDeleted = " (deleted)";
  std::string path = std::filesystem::read_symlink("/proc/self/exe");
  if (path.ends_with(kDeleted)) {
    path.resize(path.size() - kDeleted.size());
  }
  return path;
}

std::string sibling_executable(const std::string& name) {
  return std::filesystem::path(own_executable()).replace_filename(name);
}

void replace_process(std::vector<std::string> words, std::vector<std::string> variables) {
  append_environment(variables);
  for (const int fd : inheritable_descriptors()) {
    ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
  ::execve(words.front().c_str(), pointers_to(words).data(), pointers_to(variables).data());
  throw Error(ErrorCode::kFailed,
              words.front() + " cannot be started: " + std::generic_category().message(errno));
}

void open_in_browser(const std::string& url) {
  // The browser must outlive this process and must not inherit its blocked signals.
  std::vector<std::string> words = {
      "sh", "-c", R"([ -n "$DISPLAY$WAYLAND_DISPLAY" ] && xdg-open "$0" >/dev/null 2>&1 &)", url};
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  if (pid_t shell = 0;
      ::posix_spawn(&shell, "/bin/sh", nullptr, &attributes, pointers_to(words).data(), environ) ==
      0) {
    ::waitpid(shell, nullptr, 0);
  }
  ::posix_spawnattr_destroy(&attributes);
}

}  // namespace gradmill::program
