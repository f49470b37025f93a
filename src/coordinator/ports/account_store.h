// Durable storage for user accounts and the audit log.
#pragma once

#include <string>
#include <string_view>

namespace gradmill::coordinator {

/// Stores all accounts as one text. Not thread-safe. Failures are reported as by JobStore.
class AccountStore {
 public:
  virtual ~AccountStore() = default;
  /// Returns the text that was saved last, or an empty string. Throws Error(kInvalidInput) if it is
  /// corrupt, because starting without users would disable authentication.
  [[nodiscard]] virtual std::string load() = 0;
  /// Replaces the text durably.
  virtual void save(std::string_view text) = 0;
};

/// An append-only log. Thread-safe. Failures are reported as by JobStore.
class AuditStore {
 public:
  virtual ~AuditStore() = default;
  /// Appends a line durably.
  virtual void append(std::string_view line) = 0;
  /// Returns the last few megabytes of lines, oldest first, each preceded by a newline.
  [[nodiscard]] virtual std::string lines() = 0;
};

}  // namespace gradmill::coordinator
