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

/// Stores one line of JSON per entry. Only changes within a user's hourly quota enter the main
/// partition. All other entries go to partitions of that user, so that a flood evicts neither the
/// history nor other users' entries. Thread-safe.
///
/// If the store fails, an entry goes to the process log, so that users can still delete data on a
/// full disk.
class AuditLog {
 public:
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
  /// Counts an entry, and returns how many more of its action fit in this hour's quota for
  /// `partition`. The result is negative if the entry itself does not fit.
  [[nodiscard]] std::int64_t take_quota(const std::string& partition, const std::string& action);
  /// Drops the entry if it exceeds the quota.
  void append_limited(const std::string& partition, wire::AuditEntry entry);
  void append(const std::string& partition, std::int64_t kept, wire::AuditEntry entry);

  AuditStore& store_;
  std::atomic<std::int64_t> anonymous_refusals_ = 0;

  std::mutex rate_mutex_;  // A leaf lock that guards the next two members.
  std::chrono::steady_clock::time_point hour_ends_{};
  // By partition and action. The empty action has the partition's total.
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
