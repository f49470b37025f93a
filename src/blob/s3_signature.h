// AWS Signature Version 4 for S3.
//
// libcurl can sign too, but it cannot presign, and its versions disagree about escaped paths.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/digest.h"
#include "base/signed_request.h"
#include "blob/aws_settings.h"

namespace gradmill::blob {

using Parameters = std::map<std::string, std::string>;

struct UnsignedRequest {
  std::string method;
  std::string bucket_url;  ///< Without a trailing slash.
  std::string key{};       ///< Not escaped, like the query.
  Parameters query{};
  Parameters headers{};  ///< With lower-case names.
};

struct Signer {
  std::optional<AwsCredentials> credentials;  ///< Without them, requests are anonymous.
  std::string region;
  std::chrono::system_clock::time_point now = std::chrono::system_clock::now();

  /// Puts the signature in a header.
  [[nodiscard]] SignedRequest sign(UnsignedRequest request) const;
  /// Puts the signature in the URL, which is valid for `lifetime`.
  [[nodiscard]] SignedRequest presign(UnsignedRequest request, std::chrono::seconds lifetime) const;
};

/// Returns the value of the header Content-MD5, by which a service verifies an upload.
[[nodiscard]] std::string content_md5(std::string_view content);

/// Returns the value of the header x-amz-checksum-sha256, which not every service checks.
[[nodiscard]] std::string checksum_header(const Digest& digest);

}  // namespace gradmill::blob
