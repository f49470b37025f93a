#include "client/composition.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include <sys/ioctl.h>

#include "api/composition.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/completion.h"
#include "base/program/exit_code.h"
#include "base/program/plain_output.h"
#include "base/program/process.h"
#include "client/commands/commands.h"
#include "client/commands/completion.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/request.h"
#include "client/sdk/adapter/thrift_channel.h"
#include "client/sdk/link/retry_timer.h"

namespace gradmill::client {
namespace {

/// Returns the width of the terminal attached to stderr, or 0 if stderr is not a terminal.
unsigned terminal_columns() {
  winsize size{};
  if (::isatty(STDERR_FILENO) == 0 || ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0) {
    return 0;
  }
  return size.ws_col == 0 ? 80U : size.ws_col;
}

/// Prints a message on stderr, clearing the progress line first.
void print_notice(const std::string& line) {
  if (terminal_columns() > 0) {
    std::cerr << program::RedrawnLine{};
  }
  std::cerr << program_name() << ": " << line << '\n' << std::flush;
}

std::unique_ptr<CallChannel> channel_for(const CommonRequest& request) {
  return make_cluster_channel(request.coordinators,
                              request.tls,
                              request.tls_coordinators,
                              request.choice == ClusterChoice::kUp);
}

/// Prints shell completions. The user is waiting at the prompt, so the coordinator gets only a
/// short timeout and connection errors are ignored.
int complete(const program::Completion& request) {
  constexpr std::chrono::milliseconds kLongest{500};
  std::cout << program::completion_response(request) << std::flush;
  if (!completion_needs_coordinator(request)) {
    return program::kSucceeded;
  }
  program::exit_after(kLongest, program::kSucceeded);
  try {
    CommonRequest common;
    require_cluster(request.arguments, common);
    read_common_options(request.arguments, common);
    const std::unique_ptr<CallChannel> channel = channel_for(common);
    const std::unique_ptr<RetryTimer> timer = make_retry_timer();
    CoordinatorClient link(*channel, *timer, {std::chrono::milliseconds(0), [](const auto&) {}});
    std::cout << program::candidates(request, fetch_completions(request, link)) << std::flush;
  } catch (const Error&) {
    return program::kSucceeded;
  }
  return program::kSucceeded;
}

int run_request(const Request& request) {
  const CommonRequest& common =
      *std::visit([](const CommonRequest& base) { return &base; }, request);
  // A closed terminal must not lose a training's progress. A server handles SIGHUP itself.
  const bool stops_on_hangup =
      std::holds_alternative<TrainRequest>(request) && !program::is_sighup_ignored();
  if (stops_on_hangup || common.is_server) {
    program::block_sighup();
  }
  const auto open_channel = [&common] { return channel_for(common); };
  const std::unique_ptr<CallChannel> channel = open_channel();
  const std::unique_ptr<RetryTimer> timer = make_retry_timer();
  CoordinatorClient link(*channel,
                         *timer,
                         {.timeout = common.reconnect_timeout,
                          .notify = print_notice,
                          .has_standby = common.coordinators.size() > 1,
                          .open_channel = open_channel});
  // The first signal detaches from the job; a second signal exits immediately (see process.h).
  static std::atomic<bool> interrupted = false;
  const std::stop_source stop;
  // The signal thread outlives `link`. Destroying the callback waits for a running interrupt().
  const std::stop_callback on_stop(stop.get_token(), [&link] { link.interrupt(); });
  std::thread([stop, stops_on_hangup] {
    const std::function<void()> interrupt = [&stop] {
      interrupted = true;
      stop.request_stop();
    };
    // SIGHUP never counts as the second signal, because a closing terminal may send it twice.
    program::wait_for_stop_signal(stops_on_hangup ? interrupt : nullptr);
    interrupt();
  }).detach();
  const Console console{std::cout,
                        std::cerr,
                        terminal_columns(),
                        interrupted,
                        stop.get_token(),
                        {},
                        ::isatty(STDOUT_FILENO) != 0};
  try {
    return run(request, link, console);
  } catch (const Error& error) {
    if (interrupted) {
      // The signal also ends a worker that is just starting, which looks like a missing package.
      print_notice(error.diagnostic().code == "missing_extra" ? "interrupted"
                                                              : plain_line(error.what()));
      return program::kDetached;
    }
    if (error.code() == ErrorCode::kUnreachable && !channel->reached() &&
        common.choice == ClusterChoice::kLogin) {
      throw Error(
          error.code(),
          std::string(error.what()) +
              "; to train or predict without this cluster, add --local or run: gradmill logout");
    }
    throw;
  }
}

int run_program(const std::vector<std::string>& words, InvokedAs invoked_as) {
  try {
    const std::optional<Request> request = parse_request(words, invoked_as);
    return request ? run_request(*request) : program::kSucceeded;
  } catch (const program::Completion& request) {
    return complete(request);
  }
}

}  // namespace

int run_client(int argc, char** argv) {
  pipeline::register_engine();
  // `gradmill` is a symbolic link to `client`.
  const InvokedAs invoked_as = argc > 0 && std::filesystem::path(argv[0]).filename() == "gradmill"
                                   ? InvokedAs::kGradmill
                                   : InvokedAs::kClient;
  return program::run_program(program_name(),
                              [&] { return run_program({argv + 1, argv + argc}, invoked_as); });
}

}  // namespace gradmill::client
