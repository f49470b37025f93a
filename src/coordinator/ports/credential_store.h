// Durable storage for the records of join tokens and issued certificates.
#pragma once

#include <string>
#include <vector>

namespace gradmill::coordinator {

/// Stores one text per name. Thread-safe. Failures are reported as by JobStore.
class CredentialStore {
 public:
  virtual ~CredentialStore() = default;
  /// Returns all texts. Throws Error(kInvalidInput) if one is corrupt.
  [[nodiscard]] virtual std::vector<std::string> load() = 0;
  /// Inserts or replaces a text and deletes the `obsolete` names, in one durable transaction.
  virtual void save(const std::string& name,
                    const std::string& text,
                    const std::vector<std::string>& obsolete) = 0;
};

}  // namespace gradmill::coordinator
