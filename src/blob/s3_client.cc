#include "blob/s3_client.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <thread>
#include <utility>

#include <fmt/core.h>
#include <pugixml.hpp>

#include "base/plain_text.h"

namespace gradmill::blob {
namespace {

constexpr std::chrono::milliseconds kFirstBackoff{50};
constexpr std::chrono::milliseconds kBackoffMax{1000};
constexpr std::size_t kErrorCodeBytesMax = 64;

/// A response and its interpretation.
struct Attempt {
  S3Response response;
  /// S3's error code, or empty. The rest of an error document is ignored: it may echo credentials.
  std::string code{};

  [[nodiscard]] bool succeeded() const { return response.status / 100 == 2 && code.empty(); }

  [[nodiscard]] bool is_transient() const {
    const long status = response.status;
    return (status == 0 && !response.is_misconfigured) || status == 408 || status == 429 ||
           status == 500 || (status >= 502 && status <= 504) || code == "InternalError" ||
           code == "SlowDown" || code == "RequestTimeout" || code == "BadDigest";
  }
};

Attempt send_once(S3Transport& transport, const S3Request& request) {
  Attempt attempt{transport.send(request)};
  // CompleteMultipartUpload, a POST, can report an error with status 200.
  if (!attempt.succeeded() || request.method == "POST") {
    pugi::xml_document document;
    if (attempt.response.status != 0 && document.load_string(attempt.response.body.c_str())) {
      attempt.code = document.child("Error").child_value("Code");
    }
  }
  return attempt;
}

Attempt send_with_retries(S3Transport& transport,
                          const S3Request& request,
                          std::chrono::milliseconds retry_period) {
  Attempt attempt = send_once(transport, request);
  const auto deadline = std::chrono::steady_clock::now() + retry_period;
  std::chrono::milliseconds backoff = kFirstBackoff;
  while (attempt.is_transient() && std::chrono::steady_clock::now() < deadline) {
    std::random_device jitter;
    std::this_thread::sleep_for(backoff * std::uniform_real_distribution(0.5, 1.0)(jitter));
    backoff = std::min(2 * backoff, kBackoffMax);
    attempt = send_once(transport, request);
  }
  return attempt;
}

/// Describes the cause and the remedy of a failed attempt.
std::string describe_failure(const Attempt& attempt) {
  const long status = attempt.response.status;
  const std::string& code = attempt.code;
  if (status == 0) {
    return "is unreachable (" + attempt.response.transport_error +
           "); check AWS_ENDPOINT_URL and " +
           (attempt.response.is_misconfigured ? "AWS_CA_BUNDLE" : "that the service is running");
  }
  const std::string cause = fmt::format(" (HTTP {}{}{}); ",
                                        status,
                                        code.empty() ? "" : " ",
                                        plain_line(code.substr(0, kErrorCodeBytesMax)));
  if (attempt.is_transient()) {
    return "is unavailable" + cause + "check the service's health and free space";
  }
  if (code == "NoSuchBucket") {
    return "does not exist; create it first";
  }
  if (code == "RequestTimeTooSkewed") {
    return "denied access" + cause + "correct this machine's clock";
  }
  if (code == "ExpiredToken" || code == "InvalidToken") {
    return "denied access" + cause + "restart with a valid AWS_SESSION_TOKEN";
  }
  if (status == 401 || status == 403) {
    return "denied access" + cause +
           "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and the bucket's permissions";
  }
  if (status == 507) {
    return "is out of disk space" + cause + "free some space";
  }
  return "rejected a request" + cause + "check AWS_REGION and AWS_ENDPOINT_URL";
}

S3Response successful_response(const S3Client& client, Attempt attempt) {
  if (!attempt.succeeded()) {
    throw client.error(attempt.is_transient() ? ErrorCode::kUnavailable : ErrorCode::kFailed,
                       describe_failure(attempt));
  }
  return std::move(attempt.response);
}

}  // namespace

S3Response S3Client::call(const S3Request& request) {
  return successful_response(*this, send_with_retries(transport_, request, config_.retry_period));
}

std::optional<S3Response> S3Client::call_if_exists(const S3Request& request) {
  Attempt attempt = send_with_retries(transport_, request, config_.retry_period);
  // A 404 from a proxy, or for the whole bucket, does not mean that an object is lost. A response
  // to HEAD has no error code, however.
  if (attempt.code == "NoSuchKey" || attempt.code == "NoSuchUpload" ||
      (request.method == "HEAD" && attempt.response.status == 404)) {
    return std::nullopt;
  }
  return successful_response(*this, std::move(attempt));
}

void S3Client::call_best_effort(const S3Request& request) {
  static_cast<void>(transport_.send(request));
}

Error S3Client::error(ErrorCode code, const std::string& problem) const {
  const std::string subject = "the S3 bucket " + config_.bucket;
  return {code,
          subject + " " + problem,
          fmt::format("{} at {} {}", subject, config_.bucket_url, problem)};
}

}  // namespace gradmill::blob
