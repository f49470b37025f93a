// Compares the time per prediction request of two coordinators on loopback, which may be of
// different versions. Prints both times in microseconds. Run by scripts/bench --compare.
// usage: paired_load thrift|http|open-inference ROWS CONNECTIONS PORT PORT
//
// The speed of a shared machine drifts by more than the differences of interest. The load
// therefore alternates between the coordinators in short periods.
#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "load_generator.h"
#include "requests.h"

namespace gradmill::bench {
namespace {

constexpr std::chrono::milliseconds kWarmUp{100};
constexpr std::chrono::milliseconds kPeriod{20};
constexpr std::size_t kPairs = 31;

/// Connects with the newest protocol version that the coordinator accepts.
std::unique_ptr<LoadGenerator> connect_thrift(std::uint16_t port,
                                              std::size_t connections,
                                              Call call) {
  for (std::int32_t version = wire::g_common_constants.PROTOCOL_VERSION;; --version) {
    try {
      call.hello = hello_frame(version);
      return std::make_unique<LoadGenerator>(port, connections, call);
    } catch (const std::runtime_error&) {
      if (version == 1) {
        throw;
      }
    }
  }
}

std::unique_ptr<LoadGenerator> make_load(const std::string& protocol,
                                         std::size_t rows,
                                         std::size_t connections,
                                         std::uint16_t port) {
  if (protocol == "thrift") {
    return connect_thrift(port, connections, thrift_prediction(rows));
  }
  if (protocol == "http") {
    return std::make_unique<LoadGenerator>(port, connections, http_prediction(rows));
  }
  if (protocol == "open-inference" && rows == 1) {
    return std::make_unique<LoadGenerator>(port, connections, open_inference());
  }
  throw std::runtime_error("expected thrift, http, or open-inference with one row");
}

void run(const std::vector<std::string>& arguments) {
  if (arguments.size() != 5) {
    throw std::runtime_error("expected the arguments PROTOCOL ROWS CONNECTIONS PORT PORT");
  }
  std::array<std::unique_ptr<LoadGenerator>, 2> loads;
  for (std::size_t k = 0; k < loads.size(); ++k) {
    const auto port = static_cast<std::uint16_t>(std::stoul(arguments[3 + k]));
    loads[k] = make_load(arguments[0], std::stoul(arguments[1]), std::stoul(arguments[2]), port);
    static_cast<void>(loads[k]->as_fast_as_possible(kWarmUp));
  }
  std::vector<std::array<double, 2>> pairs(kPairs);
  for (auto& pair : pairs) {
    for (std::size_t k = 0; k < loads.size(); ++k) {
      pair[k] = 1e6 / loads[k]->as_fast_as_possible(kPeriod).rate();
    }
  }
  // Separate medians could come from periods in which the machine had different speeds.
  std::ranges::sort(pairs, {}, [](const auto& pair) { return pair[0] / pair[1]; });
  fmt::print("{} {}\n", pairs[kPairs / 2][0], pairs[kPairs / 2][1]);
}

}  // namespace
}  // namespace gradmill::bench

int main(int argc, char** argv) {
  try {
    gradmill::bench::run({argv + 1, argv + argc});
    return 0;
  } catch (const std::exception& error) {
    static_cast<void>(std::fprintf(stderr, "paired_load: %s\n", error.what()));
    return 1;
  }
}
