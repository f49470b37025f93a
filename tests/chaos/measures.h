// The observations of a run, and pure functions that derive metrics from them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/plan.h"

namespace gradmill::chaos {

/// Seconds since the run began, by the system clock that the logs use.
using Seconds = double;

inline constexpr double kMebibyte = 1024.0 * 1024.0;

/// A line of the coordinator's log.
struct LogEntry {
  Seconds at = 0;
  std::string event;
  std::string node;  ///< Empty if not applicable, like `job`.
  std::string job;
};

/// Parses a JSON log line; returns nullopt for other lines. `start` is the run's Unix start time.
[[nodiscard]] std::optional<LogEntry> parse_log_line(const std::string& line, double start);

/// A sample of a node's count of finished tasks.
struct ResultCount {
  Seconds at = 0;
  std::string node;
  std::uint64_t results = 0;
};

/// The record of an injection.
struct MadeInjection {
  Fault fault = Fault::kKillNode;
  std::vector<Place> places;
  std::vector<std::string> nodes;  ///< The addresses of the affected nodes.
  Seconds began = 0;
  Seconds ended = 0;
  bool took_place = false;  ///< False if the fault was unsupported or rejected.
};

/// Returns whether the fault affects nodes but not the coordinator, which can thus detect it.
[[nodiscard]] bool is_noticeable(const MadeInjection& injection);
/// Returns whether the fault affects nodes or the coordinator, so that recovery is observable.
[[nodiscard]] bool is_recoverable(const MadeInjection& injection);

/// Returns the time from the start of a fault until the log reports a problem with an affected
/// node. Returns nullopt if it never does, as with short or mild faults.
[[nodiscard]] std::optional<Seconds> detection(const MadeInjection& injection,
                                               std::span<const LogEntry> log);

/// Returns the time from the end of a fault until each affected node's next result or, for the
/// coordinator, until the next finished round. If other faults in `all` interfere, only the longest
/// undisturbed interval counts. Returns nullopt if no recovery was observed.
[[nodiscard]] std::optional<Seconds> recovery(const MadeInjection& injection,
                                              std::span<const LogEntry> log,
                                              std::span<const ResultCount> results,
                                              std::span<const MadeInjection> all = {});

/// A sample of a process's resource use.
struct ResourceSample {
  Seconds at = 0;
  Place place = Place::kCoordinator;
  int pid = 0;
  std::uint64_t descriptors = 0;
  std::uint64_t threads = 0;
  std::uint64_t memory_bytes = 0;  ///< Resident.
};

/// Selects the samples that are used to detect memory leaks.
struct SlopeRule {
  Seconds warm_up = 0;   ///< The time to ignore after each process starts.
  Seconds span_min = 0;  ///< The minimum total time that the other samples must cover.
};

/// Returns the least-squares memory growth within process lifetimes, in MiB per minute, or nullopt
/// if there are too few samples.
[[nodiscard]] std::optional<double> memory_slope(std::span<const ResourceSample> samples,
                                                 Place place,
                                                 const SlopeRule& rule);
/// Returns the peak memory use of the processes at a place.
[[nodiscard]] std::uint64_t memory_maximum(std::span<const ResourceSample> samples, Place place);

struct Spread {
  std::size_t count = 0;
  double median = 0;
  double maximum = 0;
};
[[nodiscard]] Spread spread_of(std::vector<double> values);

}  // namespace gradmill::chaos
