// The final report of a run.
#pragma once

#include <array>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "chaos/jobs.h"
#include "chaos/measures.h"

namespace gradmill::chaos {

/// All observations of a run.
struct Record {
  std::uint64_t seed = 1;
  double minutes = 0;  ///< How long faults were injected.
  std::vector<MadeInjection> injections{};
  std::vector<LogEntry> log{};
  std::vector<ResultCount> results{};
  std::vector<ResourceSample> resources{};
  std::vector<ResourceSample> base{};   ///< Per process, before the first fault.
  std::vector<ResourceSample> after{};  ///< Per process, after the run.
  std::vector<JobRun> jobs{};
};

struct FaultRow {
  Fault fault = Fault::kKillNode;
  std::size_t made = 0;
  std::size_t left_out = 0;
  std::size_t noticeable = 0;   ///< The injections that the coordinator could detect.
  std::size_t recoverable = 0;  ///< The injections into nodes or the coordinator.
  Spread detection{};
  Spread recovery{};
};

struct ProcessRow {
  Place place = Place::kCoordinator;
  std::uint64_t descriptors_before = 0;
  std::uint64_t descriptors_after = 0;
  std::uint64_t threads_before = 0;
  std::uint64_t threads_after = 0;
  double memory_max = 0;               ///< MiB.
  std::optional<double> memory_slope;  ///< MiB per minute; only for the spared node, in long runs.
};

struct Report {
  std::uint64_t seed = 1;
  double minutes = 0;
  std::vector<FaultRow> faults{};
  std::vector<ProcessRow> processes{};
  std::size_t jobs = 0;
  std::size_t clients = 0;
  std::size_t wrong = 0;
  std::size_t failed = 0;
  std::size_t unended = 0;
  std::vector<std::string> violations{};  ///< Empty if the run passed.
};

/// Returns whether each process has about as many descriptors and threads as before.
[[nodiscard]] bool back_to_base(const std::vector<ResourceSample>& base,
                                const std::vector<ResourceSample>& after);

[[nodiscard]] Report make_report(const Record& record);

inline constexpr int kGood = 0;
inline constexpr int kViolated = 1;
/// kGood if nothing is violated.
[[nodiscard]] int exit_code_of(const Report& report);

void print(const Report& report, std::ostream& out);
[[nodiscard]] nlohmann::ordered_json to_json(const Report& report);

/// A CSV of what happened when: kind,what,where,begin,end,value.
void write_timeline(const Record& record, std::ostream& out);

}  // namespace gradmill::chaos
