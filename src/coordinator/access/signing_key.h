// JSON Web Tokens (RFC 7519), signed with ES256 so that third parties can verify them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace jwt::algorithm {
struct es256;  // NOLINT(readability-identifier-naming): jwt-cpp names it
}

namespace gradmill::coordinator {

/// `aud` and `iss` of all tokens.
inline constexpr const char* kAudience = "gradmill";

/// The claims of a token. Times are Unix times in seconds.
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
  /// Generates a private key in PEM format.
  [[nodiscard]] static std::string generate();
  /// Loads a key from generate().
  explicit SigningKey(const std::string& pem);

  [[nodiscard]] std::string sign(const Claims& claims) const;
  /// Returns nullopt unless the signature, algorithm and audience are valid. The caller must check
  /// the times.
  [[nodiscard]] std::optional<Claims> verify(const std::string& token) const;
  /// Returns the public key as a JSON Web Key (RFC 7517).
  [[nodiscard]] nlohmann::ordered_json web_key() const;

 private:
  std::shared_ptr<const jwt::algorithm::es256> algorithm_;
  std::string id_;
  std::string point_;  // Uncompressed: the byte 4, then 32 bytes per coordinate.
};

}  // namespace gradmill::coordinator
