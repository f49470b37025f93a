// The audit log of changes made by users.
#pragma once

#include <mutex>
#include <string>

#include <wire/web_types.h>

#include "coordinator/ports/account_store.h"
#include "wire/description.h"

namespace gradmill::coordinator {

/// Stores one line of JSON per entry. Thread-safe.
class AuditLog {
 public:
  /// `store` must outlive it.
  explicit AuditLog(AuditStore& store) : store_(store) {}

  /// Appends an entry with a unique timestamp. Falls back to the process log if the store fails, so
  /// that users can still delete data on a full disk.
  void add(wire::AuditEntry entry);
  /// Returns the newest `limit` entries before the timestamp `cursor`, which may be empty.
  [[nodiscard]] wire::AuditPage page(std::size_t limit, const std::string& cursor) const;

 private:
  AuditStore& store_;
  std::mutex mutex_;
  std::int64_t last_ms_ = 0;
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
