#include "client/request/fault_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/error.h"
#include "base/program/arguments.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

constexpr const char* kPreset = "<preset>";

// The values that <node> accepts besides a node.
constexpr std::array<std::string_view, 2> kOtherTargets = {"all", "coordinator"};

/// Parses <node>, which is "all", "coordinator", a name or HOST:PORT.
template <class FaultRequest>
void read_fault_target(const Arguments& arguments, FaultRequest& request) {
  const std::string node = read_node(arguments);
  if (node == "all") {
    request.target = {FaultScope::kAllNodes};
  } else if (node == "coordinator") {
    request.target = {FaultScope::kCoordinator};
  } else if (is_valid_node_name(node)) {
    request.target = {FaultScope::kNode};
    request.node_name = node;
  } else {
    request.target = {FaultScope::kNode, arguments.address(kNode)};
  }
}

/// Returns the faults selected by <preset> or --preset, or no faults if neither is given.
FaultSettings preset_of(const Arguments& arguments) {
  const bool by_word = arguments.given(kPreset);
  if (by_word && arguments.given("--preset")) {
    throw_conflict("--preset", "the preset '" + arguments.text(kPreset) + "'");
  }
  FaultSettings faults;
  if (by_word || arguments.given("--preset")) {
    faults = fault_preset(arguments.choice(by_word ? kPreset : "--preset", kFaultPresets));
  }
  return faults;
}

FaultSettings faults_of(const Arguments& arguments) {
  FaultSettings faults = preset_of(arguments);
  for (const auto& [name, share] : {std::pair("--drop-requests", &faults.drop_requests),
                                    std::pair("--drop-replies", &faults.drop_replies),
                                    std::pair("--corrupt", &faults.corrupt)}) {
    *share = arguments.given(name) ? arguments.number(name, {.least = 0, .most = 1}) : *share;
  }
  if (arguments.given("--delay-ms")) {
    faults.delay = std::chrono::milliseconds(
        arguments.integer("--delay-ms", 0, static_cast<std::uint64_t>(kFaultDelayMax.count())));
  }
  if (arguments.given("--slow")) {
    faults.slow = arguments.number("--slow", {.least = 1, .most = kFaultSlowMax});
  }
  if (arguments.given("--crash-after")) {
    faults.crash_after = arguments.integer("--crash-after", 1, kCrashAfterMax);
  }
  return faults;
}

/// Rejects node-only faults when the target is the coordinator.
void check_target(const Arguments& arguments, const FaultTarget& target) {
  for (const char* const name : {"--corrupt", "--slow"}) {
    if (target.scope == FaultScope::kCoordinator && arguments.given(name)) {
      throw invalid_input(std::string(name) + " applies only to nodes, not to the coordinator");
    }
  }
}

CommandLine set_line() {
  CommandLine line(program_name() + " fault set",
                   "Inject faults into a node or the coordinator, replacing earlier settings.");
  line.positional(kNode, "name or HOST:PORT of a node, 'all' for all nodes, or 'coordinator'")
      .values(kOtherTargets)
      .optional_positional(kPreset, "same as --preset")
      .values(kFaultPresets)
      .option("--preset",
              "NAME",
              std::nullopt,
              "request and reply drop rate: low (0.03), mid (0.3) or high (0.9)")
      .values(kFaultPresets)
      .option("--drop-requests", "P", std::nullopt, "probability of dropping a request")
      .option("--drop-replies", "P", std::nullopt, "probability of dropping a reply")
      .option("--delay-ms", "N", std::nullopt, "latency added to each call, in milliseconds")
      .option("--corrupt", "P", std::nullopt, "probability of corrupting a result; nodes only")
      .option("--slow", "X", std::nullopt, "slow tasks down by a factor of X; nodes only")
      .option("--crash-after", "N", std::nullopt, "crash when the Nth task from now starts");
  line.epilogue(
      "Explicit options override the preset. On a node, faults affect task calls, and drops also\n"
      "heartbeats. On the coordinator, they affect client calls, and --crash-after counts those\n"
      "calls. The target must run with --enable-fault-injection. A restart clears its faults.\n");
  return line;
}

std::optional<Request> parse_fault_set(const Words& words) {
  SetFaultsRequest request;
  CommandLine line = set_line();
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  read_fault_target(*arguments, request);
  request.faults = faults_of(*arguments);
  check_target(*arguments, request.target);
  if (request.faults == FaultSettings()) {
    throw invalid_input("no fault specified; try " + program_name() + " fault set NODE mid, or " +
                        program_name() + " fault clear NODE");
  }
  return request;
}

std::optional<Request> parse_clear(const Words& words) {
  ClearFaultsRequest request;
  CommandLine line(program_name() + " fault clear", "Stop injecting faults.");
  line.optional_positional(kNode,
                           "name or HOST:PORT of a node, or 'coordinator' (default: all nodes)")
      .values(kOtherTargets);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  if (arguments->given(kNode)) {
    read_fault_target(*arguments, request);
  }
  return request;
}

}  // namespace

std::span<const Command> fault_subcommands() {
  static const std::array<Command, 2> commands = {{
      {"set", "", "set NODE low|mid|high", "Inject faults for testing", parse_fault_set},
      {"clear", "", "clear [NODE]", "Stop injecting faults", parse_clear},
  }};
  return commands;
}

}  // namespace gradmill::client
