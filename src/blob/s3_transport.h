// Single signed HTTP requests to an S3 bucket, through libcurl.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob_buffer.h"
#include "blob/s3_config.h"

namespace gradmill::blob {

/// Returns the path of the system's trusted certificates, or an empty string. The default of
/// libcurl is a path on the machine that built it, which is wrong in a wheel.
[[nodiscard]] std::string find_system_ca_bundle();

/// A request for an object or for the bucket.
struct S3Request {
  std::string method;
  std::string key{};  ///< Relative to the store's prefix; empty addresses the bucket.
  std::map<std::string, std::string> query{};  ///< Not escaped.
  std::string_view body{};
  BlobBuffer* download = nullptr;  ///< If set, receives the body of a successful response.
  std::size_t expected_bytes = 0;  ///< The size of the object to download, if any.
};

/// The outcome of one attempt.
struct S3Response {
  long status = 0;   ///< The HTTP status, or 0 if no complete response arrived.
  std::string body;  ///< Cut off if it is far longer than expected.
  std::string etag;
  std::string transport_error;    ///< Why `status` is 0.
  bool is_misconfigured = false;  ///< Whether the transport error will recur on every attempt.
};

/// Signs requests with Signature Version 4 and sends them over pooled connections. Thread-safe.
class S3Transport {
 public:
  /// `config` must outlive this object.
  explicit S3Transport(const S3Config& config) : config_(config) {}

  /// Makes one attempt, and reports network and HTTP errors in the result.
  [[nodiscard]] S3Response send(const S3Request& request);

 private:
  /// A libcurl easy handle, which keeps its connection open between requests.
  using Handle = std::unique_ptr<void, void (*)(void*)>;

  [[nodiscard]] Handle acquire_handle();
  void release_handle(Handle handle);

  const S3Config& config_;
  std::mutex mutex_;
  std::vector<Handle> idle_handles_;
};

}  // namespace gradmill::blob
