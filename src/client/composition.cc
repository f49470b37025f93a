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

#include "base/error.h"
#include "base/plain_text.h"
#include "client/adapter/thrift_channel.h"
#include "client/commands/commands.h"
#include "client/commands/completion.h"
#include "client/link/retry_timer.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/request.h"
#include "program/completion.h"
#include "program/exit_code.h"
#include "program/plain_output.h"
#include "program/process.h"
#include "program/tls_options.h"

namespace gradmill::client {
namespace {

/// Columns of the terminal behind stderr; 0 if there is none.
unsigned terminal_columns() {
  winsize size{};
  if (::isatty(STDERR_FILENO) == 0 || ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0) {
    return 0;
  }
  return size.ws_col == 0 ? 80U : size.ws_col;
}

/// What the link says; a redrawn line of progress gives way to it.
void tell(const std::string& line) {
  if (terminal_columns() > 0) {
    std::cerr << program::RedrawnLine{};
  }
  std::cerr << program_name() << ": " << line << '\n' << std::flush;
}

/// Somebody waits for it at the keyboard, and it says nothing about a coordinator that is not
/// there.
int complete(const program::Completion& asked) {
  constexpr std::chrono::milliseconds kLongest{500};
  std::cout << program::shell_answer(asked) << std::flush;
  if (!is_known_to_coordinator(asked)) {
    return program::kSucceeded;
  }
  program::leave_within(kLongest, program::kSucceeded);
  try {
    const std::unique_ptr<CallChannel> channel =
        make_thrift_channel(coordinator_of(asked.arguments),
                            program::read_tls_options(asked.arguments),
                            asked.arguments.names(kCoordinatorsOption));
    const std::unique_ptr<RetryTimer> timer = make_retry_timer();
    CoordinatorClient link(*channel, *timer, {std::chrono::milliseconds(0), [](const auto&) {}});
    std::cout << program::candidates(asked, known_values(asked, link)) << std::flush;
  } catch (const Error&) {
    return program::kSucceeded;
  }
  return program::kSucceeded;
}

int run_request(const Request& request) {
  const CommonRequest& common =
      std::visit([](const CommonRequest& one) -> const CommonRequest& { return one; }, request);
  const std::unique_ptr<CallChannel> channel =
      make_thrift_channel(common.coordinator, common.tls, common.coordinators);
  const std::unique_ptr<RetryTimer> timer = make_retry_timer();
  CoordinatorClient link(*channel, *timer, {common.reconnect_timeout, tell});
  // The first signal lets go of the job; process.h lets the second end the process at once.
  static std::atomic<bool> interrupted = false;
  const std::stop_source stop;
  // The thread outlives the link; the end of the callback waits for a call that is under way.
  const std::stop_callback on_stop(stop.get_token(), [&link] { link.interrupt(); });
  std::thread([stop] {
    program::wait_for_stop_signal();
    interrupted = true;
    stop.request_stop();
  }).detach();
  const Console console{std::cout, std::cerr, terminal_columns(), interrupted, stop.get_token()};
  try {
    return run(request, link, console);
  } catch (const Error& error) {
    if (!interrupted) {
      throw;
    }
    tell(plain_line(error.what()));
    return program::kDetached;
  }
}

int run_program(const std::vector<std::string>& words) {
  try {
    const std::optional<Request> request = parse_request(words);
    return request ? run_request(*request) : program::kSucceeded;
  } catch (const program::Completion& asked) {
    return complete(asked);
  }
}

}  // namespace

int run_client(int argc, char** argv) {
  // People call it gradmill, by a link: client says little among their other programs.
  if (argc > 0 && std::filesystem::path(argv[0]).filename() == "gradmill") {
    set_program_name("gradmill");
  }
  return program::run_program(program_name(), [&] { return run_program({argv + 1, argv + argc}); });
}

}  // namespace gradmill::client
