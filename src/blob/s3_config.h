// The address, credentials and limits of an S3 bucket.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "blob/aws_settings.h"

namespace gradmill::blob {

/// Everything needed to reach one bucket.
struct S3Config {
  std::string bucket;
  AwsSettings aws;
  std::string prefix{};  ///< Of all keys. Empty, or ends with a slash.

  /// An attempt fails if it cannot connect, or transfers next to nothing, for this long.
  std::chrono::seconds stall_timeout{10};
  /// A request is retried for this long after its first transient failure.
  std::chrono::milliseconds retry_period{10'000};
  /// Larger objects are uploaded in parts of this size. S3 requires at least 5 MiB.
  std::size_t part_bytes = std::size_t{16} << 20U;
  /// The number of keys to request per page of a listing.
  unsigned page_size = 1000;

  /// Returns the bucket's URL if it is in `region`, without a trailing slash.
  [[nodiscard]] std::string bucket_url(const std::string& region) const;
};

/// Combines a blob store's `location`, which is `s3://BUCKET[/PREFIX]`, with load_aws_settings().
/// Throws Error(kInvalidInput) if a value is malformed or there are no credentials.
[[nodiscard]] S3Config make_s3_config(std::string_view location, const Environment& environment);

}  // namespace gradmill::blob
