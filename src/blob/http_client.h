// Single HTTP requests, through libcurl.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/signed_request.h"

namespace gradmill::blob {

/// Returns the path of the system's trusted certificates, or an empty string. The default of
/// libcurl is a path on the machine that built it, which is wrong in a wheel.
[[nodiscard]] std::string find_system_ca_bundle();

struct HttpRequest {
  std::string method;
  SignedRequest target;
  std::string_view body{};
  /// If set, receives the body of a successful response, and returns whether to continue. Its
  /// exceptions propagate.
  std::function<bool(std::string_view)> sink{};
  bool follows_redirects = false;  ///< Never from HTTPS to HTTP.
  std::stop_token stop{};          ///< Ends the request within a second.
};

struct HttpResponse {
  long status = 0;   ///< The HTTP status, or 0 if no complete response arrived.
  std::string body;  ///< Cut off if it is far longer than any XML document of S3.
  std::string etag;
  std::string region;               ///< Of the bucket, if the service names it.
  std::uint64_t content_bytes = 0;  ///< The header Content-Length.
  std::string transport_error;      ///< Why `status` is 0. It never quotes the URL.
  bool is_misconfigured = false;    ///< Whether the transport error will recur on every attempt.
};

/// Sends requests over pooled connections. Thread-safe.
class HttpClient {
 public:
  /// `ca_bundle` is a PEM file, or empty for the system's certificates. A request fails if it
  /// cannot connect, or transfers next to nothing, for `stall_timeout`.
  HttpClient(std::string ca_bundle, std::chrono::seconds stall_timeout)
      : ca_bundle_(std::move(ca_bundle)), stall_timeout_(stall_timeout) {}

  /// Makes one attempt, and reports network and HTTP errors in the result. Throws Error(kCancelled)
  /// after a stop request.
  [[nodiscard]] HttpResponse send(const HttpRequest& request);

 private:
  /// A libcurl easy handle, which keeps its connection open between requests.
  using Handle = std::unique_ptr<void, void (*)(void*)>;

  [[nodiscard]] Handle acquire_handle();
  void release_handle(Handle handle);

  const std::string ca_bundle_;
  const std::chrono::seconds stall_timeout_;
  std::mutex mutex_;
  std::vector<Handle> idle_handles_;
};

}  // namespace gradmill::blob
