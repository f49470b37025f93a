// Durable storage for user accounts and the audit log.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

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

/// A line of the audit log.
struct AuditLine {
  std::int64_t number = 0;  ///< Grows with each line of any partition.
  std::string text;
};

/// A log whose lines belong to partitions, which are trimmed separately. The main partition has an
/// empty name. Thread-safe. Failures are reported as by JobStore.
class AuditStore {
 public:
  virtual ~AuditStore() = default;
  /// Appends a line durably.
  virtual void append(const std::string& partition, std::string_view line) = 0;
  /// Deletes all but the newest `kept` lines of a partition. Trimming the main partition also
  /// deletes the older lines of all others, so that unused partitions disappear.
  virtual void trim(const std::string& partition, std::int64_t kept) = 0;
  /// Returns up to `limit` lines whose numbers are below `before`, newest first.
  [[nodiscard]] virtual std::vector<AuditLine> lines(std::int64_t before, std::int64_t limit) = 0;
};

}  // namespace gradmill::coordinator
