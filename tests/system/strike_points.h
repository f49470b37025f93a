// The fault injection points of strike_at.cc.
#pragma once

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "sweep.h"
#include "system/cluster.h"

namespace gradmill::system_test {

/// All points, as the parameters of a test.
inline auto strike_points() {
  return testing::Values("make-folder",
                         "write-file",
                         "sync-file",
                         "rename",
                         "sync-folder",
                         "write-log",
                         "sync-log",
                         "write-database",
                         "sync-database",
                         "remove");
}

/// Formats an injection point for a test name.
inline std::string strike_point_name(const testing::TestParamInfo<const char*>& point) {
  std::string name = point.param;
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

/// Returns the distance between the calls that a sweep strikes. SQLite writes a transaction with
/// dozens of similar calls.
inline int strike_step(const std::string& point) {
  const bool is_page = point == "write-log" || point == "write-database";
  return static_cast<int>(sweep_stride()) * (is_page ? 5 : 1);
}

/// Writes a tiny data set to `data` and returns a job on it. The store keeps its shards in the
/// database and its checkpoints in files, so the job reaches every point.
inline std::vector<std::string> struck_job(const ScratchDirectory& data, int rounds) {
  std::ifstream letters(kValidation);
  std::string rows;
  std::string line;
  for (int row = 0; row < 100 && std::getline(letters, line); ++row) {
    rows += line + '\n';
  }
  data.write("train_letters1.txt", rows);
  data.write("validate_letters.txt", rows);
  return {data.path(), std::to_string(rounds), "1", "2000", "0.0001", "--id", "job"};
}

/// Delays each task enough for each round to get its own commit.
inline Cluster::Options with_paced_rounds() {
  Cluster::Options options;
  options.policy = "round-robin";
  options.load = {"1"};
  options.node_options = {"--load-delay", "40ms"};
  return options;
}

/// Returns the environment that injects a fault at POINT:N or POINT:N:ERRNO.
inline std::vector<std::string> struck_at(const Cluster& cluster, const std::string& at) {
  // A path in LD_PRELOAD cannot have spaces.
  return {"LD_PRELOAD=libgradmill_strike_at.so",
          "LD_LIBRARY_PATH=" + build_path("tests/system"),
          "GRADMILL_TEST_STATE=" + cluster.state_directory(),
          "GRADMILL_TEST_STRIKE_AT=" + at};
}

}  // namespace gradmill::system_test
