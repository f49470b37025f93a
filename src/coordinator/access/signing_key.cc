#include "coordinator/access/signing_key.h"

#include <jwt.h>
#include <sodium.h>

#include <memory>

#include <nlohmann/json.hpp>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/check.h"
#include "base/digest.h"
#include "net/rpc/openssl.h"

namespace gradmill::coordinator {
namespace {

namespace openssl = rpc::openssl;
using Jwt = std::unique_ptr<jwt_t, openssl::Free<&jwt_free>>;

const unsigned char* bytes_in(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// With a valid key, the libraries fail only when out of memory.
void require_memory(bool is_done) {
  if (!is_done) {
    throw std::bad_alloc();
  }
}

template <class Write>
std::string written_by(const Write& write) {
  const openssl::Bio memory(BIO_new(BIO_s_mem()));
  require_memory(memory != nullptr && write(memory.get()) == 1);
  std::string text(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

std::string base64url(std::string_view bytes) {
  std::string text(2 * bytes.size() + 4, '\0');
  return sodium_bin2base64(text.data(),
                           text.size(),
                           bytes_in(bytes),
                           bytes.size(),
                           sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

}  // namespace

std::string SigningKey::generate() {
  const openssl::Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  require_memory(key != nullptr);
  return written_by([&](BIO* to) {
    return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
}

SigningKey::SigningKey(std::string pem) : private_pem_(std::move(pem)), point_(65, '\0') {
  const openssl::Bio reader(BIO_new_mem_buf(private_pem_.c_str(), -1));
  const openssl::Key key(PEM_read_bio_PrivateKey(reader.get(), nullptr, nullptr, nullptr));
  require_memory(key != nullptr &&
                 EVP_PKEY_get_octet_string_param(key.get(),
                                                 OSSL_PKEY_PARAM_PUB_KEY,
                                                 reinterpret_cast<unsigned char*>(point_.data()),
                                                 point_.size(),
                                                 nullptr) == 1);
  public_pem_ = written_by([&](BIO* to) { return PEM_write_bio_PUBKEY(to, key.get()); });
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
  jwt_t* made = nullptr;
  require_memory(jwt_new(&made) == 0);
  const Jwt jwt(made);
  require_memory(
      jwt_add_grants_json(made, grants.dump().c_str()) == 0 &&
      jwt_add_header(made, "kid", id_.c_str()) == 0 &&
      jwt_set_alg(
          made, JWT_ALG_ES256, bytes_in(private_pem_), static_cast<int>(private_pem_.size())) == 0);
  const std::unique_ptr<char, decltype(&std::free)> text(jwt_encode_str(made), &std::free);
  require_memory(text != nullptr);
  return text.get();
}

std::optional<Claims> SigningKey::verify(const std::string& token) const {
  // Every token must start with this exact header, which prevents algorithm confusion attacks.
  const nlohmann::ordered_json header = {{"alg", "ES256"}, {"kid", id_}, {"typ", "JWT"}};
  jwt_t* read = nullptr;
  if (!token.starts_with(base64url(header.dump()) + '.') ||
      jwt_decode(
          &read, token.c_str(), bytes_in(public_pem_), static_cast<int>(public_pem_.size())) != 0) {
    ERR_clear_error();
    return std::nullopt;
  }
  const Jwt jwt(read);
  const auto text = [&](const char* name) -> std::string {
    const char* const value = jwt_get_grant(read, name);
    return value == nullptr ? "" : value;
  };
  if (text("aud") != kAudience) {
    return std::nullopt;
  }
  return Claims{text("jti"),
                text("sub"),
                text("role"),
                jwt_get_grant_int(read, "nbf"),
                jwt_get_grant_int(read, "exp")};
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
