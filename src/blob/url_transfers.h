// Transfers by URL, which need no credentials.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/blob_buffer.h"
#include "blob/http_client.h"

namespace gradmill::blob {

/// Makes the requests that a coordinator has presigned. It trusts the certificates in
/// AWS_CA_BUNDLE, or else the system's. Thread-safe.
///
/// Methods retry only briefly, because the coordinator can take over. They throw
/// Error(kUnreachable) with a message that names the host but not the rest of the URL, CacheError,
/// or Error(kCancelled) after a stop request.
class PresignedTransfers {
 public:
  PresignedTransfers();

  /// Returns exactly `bytes` bytes, collected in the empty `buffer`.
  [[nodiscard]] SharedBytes download(const SignedRequest& request,
                                     std::uint64_t bytes,
                                     BlobBuffer buffer,
                                     const std::stop_token& stop);
  void upload(const SignedRequest& request, std::string_view content, const std::stop_token& stop);

 private:
  HttpClient http_;
};

/// Returns a URL without its user, password, query and fragment, which may be secrets.
[[nodiscard]] std::string printable_url(std::string_view url);

/// Passes the content of an HTTP or HTTPS URL to `write`, following redirects. Throws
/// Error(kNotFound), Error(kNotAllowed), Error(kInvalidInput) for other failures, and
/// Error(kCancelled) after a stop request.
void download_url(const std::string& url,
                  const std::function<void(std::string_view)>& write,
                  const std::stop_token& stop);

}  // namespace gradmill::blob
