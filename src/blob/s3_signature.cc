#include "blob/s3_signature.h"

#include <array>
#include <cctype>
#include <ctime>

#include <fmt/core.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/error.h"

namespace gradmill::blob {
namespace {

constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";
/// The signed Content-MD5 protects a body instead.
constexpr const char* kUnsignedPayload = "UNSIGNED-PAYLOAD";

std::string base64(const unsigned char* bytes, std::size_t count) {
  std::array<unsigned char, 2 * std::size_t{EVP_MAX_MD_SIZE}> text{};
  return {text.begin(),
          text.begin() + EVP_EncodeBlock(text.data(), bytes, static_cast<int>(count))};
}

Digest hmac_sha256(std::string_view key, std::string_view text) {
  Digest digest;
  if (HMAC(EVP_sha256(),
           key.data(),
           static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(text.data()),
           text.size(),
           digest.bytes.data(),
           nullptr) == nullptr) {
    throw Error(ErrorCode::kFailed, "OpenSSL cannot compute an HMAC");
  }
  return digest;
}

std::string percent_encoded(std::string_view text, std::string_view unreserved = "-._~") {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_kept = (byte < 0x80 && std::isalnum(byte) != 0) || unreserved.contains(c);
    encoded += is_kept ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

/// A request in the canonical form that is signed.
class CanonicalRequest {
 public:
  CanonicalRequest(UnsignedRequest request, const Signer& signer)
      : request_(std::move(request)), signer_(signer) {
    const std::string& url = request_.bucket_url;
    const std::size_t host = url.find("//") + 2;
    const std::size_t path = std::min(url.find('/', host), url.size());
    origin_ = url.substr(0, path);
    path_ = url.substr(path) + '/' + percent_encoded(request_.key, "-._~/");
    request_.headers["host"] = origin_.substr(host);

    const std::time_t seconds = std::chrono::system_clock::to_time_t(signer.now);
    std::tm parts{};
    std::array<char, 32> text{};
    time_.assign(
        text.data(),
        std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", ::gmtime_r(&seconds, &parts)));
  }

  [[nodiscard]] Parameters& query() { return request_.query; }
  [[nodiscard]] Parameters& headers() { return request_.headers; }
  [[nodiscard]] const std::string& time() const { return time_; }
  [[nodiscard]] std::string credential() const {
    return signer_.credentials->access_key_id + '/' + scope();
  }

  [[nodiscard]] std::string header_names() const {
    std::string names;
    for (const auto& [name, value] : request_.headers) {
      names += (names.empty() ? "" : ";") + name;
    }
    return names;
  }

  [[nodiscard]] std::string signature() const {
    std::string headers;
    for (const auto& [name, value] : request_.headers) {
      headers += fmt::format("{}:{}\n", name, value);
    }
    const Digest hash = sha256(fmt::format("{}\n{}\n{}\n{}\n{}\n{}",
                                           request_.method,
                                           path_,
                                           query_text(),
                                           headers,
                                           header_names(),
                                           kUnsignedPayload));
    std::string key = "AWS4" + signer_.credentials->secret_access_key;
    for (const std::string& part :
         {date(), signer_.region, std::string("s3"), std::string("aws4_request")}) {
      const Digest next = hmac_sha256(key, part);
      key.assign(next.bytes.begin(), next.bytes.end());
    }
    return hmac_sha256(key, fmt::format("{}\n{}\n{}\n{}", kAlgorithm, time_, scope(), hash.hex()))
        .hex();
  }

  [[nodiscard]] SignedRequest finish() const {
    SignedRequest result = {origin_ + path_ + (request_.query.empty() ? "" : '?' + query_text())};
    for (const auto& [name, value] : request_.headers) {
      result.headers.push_back(fmt::format("{}: {}", name, value));
    }
    return result;
  }

 private:
  [[nodiscard]] std::string date() const { return time_.substr(0, time_.find('T')); }
  [[nodiscard]] std::string scope() const {
    return fmt::format("{}/{}/s3/aws4_request", date(), signer_.region);
  }
  [[nodiscard]] std::string query_text() const {
    std::string text;
    for (const auto& [name, value] : request_.query) {
      text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, percent_encoded(value));
    }
    return text;
  }

  UnsignedRequest request_;
  const Signer& signer_;
  std::string origin_;
  std::string path_;
  std::string time_;
};

}  // namespace

SignedRequest Signer::sign(UnsignedRequest request) const {
  CanonicalRequest canonical(std::move(request), *this);
  if (credentials) {
    Parameters& headers = canonical.headers();
    headers["x-amz-content-sha256"] = kUnsignedPayload;
    headers["x-amz-date"] = canonical.time();
    if (!credentials->session_token.empty()) {
      headers["x-amz-security-token"] = credentials->session_token;
    }
    headers.emplace("authorization",
                    fmt::format("{} Credential={}, SignedHeaders={}, Signature={}",
                                kAlgorithm,
                                canonical.credential(),
                                canonical.header_names(),
                                canonical.signature()));
  }
  return canonical.finish();
}

SignedRequest Signer::presign(UnsignedRequest request, std::chrono::seconds lifetime) const {
  CanonicalRequest canonical(std::move(request), *this);
  if (credentials) {
    Parameters& query = canonical.query();
    query["X-Amz-Algorithm"] = kAlgorithm;
    query["X-Amz-Credential"] = canonical.credential();
    query["X-Amz-Date"] = canonical.time();
    query["X-Amz-Expires"] = std::to_string(lifetime.count());
    if (!credentials->session_token.empty()) {
      query["X-Amz-Security-Token"] = credentials->session_token;
    }
    query["X-Amz-SignedHeaders"] = canonical.header_names();
    query.emplace("X-Amz-Signature", canonical.signature());
  }
  return canonical.finish();
}

std::string content_md5(std::string_view content) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned bytes = 0;
  if (EVP_Digest(content.data(), content.size(), digest.data(), &bytes, EVP_md5(), nullptr) != 1) {
    throw Error(ErrorCode::kFailed, "OpenSSL cannot compute MD5, which S3 uploads require");
  }
  return base64(digest.data(), bytes);
}

std::string checksum_header(const Digest& digest) {
  return base64(digest.bytes.data(), digest.bytes.size());
}

}  // namespace gradmill::blob
