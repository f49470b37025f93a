// The address, credentials and limits of an S3 blob store.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace gradmill::blob {

inline constexpr std::string_view kS3Scheme = "s3://";

/// Everything needed to reach one bucket. Contains secrets: never log it.
struct S3Config {
  std::string bucket;
  std::string bucket_url;  ///< Has no trailing slash and no credentials.
  std::string prefix;      ///< Empty, or ends with a slash.
  std::string region;
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token;  ///< Empty unless the credentials are temporary.
  std::string ca_bundle;      ///< A PEM file; empty selects the system's certificates.

  /// An attempt fails if it cannot connect, or transfers next to nothing, for this long.
  std::chrono::seconds stall_timeout{10};
  /// A request is retried for this long after its first transient failure.
  std::chrono::milliseconds retry_period{10'000};
  /// Larger objects are uploaded in parts of this size. S3 requires at least 5 MiB.
  std::size_t part_bytes = std::size_t{16} << 20U;
  /// The number of keys to request per page of a listing.
  unsigned page_size = 1000;
};

/// Looks up an environment variable, like std::getenv.
using Environment = std::function<const char*(const char* name)>;

/// Combines `location`, which is `s3://BUCKET[/PREFIX]`, with the variables AWS_ACCESS_KEY_ID,
/// AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION or AWS_DEFAULT_REGION, AWS_ENDPOINT_URL_S3
/// or AWS_ENDPOINT_URL, and AWS_CA_BUNDLE. Empty variables count as unset. Throws
/// Error(kInvalidInput) if a value is missing or malformed.
[[nodiscard]] S3Config make_s3_config(std::string_view location, const Environment& environment);

}  // namespace gradmill::blob
