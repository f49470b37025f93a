#include "coordinator/access/signing_key.h"

#include <sodium.h>

#include <array>
#include <memory>
#include <span>
#include <vector>

#include <nlohmann/json.hpp>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/check.h"
#include "base/digest.h"
#include "base/json_text.h"
#include "net/rpc/openssl.h"

namespace gradmill::coordinator {
namespace {

namespace openssl = rpc::openssl;
using DigestContext = std::unique_ptr<EVP_MD_CTX, openssl::Free<&EVP_MD_CTX_free>>;
using Signature = std::unique_ptr<ECDSA_SIG, openssl::Free<&ECDSA_SIG_free>>;

// OpenSSL encodes a signature in DER. ES256 concatenates its two numbers (RFC 7518, section 3.4).
constexpr int kScalarBytes = 32;
constexpr std::size_t kSignatureBytes = std::size_t{2} * kScalarBytes;
constexpr std::size_t kDerSignatureBytesMax = 72;

const unsigned char* bytes_in(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// With a valid key, the libraries fail only when out of memory.
void require_memory(bool is_done) {
  if (!is_done) {
    throw std::bad_alloc();
  }
}

std::string base64url(std::string_view bytes) {
  std::string text(2 * bytes.size() + 4, '\0');
  return sodium_bin2base64(text.data(),
                           text.size(),
                           bytes_in(bytes),
                           bytes.size(),
                           sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

/// Returns an empty string if `text` is malformed.
std::string from_base64url(std::string_view text) {
  std::string bytes(text.size(), '\0');
  std::size_t size = 0;
  const int status = sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()),
                                       bytes.size(),
                                       text.data(),
                                       text.size(),
                                       nullptr,
                                       &size,
                                       nullptr,
                                       sodium_base64_VARIANT_URLSAFE_NO_PADDING);
  bytes.resize(status == 0 ? size : 0);
  return bytes;
}

/// Returns the encoded header of a key's tokens, and the dot after it.
std::string token_prefix(const std::string& key_id) {
  const nlohmann::ordered_json header = {{"alg", "ES256"}, {"kid", key_id}, {"typ", "JWT"}};
  return base64url(header.dump()) + '.';
}

std::string signature_from_der(std::span<const unsigned char> der) {
  const unsigned char* start = der.data();
  const Signature parsed(d2i_ECDSA_SIG(nullptr, &start, std::ssize(der)));
  require_memory(parsed != nullptr);
  std::string signature(kSignatureBytes, '\0');
  auto* const to = reinterpret_cast<unsigned char*>(signature.data());
  BN_bn2binpad(ECDSA_SIG_get0_r(parsed.get()), to, kScalarBytes);
  BN_bn2binpad(ECDSA_SIG_get0_s(parsed.get()), to + kScalarBytes, kScalarBytes);
  return signature;
}

std::vector<unsigned char> signature_to_der(std::string_view signature) {
  const auto number = [&](int offset) {
    return BN_bin2bn(bytes_in(signature) + offset, kScalarBytes, nullptr);
  };
  const Signature parsed(ECDSA_SIG_new());
  require_memory(parsed != nullptr &&
                 ECDSA_SIG_set0(parsed.get(), number(0), number(kScalarBytes)) == 1);
  std::vector<unsigned char> der(kDerSignatureBytesMax);
  unsigned char* end = der.data();
  require_memory(i2d_ECDSA_SIG(parsed.get(), &end) > 0);
  der.resize(static_cast<std::size_t>(end - der.data()));
  return der;
}

}  // namespace

std::string SigningKey::generate() {
  const openssl::Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const openssl::Bio pem(BIO_new(BIO_s_mem()));
  require_memory(
      key != nullptr && pem != nullptr &&
      PEM_write_bio_PrivateKey(pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
  return openssl::contents_of(pem);
}

SigningKey::SigningKey(const std::string& pem)
    : key_(PEM_read_bio_PrivateKey(openssl::reader_of(pem).get(), nullptr, nullptr, nullptr),
           &EVP_PKEY_free),
      point_(65, '\0') {
  require_memory(key_ != nullptr &&
                 EVP_PKEY_get_octet_string_param(key_.get(),
                                                 OSSL_PKEY_PARAM_PUB_KEY,
                                                 reinterpret_cast<unsigned char*>(point_.data()),
                                                 point_.size(),
                                                 nullptr) == 1);
  id_ = sha256(point_).hex().substr(0, 16);
}

std::string SigningKey::sign(const Claims& claims) const {
  const nlohmann::ordered_json grants = {{"iss", kAudience},
                                         {"aud", kAudience},
                                         {"jti", claims.id},
                                         {"sub", claims.user},
                                         {"role", claims.role},
                                         {"nbf", claims.not_before},
                                         {"exp", claims.expires}};
  const std::string text = token_prefix(id_) + base64url(grants.dump());
  const DigestContext context(EVP_MD_CTX_new());
  std::array<unsigned char, kDerSignatureBytesMax> der{};
  std::size_t size = der.size();
  require_memory(
      context != nullptr &&
      EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
      EVP_DigestSign(context.get(), der.data(), &size, bytes_in(text), text.size()) == 1);
  return text + '.' + base64url(signature_from_der(std::span(der).first(size)));
}

std::optional<Claims> SigningKey::verify(const std::string& token) const {
  // Every token must start with the exact header, which prevents algorithm confusion attacks.
  const std::string prefix = token_prefix(id_);
  const std::string_view text = std::string_view(token).substr(0, token.rfind('.'));
  if (!text.starts_with(prefix) || text.size() == token.size()) {
    return std::nullopt;
  }
  const std::string signature = from_base64url(std::string_view(token).substr(text.size() + 1));
  if (signature.size() != kSignatureBytes) {
    return std::nullopt;
  }
  const std::vector<unsigned char> der = signature_to_der(signature);
  const DigestContext context(EVP_MD_CTX_new());
  require_memory(context != nullptr &&
                 EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) ==
                     1);
  if (EVP_DigestVerify(context.get(), der.data(), der.size(), bytes_in(text), text.size()) != 1) {
    ERR_clear_error();
    return std::nullopt;
  }
  try {
    const auto grants = parse_json(from_base64url(text.substr(prefix.size())));
    if (grants.at("aud") != kAudience) {
      return std::nullopt;
    }
    return Claims{
        grants.at("jti"), grants.at("sub"), grants.at("role"), grants.at("nbf"), grants.at("exp")};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

nlohmann::ordered_json SigningKey::web_key() const {
  return {{"kty", "EC"},
          {"crv", "P-256"},
          {"alg", "ES256"},
          {"use", "sig"},
          {"kid", id_},
          {"x", base64url(point_.substr(1, 32))},
          {"y", base64url(point_.substr(33))}};
}

}  // namespace gradmill::coordinator
