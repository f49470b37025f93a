// Keeps the result of an enrollment in a directory.
#pragma once

#include <optional>
#include <string>

#include "base/tls_files.h"

namespace gradmill::pki {

/// The contents of a credentials directory.
struct SavedCredentials {
  TlsCredentials credentials;
  std::string origin;  ///< Identifies the enrollment, in a form that the caller chooses.
};

/// Returns the paths of the PEM files in `directory`, whether or not they exist.
[[nodiscard]] TlsFiles credential_files(const std::string& directory);

/// Returns nullopt if nothing is saved. Throws Error(kInvalidInput) if a file is unreadable.
[[nodiscard]] std::optional<SavedCredentials> load_credentials(const std::string& directory);

/// Creates `directory` and replaces its credentials. Only the owner can read the key. A
/// crash never leaves a mixture of old and new credentials. Throws as write_file_durably() does.
void save_credentials(const std::string& directory, const SavedCredentials& saved);

/// Atomically replaces the certificate with a renewed certificate for the same key.
void save_certificate(const std::string& directory, const std::string& certificate);

/// Deletes the credentials and returns whether there were any. Throws Error(kInvalidInput).
bool remove_credentials(const std::string& directory);

}  // namespace gradmill::pki
