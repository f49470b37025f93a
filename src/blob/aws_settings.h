// The region, endpoint and credentials that AWS's own tools would use.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gradmill::blob {

/// Secrets: never log them.
struct AwsCredentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token{};  ///< Empty unless they are temporary.
};

/// Returns credentials that are valid for a few more minutes, or nullopt if none are configured.
/// `were_rejected` asks for new ones. Thread-safe. Throws Error(kUnavailable) if they have expired
/// and cannot be renewed.
using CredentialSource = std::function<std::optional<AwsCredentials>(bool were_rejected)>;

struct AwsSettings {
  std::string region;
  std::string endpoint;   ///< Without a trailing slash or credentials. Empty selects Amazon.
  std::string ca_bundle;  ///< A PEM file; empty selects the system's certificates.
  CredentialSource credentials;
};

/// Looks up an environment variable, like std::getenv.
using Environment = std::function<const char*(const char* name)>;

/// Reads the AWS_* variables and, for what they leave open, the profile AWS_PROFILE of the shared
/// config and credentials files. A non-empty `profile` is used alone instead. Empty variables count
/// as unset. Throws Error(kInvalidInput) if a value is malformed, the profile is missing, or its
/// `credential_process` fails.
[[nodiscard]] AwsSettings load_aws_settings(const Environment& environment,
                                            const std::string& profile = {});

/// Returns whether `name` can be that of a region.
[[nodiscard]] bool is_region_name(const std::string& name);

}  // namespace gradmill::blob
