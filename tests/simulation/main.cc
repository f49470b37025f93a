// Deterministic simulation of the scheduler and the job kinds. See scripts/simulate.
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <cstdio>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/error.h"
#include "job/execution/kinds.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "simulation/scenarios.h"

namespace gradmill::simulation {
namespace {

struct Search {
  std::uint64_t first_seed = 1;
  std::uint64_t histories = 10'000;
  bool tracing = false;
};

std::optional<Search> parse_search(std::span<char*> arguments) {
  Search search;
  for (; arguments.size() >= 2; arguments = arguments.subspan(2)) {
    const std::string_view option = arguments[0];
    const std::string_view text = arguments[1];
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
    if (error != std::errc{} || end != text.end()) {
      return std::nullopt;
    }
    if (option == "--seed") {
      search = {value, 1, true};
    } else if (option == "--first-seed") {
      search.first_seed = value;
    } else if (option == "--histories") {
      search.histories = value;
    } else {
      return std::nullopt;
    }
  }
  return arguments.empty() ? std::optional(search) : std::nullopt;
}

// Prepared before each history, because a signal handler cannot format text.
std::string crash_report;

void report_crash(int /*signal*/) {
  [[maybe_unused]] const auto written =
      ::write(STDOUT_FILENO, crash_report.data(), crash_report.size());
  ::_exit(1);
}

int run_search(const Search& search) {
  constexpr unsigned kHangSeconds = 120;  // A history takes milliseconds.
  for (const int signal : {SIGABRT, SIGSEGV, SIGALRM}) {
    static_cast<void>(std::signal(signal, report_crash));
  }
  for (std::uint64_t seed = search.first_seed; seed < search.first_seed + search.histories;
       ++seed) {
    crash_report = fmt::format("invariant no_crash_or_hang violated (seed {})\n", seed);
    ::alarm(kHangSeconds);
    try {
      Cluster cluster(seed, search.tracing);
      if (seed % 4 == 0) {
        run_rule_scenario(cluster);
      } else {
        run_fault_scenario(cluster);
      }
    } catch (const Error& error) {  // The code under test has noticed a fault of its own.
      fmt::print("invariant no_internal_error violated: {} (seed {})\n", error.what(), seed);
      return 1;
    } catch (const std::exception& error) {
      fmt::print("{} (seed {})\n", error.what(), seed);
      return 1;
    }
  }
  fmt::print("histories passed: {}\n", search.histories);
  return 0;
}

}  // namespace
}  // namespace gradmill::simulation

int main(int argc, char** argv) {
  using namespace gradmill::simulation;
  gradmill::ml::register_mlp_learner();
  gradmill::job::register_training_stages();
  static_cast<void>(std::setvbuf(stdout, nullptr, _IOLBF, 0));  // Keeps the trace after a crash.
  const auto arguments = std::span(argv, static_cast<std::size_t>(argc)).subspan(1);
  if (arguments.size() == 1 && std::string_view(arguments[0]) == "--scale") {
    report_scale();
    return 0;
  }
  if (const auto search = parse_search(arguments)) {
    return run_search(*search);
  }
  fmt::print(stderr, "usage: simulation [--histories N] [--first-seed N] | --seed N | --scale\n");
  return 2;
}
