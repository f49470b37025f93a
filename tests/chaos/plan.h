// The schedule of faults in a chaos run, generated from its seed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace gradmill::chaos {

using std::chrono::milliseconds;

enum class Fault {
  kKillNode,         ///< SIGKILL, and a start later.
  kStopNode,         ///< SIGSTOP, and SIGCONT later.
  kRestartNode,      ///< SIGTERM, and a start later.
  kKillCoordinator,  ///< It restarts with the same state directory.
  kStopCoordinator,
  kRestartCoordinator,
  kPowerCut,       ///< SIGKILL for the coordinator and all nodes that may die, at once.
  kPartition,      ///< A link loses everything in both directions.
  kRequestsLost,   ///< A link loses everything towards the server.
  kResponsesLost,  ///< A link loses everything from the server.
  kSwizzle,        ///< All links are partitioned one by one, and healed in another order.
  kLostCalls,      ///< A link loses one frame in five, each way.
  kDelay,          ///< A link adds 25 to 125 ms each way.
  kReset,          ///< A link resets each connection in the middle of what it next carries.
  kSlowLink,       ///< A link carries 64 kbit/s each way.
  kLinkDown,       ///< A network interface goes down between two namespaces.
  kPresetLow,      ///< A node or the coordinator drops calls itself: `client fault set`.
  kPresetMid,
  kPresetHigh,
  kCorrupt,   ///< A node corrupts every second result.
  kSlowNode,  ///< A node takes ten times as long per task.
};
inline constexpr std::size_t kFaults = 21;

/// Lower case with hyphens: kill-node, ...
[[nodiscard]] std::string_view name_of(Fault fault);
/// Returns a one-line description.
[[nodiscard]] std::string_view description_of(Fault fault);
[[nodiscard]] std::vector<Fault> all_faults();

/// The target of a fault: a process, or a link to it.
enum class Place {
  kDirectNode,   ///< Listed, and reached without a proxy: a dead one refuses connections.
  kProxiedNode,  ///< Listed with the port of a proxy.
  kJoinedNode,   ///< Announces itself, and advertises a proxy's port.
  kSparedNode,   ///< In a network namespace, if there is one; never killed, so that leaks show.
  kCoordinator,
  kClient,    ///< Only its link, through which jobs are submitted and followed.
  kJoinLink,  ///< The link through which kJoinedNode announces itself.
};
inline constexpr std::size_t kPlaces = 7;
inline constexpr std::size_t kNodes = 4;  ///< The first places.

/// direct-node, ...
[[nodiscard]] std::string_view name_of(Place place);

enum class Act { kBegin, kEnd };

/// The start or end of a fault at one place.
struct Step {
  milliseconds at{};  ///< Since the start of the plan.
  Act act = Act::kBegin;
  Place place = Place::kDirectNode;
  std::size_t injection = 0;  ///< Index in Plan::injections.
  friend bool operator==(const Step&, const Step&) = default;
};

/// One injection of a fault. Injections at the same place never overlap.
struct Injection {
  Fault fault = Fault::kKillNode;
  milliseconds begins{};
  milliseconds ends{};  ///< When its last step is made.
  std::vector<Place> places;
  friend bool operator==(const Injection&, const Injection&) = default;
};

struct Plan {
  std::vector<Injection> injections;  ///< In order of start time.
  std::vector<Step> steps;            ///< In order of time.
};

/// Generates the same plan on every platform. Faults start until `length` has passed and every kind
/// of fault has occurred.
[[nodiscard]] Plan make_plan(std::uint64_t seed, milliseconds length);

}  // namespace gradmill::chaos
