// Benchmarks a cluster of real processes over loopback. Prints `key value` lines.
// usage: cluster_bench [KEY...]; without keys, all of them.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <exception>
#include <fstream>
#include <functional>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "byte_relay.h"
#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::bench {
namespace {

using system_test::Cluster;
using system_test::Ended;
using system_test::ScratchDirectory;

constexpr int kRepeats = 5;
constexpr int kShards = 11;
// The hidden layers and the exact size of a model with about 40,000 parameters.
constexpr const char* kHidden = "256,128";
constexpr std::size_t kParameters = 16 * 256 + 256 + 256 * 128 + 128 + 128 * std::size_t{26} + 26;

double median(std::vector<double> values) {
  std::nth_element(values.begin(), values.begin() + kRepeats / 2, values.end());
  return values[kRepeats / 2];
}

void require(const Ended& result) {
  if (result.code != 0) {
    throw std::runtime_error("the client failed: " + result.err);
  }
}

/// Seconds from the start of the client to its exit.
double train(const Cluster& cluster, const std::vector<std::string>& words) {
  const auto start = std::chrono::steady_clock::now();
  require(cluster.train(words));
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

/// Returns the total compute time of the tasks in a --timing file.
double compute_seconds(const std::string& path) {
  std::ifstream file(path);
  double sum = 0;
  for (std::string line; std::getline(file, line);) {
    std::istringstream cells(line);
    std::vector<std::string> row;
    for (std::string cell; std::getline(cells, cell, ',');) {
      row.push_back(cell);
    }
    if (row.size() > 6 && row[0] == "task") {
      sum += std::stod(row[6]);
    }
  }
  return sum;
}

/// Measures the overhead per task with one-row shards on one node. Subtracting a short job from a
/// long job excludes the client's start-up and exit.
double task_overhead_us() {
  constexpr int kShort = 20;
  constexpr int kLong = 420;
  const ScratchDirectory data;
  const ScratchDirectory outputs;
  for (int shard = 1; shard <= kShards; ++shard) {
    data.write("train_" + std::to_string(shard) + ".txt", "1," + std::to_string(shard % 2) + "\n");
  }
  data.write("validate_1.txt", "1,0\n");
  Cluster::Options options;
  options.load = {"0"};
  const Cluster cluster(options);
  std::vector<double> overheads;
  for (int repeat = 0; repeat < kRepeats; ++repeat) {
    const auto run = [&](int rounds) {
      const std::string timing = outputs.path("timing.csv");
      const double wall = train(
          cluster, {data.path(), std::to_string(rounds), "1", "1", "0.0001", "--timing", timing});
      return wall - compute_seconds(timing);
    };
    const double once = run(kShort);
    overheads.push_back((run(kLong) - once) / (kShards * (kLong - kShort)) * 1e6);
  }
  return median(overheads);
}

/// Measures a round's traffic, without heartbeats, relative to the minimum: the weights to each
/// node and one delta per shard. Subtracting a short job excludes the first round.
double wire_bytes_ratio() {
  constexpr int kShort = 5;
  constexpr int kLong = 45;
  constexpr int kNodes = 2;
  std::vector<std::unique_ptr<ByteRelay>> relays;
  Cluster::Options options;
  options.load.assign(kNodes, "0");
  options.listed_port = [&](std::uint16_t port) {
    return relays.emplace_back(std::make_unique<ByteRelay>(port))->port();
  };
  const Cluster cluster(options);
  const auto bytes_of = [&](int rounds) {
    const auto total = [&] {
      double bytes = 0;
      for (const auto& relay : relays) {
        bytes += static_cast<double>(relay->bytes());
      }
      return bytes;
    };
    const double before = total();
    static_cast<void>(
        train(cluster, {letters_directory(), std::to_string(rounds), "1", kHidden, "0.0001"}));
    return total() - before;
  };
  static_cast<void>(bytes_of(1));  // Caches the shards on both nodes.
  const double once = bytes_of(kShort);
  const double round = (bytes_of(kLong) - once) / (kLong - kShort);
  return round / static_cast<double>(sizeof(float) * kParameters * (kNodes + kShards));
}

/// Returns the wall time of the letters example on two nodes.
double wall_example_s() {
  const Cluster cluster;
  std::vector<double> walls;
  for (int repeat = 0; repeat < kRepeats; ++repeat) {
    walls.push_back(train(cluster, {letters_directory(), "3", "75", "24", "0.0001"}));
  }
  return median(walls);
}

/// Measures the slowdown of one cluster relative to another. Runs are interleaved, so that
/// background load affects both equally.
double added_share(const Cluster& with,
                   const Cluster& without,
                   const std::vector<std::string>& words,
                   int pairs) {
  std::vector<double> ratios;
  for (int pair = 0; pair < pairs; ++pair) {
    const bool first = pair % 2 == 0;
    const double first_seconds = train(first ? with : without, words);
    const double other = train(first ? without : with, words);
    ratios.push_back(first ? first_seconds / other : other / first_seconds);
  }
  std::nth_element(ratios.begin(), ratios.begin() + pairs / 2, ratios.end());
  return ratios[static_cast<std::size_t>(pairs / 2)] - 1;
}

/// The share of the example's time that durability takes.
double durability_cost() {
  Cluster::Options options;
  const Cluster durable(options);
  options.coordinator = "forgetful_coordinator";
  const Cluster forgetful(options);
  return added_share(durable, forgetful, {letters_directory(), "3", "75", "24", "0.0001"}, 31);
}

/// The share of a job of about a second that heartbeats take.
double heartbeat_cost() {
  Cluster::Options options;
  const Cluster every_second(options);
  options.coordinator_options = {"--heartbeat-interval",
                                 "10min",
                                 "--suspect-after",
                                 "20min",
                                 "--failed-after",
                                 "30min",
                                 "--forget-after",
                                 "40min"};
  const Cluster never(options);
  return added_share(every_second, never, {letters_directory(), "12", "75", "24", "0.0001"}, 15);
}

int run(const std::vector<std::string>& keys) {
  const std::vector<std::pair<std::string, std::function<double()>>> measurements = {
      {"task_overhead_us", task_overhead_us},
      {"wire_bytes_ratio", wire_bytes_ratio},
      {"wall_example_s", wall_example_s},
      {"durability_cost", durability_cost},
      {"heartbeat_cost", heartbeat_cost}};
  for (const auto& [key, measurement] : measurements) {
    if (keys.empty() || std::ranges::contains(keys, key)) {
      static_cast<void>(std::printf("%s %.6g\n", key.c_str(), measurement()));
      static_cast<void>(std::fflush(stdout));
    }
  }
  return 0;
}

}  // namespace
}  // namespace gradmill::bench

int main(int argc, char** argv) {
  try {
    return gradmill::bench::run({argv + 1, argv + argc});
  } catch (const std::exception& error) {
    static_cast<void>(std::fprintf(stderr, "cluster_bench: %s\n", error.what()));
    return 1;
  }
}
