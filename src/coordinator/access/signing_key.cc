#include "coordinator/access/signing_key.h"

#include <memory>
#include <system_error>

#include <jwt-cpp/jwt.h>
#include <nlohmann/json.hpp>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/check.h"
#include "base/digest.h"
#include "base/json_text.h"
#include "net/rpc/openssl.h"

namespace gradmill::coordinator {
namespace {

namespace openssl = rpc::openssl;
using Base64Url = jwt::alphabet::base64url;

constexpr std::size_t kSignatureBytes = 64;

/// With a valid key, the libraries fail only when out of memory.
void require_memory(bool is_done) {
  if (!is_done) {
    throw std::bad_alloc();
  }
}

std::string base64url(const std::string& bytes) {
  return jwt::base::trim<Base64Url>(jwt::base::encode<Base64Url>(bytes));
}

/// Returns an empty string unless `text` is what base64url() writes, so a token has one spelling.
std::string from_base64url(const std::string& text) try {
  std::string bytes = jwt::base::decode<Base64Url>(jwt::base::pad<Base64Url>(text));
  return base64url(bytes) == text ? bytes : "";
} catch (const std::runtime_error&) {
  return {};
}

/// Returns the encoded header of a key's tokens, and the dot after it.
std::string token_prefix(const std::string& key_id) {
  const nlohmann::ordered_json header = {{"alg", "ES256"}, {"kid", key_id}, {"typ", "JWT"}};
  return base64url(header.dump()) + '.';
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
    : algorithm_(std::make_shared<const jwt::algorithm::es256>("", pem)), point_(65, '\0') {
  const openssl::Key key(
      PEM_read_bio_PrivateKey(openssl::reader_of(pem).get(), nullptr, nullptr, nullptr));
  require_memory(key != nullptr &&
                 EVP_PKEY_get_octet_string_param(key.get(),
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
  std::error_code error;
  const std::string signature = algorithm_->sign(text, error);
  require_memory(!error);
  return text + '.' + base64url(signature);
}

std::optional<Claims> SigningKey::verify(const std::string& token) const {
  // Every token must start with the exact header, which prevents algorithm confusion attacks.
  // jwt::decode() would parse the JSON of strangers before it checks the signature.
  const std::string prefix = token_prefix(id_);
  const std::string text = token.substr(0, token.rfind('.'));
  if (!text.starts_with(prefix) || text.size() == token.size()) {
    return std::nullopt;
  }
  const std::string signature = from_base64url(token.substr(text.size() + 1));
  if (signature.size() != kSignatureBytes) {  // The library would accept padded numbers.
    return std::nullopt;
  }
  std::error_code error;
  algorithm_->verify(text, signature, error);
  if (error) {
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
