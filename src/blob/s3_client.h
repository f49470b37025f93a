// The operations on one S3 bucket, with retries and error reporting.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "base/buckets.h"
#include "blob/s3_config.h"
#include "blob/s3_reply.h"
#include "blob/s3_signature.h"

namespace gradmill::blob {

inline constexpr std::size_t kConcurrentUploads = 4;

/// A request for an object or for the bucket.
struct S3Request {
  std::string method;
  std::string key{};  ///< Relative to S3Config::prefix; empty addresses the bucket.
  Parameters query{};
  std::string_view body{};
  Parameters headers{};
  Download download{};
};

/// Returns the header that selects a range of at least one byte.
[[nodiscard]] Parameters::value_type range_header(std::uint64_t offset, std::uint64_t bytes);

/// Sends requests to one bucket, and retries transient failures. Like AWS's own tools, it follows a
/// service that names another region for the bucket. Thread-safe.
///
/// Unless stated otherwise, methods throw Error(kUnavailable) if transient failures outlast the
/// retry period, and Error(kFailed) if a request is rejected.
class S3Client {
 public:
  explicit S3Client(S3Config config);

  /// Returns the last response, whatever it says.
  [[nodiscard]] S3Reply send(const S3Request& request);

  /// Returns a successful response.
  S3Reply call(const S3Request& request);

  /// Like call(), but returns nullopt if the object or multipart upload does not exist.
  std::optional<S3Reply> call_if_exists(const S3Request& request);

  /// Returns a page of the objects whose keys start with `prefix`. Both that and the `url` of each
  /// object are relative to S3Config::prefix. `limit` is 0 for S3Config::page_size.
  [[nodiscard]] ObjectPage list(const std::string& prefix,
                                const std::string& token,
                                unsigned limit = 0);

  /// Stores an object, in parts if it is large.
  void put(const std::string& key, std::string_view content);

  /// Returns a request that someone without credentials can make in the next minutes.
  [[nodiscard]] SignedRequest presign(const S3Request& request);

  /// Returns a request that can store only the content `ref`, whose content_md5() is `md5`.
  [[nodiscard]] SignedRequest presign_put(const std::string& key,
                                          const BlobRef& ref,
                                          const std::string& md5);

  /// Throws the error for an unsuccessful response.
  [[noreturn]] void fail(const S3Reply& reply);

 private:
  [[nodiscard]] std::string region();
  [[nodiscard]] UnsignedRequest addressed(const S3Request& request,
                                          const std::string& region) const;
  [[nodiscard]] S3Reply attempt(const S3Request& request, bool renews_credentials);
  void put_multipart(const std::string& key, std::string_view content);
  [[nodiscard]] std::vector<std::string> upload_parts(const std::string& key,
                                                      const std::string& upload_id,
                                                      std::string_view content);
  /// Returns the error "the S3 bucket NAME `problem`". Only its log message has the endpoint.
  [[nodiscard]] Error error(ErrorCode code, const std::string& problem);
  [[nodiscard]] Error malformed_response();
  [[nodiscard]] Error lost_upload();

  const S3Config config_;
  HttpClient http_;
  std::mutex mutex_;
  std::string region_;  // Guarded by mutex_.
};

/// The error of S3Client for a rejected request.
class S3Rejection final : public Error {
 public:
  S3Rejection(const Error& error, ErrorCode cause) : Error(error), cause_(cause) {}

  /// Returns kNotAllowed, kNotFound or kInvalidInput, as a user's bucket reports it.
  [[nodiscard]] ErrorCode cause() const noexcept { return cause_; }

 private:
  ErrorCode cause_;
};

}  // namespace gradmill::blob
