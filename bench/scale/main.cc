// Replays one training job on several simulated clusters; see replay.py, which calls it.
//
// Reads {"table": PATH, "model": PATH, "options": {NAME: VALUE}, "clusters": [ClusterModel]} from
// stdin. Writes the model, and prints a ReplayResult for each cluster.
#include <deque>
#include <fstream>
#include <iostream>

#include <nlohmann/json.hpp>

#include "base/program/process.h"
#include "replay.h"

namespace gradmill::bench {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ClusterModel,
                                   nodes,
                                   slots,
                                   coordinator_cores,
                                   round_trip_seconds,
                                   link_seconds_per_byte,
                                   store_servers,
                                   store_link_seconds_per_byte,
                                   store_request_seconds,
                                   receive_seconds_per_byte,
                                   commit_seconds,
                                   store_seconds_per_byte)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ReplayResult,
                                   parameters_sha256,
                                   tasks,
                                   seconds,
                                   preparation_seconds,
                                   coordinator_seconds,
                                   compute_seconds,
                                   transfer_seconds,
                                   bytes,
                                   coordinator_bytes,
                                   shard_copies)

namespace {

nlohmann::json replay_all(const nlohmann::json& request) {
  const auto clusters = request.at("clusters").get<std::vector<ClusterModel>>();
  MeasuredJob job(request.at("table").get<std::string>(),
                  request.at("options").get<std::map<std::string, std::string>>(),
                  clusters.size());
  std::deque<Replay> replays;
  for (const ClusterModel& cluster : clusters) {
    replays.emplace_back(job, cluster);
  }
  // The replays keep pace with each other, so that the job holds few results at a time.
  const auto progress = [](const Replay& replay) {
    return std::pair(replay.has_ended(), replay.result().tasks);
  };
  while (!std::ranges::all_of(replays, &Replay::has_ended)) {
    std::ranges::min_element(replays, {}, progress)->advance();
  }
  std::ofstream(request.at("model").get<std::string>(), std::ios::binary)
      << *replays.at(0).result().model;
  nlohmann::json results;
  for (const Replay& replay : replays) {
    results.push_back(replay.result());
  }
  return results;
}

}  // namespace
}  // namespace gradmill::bench

int main() try {
  gradmill::program::keep_freed_memory();  // As the servers do.
  std::cout << gradmill::bench::replay_all(nlohmann::json::parse(std::cin)) << '\n';
} catch (const std::exception& error) {
  std::cerr << "scale_replay: " << error.what() << '\n';
  return 1;
}
