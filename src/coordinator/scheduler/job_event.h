// An entry of a job's event log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gradmill {

/// Fields that do not apply to the event are empty.
struct JobEvent {
  std::uint64_t sequence = 0;  ///< Increases within the job, from 1.
  std::int64_t time_ms = 0;    ///< Unix time.
  bool warning = false;
  std::string event{};  ///< A name, such as submitted, task_failed or round_finished.
  std::optional<std::uint32_t> round{};    ///< One-based.
  std::optional<std::uint32_t> shard{};    ///< Zero-based.
  std::optional<std::uint64_t> attempt{};  ///< Counts the task's attempts, from 1.
  std::string node{};                      ///< HOST:PORT.
  std::string reason{};                    ///< A code, such as connection_lost or invalid_result.
  std::string message{};
};

/// The event of a cancellation that arrives while another end of the job is being saved.
inline constexpr const char* kLateCancellation = "cancelled_too_late";

}  // namespace gradmill
