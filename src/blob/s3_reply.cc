#include "blob/s3_reply.h"

#include <algorithm>
#include <random>
#include <thread>

#include <fmt/core.h>
#include <pugixml.hpp>

#include "base/plain_text.h"

namespace gradmill::blob {

bool S3Reply::is_transient() const {
  return (status == 0 && !is_misconfigured) || status == 408 || status == 429 || status == 500 ||
         (status >= 502 && status <= 504) || code == "InternalError" || code == "SlowDown" ||
         code == "RequestTimeout" || code == "BadDigest" || code == "XAmzContentChecksumMismatch";
}

bool S3Reply::is_denied() const {
  return status == 401 || status == 403 || code == "ExpiredToken" || code == "InvalidToken";
}

std::string S3Reply::cause() const {
  constexpr std::size_t kCodeBytesMax = 40;  // Too short for a signature.
  return status == 0 ? transport_error
                     : fmt::format("HTTP {}{}{}",
                                   status,
                                   code.empty() ? "" : " ",
                                   plain_line(code.substr(0, kCodeBytesMax)));
}

S3Reply send_once(HttpClient& client, HttpRequest request, Download download) {
  if (download.buffer != nullptr) {
    download.buffer->clear();  // An earlier attempt may have been interrupted.
    request.sink = [download](std::string_view bytes) {
      download.buffer->append(bytes);
      return download.buffer->size() <= download.bytes;
    };
  }
  S3Reply reply{client.send(request)};
  // CompleteMultipartUpload, a POST, can report an error with status 200.
  if (!reply.succeeded() || request.method == "POST") {
    if (pugi::xml_document document;
        reply.status != 0 && document.load_string(reply.body.c_str())) {
      reply.code = document.child("Error").child_value("Code");
    }
  }
  return reply;
}

S3Reply with_retries(std::chrono::milliseconds period, const std::function<S3Reply()>& attempt) {
  constexpr std::chrono::milliseconds kBackoffMax{1000};
  S3Reply reply = attempt();
  const auto deadline = std::chrono::steady_clock::now() + period;
  std::chrono::milliseconds backoff{50};
  while (reply.is_transient() && std::chrono::steady_clock::now() < deadline) {
    std::random_device jitter;
    std::this_thread::sleep_for(backoff * std::uniform_real_distribution(0.5, 1.0)(jitter));
    backoff = std::min(2 * backoff, kBackoffMax);
    reply = attempt();
  }
  return reply;
}

}  // namespace gradmill::blob
