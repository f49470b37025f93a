// Interprets the responses of an S3 service, and retries requests.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>

#include "base/blob_buffer.h"
#include "blob/http_client.h"

namespace gradmill::blob {

struct S3Reply : HttpResponse {
  /// S3's error code, or empty. The rest of an error document is ignored, because it may echo
  /// credentials and signatures.
  std::string code{};

  [[nodiscard]] bool succeeded() const { return status / 100 == 2 && code.empty(); }
  [[nodiscard]] bool is_transient() const;
  [[nodiscard]] bool is_denied() const;
  /// Returns the cause of a failure, such as "HTTP 403 AccessDenied".
  [[nodiscard]] std::string cause() const;
};

/// A response body to collect.
struct Download {
  BlobBuffer* buffer = nullptr;
  std::uint64_t bytes = 0;  ///< The transfer ends soon after it has exceeded this size.
};

/// Makes one attempt. It replaces the content of `download`, if there is one.
[[nodiscard]] S3Reply send_once(HttpClient& client, HttpRequest request, Download download = {});

/// Repeats `attempt` with exponential backoff while it fails transiently, for `period` after its
/// first failure.
[[nodiscard]] S3Reply with_retries(std::chrono::milliseconds period,
                                   const std::function<S3Reply()>& attempt);

}  // namespace gradmill::blob
