// The audit log of users' changes and refused calls.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <wire/web_types.h>

#include "coordinator/access/access_list.h"
#include "coordinator/ports/account_store.h"
#include "wire/description.h"

namespace gradmill::coordinator {

/// Stores one line of JSON per entry. Entries that need no privilege are rate-limited and kept in
/// partitions per user, so that they evict neither changes nor other users' entries. Thread-safe.
///
/// If the store fails, an entry goes to the process log, so that users can still delete data on a
/// full disk.
class AuditLog {
 public:
  static constexpr std::int64_t kChangesKept = 100'000;
  static constexpr std::int64_t kKeptPerUser = 1000;  ///< In each of a user's partitions.
  static constexpr int kEntriesPerHour = 200;         ///< The rate limit.
  static constexpr int kTrimInterval = 100;  ///< A partition can exceed its limit by this much.

  /// `store` must outlive it.
  explicit AuditLog(AuditStore& store) : store_(store) {}

  /// Records a call that requires `right`, by a caller who is authenticated or need not be.
  void add(wire::AuditEntry entry, Right right);
  /// Records a wrong password for an existing user.
  void add_wrong_password(wire::AuditEntry entry, const std::string& user);
  /// Counts a refused call of an unauthenticated peer, in memory.
  void count_anonymous_refusal() { ++anonymous_refusals_; }
  [[nodiscard]] std::int64_t anonymous_refusals() const { return anonymous_refusals_; }

  /// Returns `limit` entries, newest first. `cursor` is empty, or from the previous page.
  [[nodiscard]] wire::AuditPage page(std::size_t limit, const std::string& cursor) const;

 private:
  /// Appends within the rate limit, and marks the last entry that it admits in an hour.
  void append_limited(const std::string& partition, wire::AuditEntry entry);
  void append(const std::string& partition, wire::AuditEntry entry);

  AuditStore& store_;
  std::atomic<std::int64_t> anonymous_refusals_ = 0;

  std::mutex rate_mutex_;  // A leaf lock that guards the next two members.
  std::chrono::steady_clock::time_point hour_ends_{};
  // By partition and, for successful calls, by action.
  std::map<std::pair<std::string, std::string>, std::int64_t> entries_this_hour_;

  std::mutex mutex_;  // Serialises writes, and guards the members below.
  std::int64_t last_ms_ = 0;
  std::map<std::string, std::int64_t> appended_;  // By partition.
};

/// Returns the names of the objects that a request or response concerns. Never includes secrets.
template <class Struct>
[[nodiscard]] std::string subject_of(const Struct& about) {
  std::string text;
  [[maybe_unused]] const auto add = [&](const std::string& word) {
    text += text.empty() || word.empty() ? word : ' ' + word;
  };
  // clang-format off
  if constexpr (requires { add(about.job_id); }) { add(about.job_id); }
  if constexpr (requires { add(about.model); }) { add(about.model); }
  if constexpr (requires { add(about.reference); }) { add(about.reference); }
  if constexpr (requires { add(about.node); }) { add(about.node); }
  if constexpr (requires { add(about.name); }) { add(about.name); }
  if constexpr (requires { add(about.user); }) { add(about.user); }
  if constexpr (requires { add(about.data_id); }) { add(about.data_id); }
  if constexpr (requires { add(about.token_id); }) { add(about.token_id); }
  if constexpr (requires { add(about.policy); }) { add(about.policy); }
  if constexpr (requires { add(about.preset); }) { add(about.preset); }
  if constexpr (requires { about.port; }) { add(about.port == 0 ? "" : about.host + ':' + std::to_string(about.port)); }
  if constexpr (requires { std::to_string(about.version); }) { add(about.version == 0 ? "" : std::to_string(about.version)); }
  if constexpr (requires { about.role; }) { add(about.role == 0 ? "" : wire::enum_name(about.role)); }
  if constexpr (requires { about.command; }) { add(wire::enum_name(about.command)); }
  // clang-format on
  return text;
}

}  // namespace gradmill::coordinator
