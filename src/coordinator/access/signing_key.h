// JSON Web Tokens (RFC 7519), signed by ES256 so that others can verify them and cannot make them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace gradmill::coordinator {

/// `aud` and `iss` of all tokens.
inline constexpr const char* kAudience = "gradmill";

/// What a token says. Times are seconds since 1970.
struct Claims {
  std::string id;
  std::string user;
  std::string role;
  std::int64_t not_before = 0;
  std::int64_t expires = 0;

  [[nodiscard]] bool hold_at(std::int64_t now) const { return not_before <= now && now < expires; }
};

/// A key on the curve P-256. Immutable.
class SigningKey {
 public:
  /// A new private key, as PEM.
  [[nodiscard]] static std::string generate();
  /// Of what generate() has made.
  explicit SigningKey(std::string pem);

  [[nodiscard]] std::string sign(const Claims& claims) const;
  /// Nothing unless this key has signed it, by ES256 and for our audience. Times are left to the
  /// caller.
  [[nodiscard]] std::optional<Claims> verify(const std::string& token) const;
  /// The public half, by RFC 7517.
  [[nodiscard]] nlohmann::ordered_json web_key() const;

 private:
  std::string private_pem_;
  std::string public_pem_;
  std::string id_;
  std::string point_;  // 4, and 32 bytes of each coordinate
};

}  // namespace gradmill::coordinator
