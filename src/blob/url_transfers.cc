#include "blob/url_transfers.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/environment.h"
#include "base/plain_text.h"
#include "blob/s3_reply.h"

namespace gradmill::blob {
namespace {

constexpr std::chrono::seconds kPresignedRetryPeriod{1};

Error transfer_failure(const SignedRequest& request, const std::string& cause) {
  const std::string url = printable_url(request.url);
  return {ErrorCode::kUnreachable, url.substr(0, url.find('/', url.find("//") + 2)) + ": " + cause};
}

}  // namespace

PresignedTransfers::PresignedTransfers()
    : http_(environment_variable("AWS_CA_BUNDLE").value_or(""), std::chrono::seconds(5)) {}

SharedBytes PresignedTransfers::download(const SignedRequest& request,
                                         std::uint64_t bytes,
                                         BlobBuffer buffer,
                                         const std::stop_token& stop) {
  const S3Reply reply = with_retries(kPresignedRetryPeriod, [&] {
    return send_once(http_, {.method = "GET", .target = request, .stop = stop}, {&buffer, bytes});
  });
  if (!reply.succeeded()) {
    throw transfer_failure(request, reply.cause());
  }
  const auto is_other_version = [&](const std::string& header) {
    return header.starts_with("if-match: ") && !header.ends_with(reply.etag);
  };
  if (buffer.size() != bytes || std::ranges::any_of(request.headers, is_other_version)) {
    throw transfer_failure(request, "returned other content than was requested");
  }
  return buffer.finish();
}

void PresignedTransfers::upload(const SignedRequest& request,
                                std::string_view content,
                                const std::stop_token& stop) {
  const S3Reply reply = with_retries(kPresignedRetryPeriod, [&] {
    return send_once(http_, {.method = "PUT", .target = request, .body = content, .stop = stop});
  });
  if (!reply.succeeded()) {
    throw transfer_failure(request, reply.cause());
  }
}

std::string printable_url(std::string_view url) {
  std::string text(url.substr(0, url.find_first_of("?#")));
  const std::size_t host = std::min(text.find("//"), text.size()) + 2;
  if (const std::size_t at = text.rfind('@', text.find('/', host));
      at != std::string::npos && at >= host) {
    text.erase(host, at + 1 - host);
  }
  return plain_line(text);
}

void download_url(const std::string& url,
                  const std::function<void(std::string_view)>& write,
                  const std::stop_token& stop) {
  const auto sink = [&](std::string_view bytes) {
    write(bytes);
    return true;
  };
  HttpClient http(environment_variable("SSL_CERT_FILE").value_or(""), std::chrono::seconds(30));
  const S3Reply reply{http.send(
      {.method = "GET", .target = {url}, .sink = sink, .follows_redirects = true, .stop = stop})};
  if (!reply.succeeded()) {
    throw Error(
        reply.is_denied()     ? ErrorCode::kNotAllowed
        : reply.status == 404 ? ErrorCode::kNotFound
                              : ErrorCode::kInvalidInput,
        fmt::format(
            "{}: cannot be downloaded ({}); check the URL", printable_url(url), reply.cause()));
  }
}

}  // namespace gradmill::blob
