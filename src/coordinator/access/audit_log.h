// Who changed what.
#pragma once

#include <mutex>
#include <string>

#include <wire/web_types.h>

#include "coordinator/ports/account_store.h"
#include "wire/description.h"

namespace gradmill::coordinator {

/// A line of JSON an entry. Thread-safe.
class AuditLog {
 public:
  /// `store` must outlive it.
  explicit AuditLog(AuditStore& store) : store_(store) {}

  /// Gives the entry a time that no other has. If the store cannot take it, the log of the process
  /// does: a full disk must keep nobody from making room.
  void add(wire::AuditEntry entry);
  /// The newest `limit` entries that are older than the one of time `cursor`, or of all if that is
  /// empty.
  [[nodiscard]] wire::AuditPage page(std::size_t limit, const std::string& cursor) const;

 private:
  AuditStore& store_;
  std::mutex mutex_;
  std::int64_t last_ms_ = 0;
};

/// What a request or an answer of the IDL is about, for an entry: names, and never a secret.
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
  if constexpr (requires { about.role; }) { add(about.role == 0 ? "" : wire::word_of(about.role)); }
  if constexpr (requires { about.command; }) { add(wire::word_of(about.command)); }
  // clang-format on
  return text;
}

}  // namespace gradmill::coordinator
