// S3 requests with retries and error reporting.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "blob/s3_config.h"
#include "blob/s3_transport.h"

namespace gradmill::blob {

/// Sends requests to one bucket, and retries transient failures with exponential backoff.
/// Thread-safe.
class S3Client {
 public:
  /// `config` must outlive this object.
  explicit S3Client(const S3Config& config) : config_(config), transport_(config) {}

  /// Returns a successful response. Throws Error(kUnavailable) if transient failures outlast the
  /// retry period, and Error(kFailed) if the request is rejected.
  S3Response call(const S3Request& request);

  /// Like call(), but returns nullopt if the object or multipart upload does not exist.
  std::optional<S3Response> call_if_exists(const S3Request& request);

  /// Makes one attempt and ignores the response.
  void call_best_effort(const S3Request& request);

  /// Returns the error "the S3 bucket NAME `problem`". Only its log message has the endpoint.
  [[nodiscard]] Error error(ErrorCode code, const std::string& problem) const;

 private:
  const S3Config& config_;
  S3Transport transport_;
};

}  // namespace gradmill::blob
