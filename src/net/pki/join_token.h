// The text form of a join token: gm1.FINGERPRINT.SECRET.
#pragma once

#include <string>
#include <string_view>

namespace gradmill::pki {

/// Authenticates both sides of an enrollment, as a kubeadm token and its CA hash do.
struct JoinToken {
  std::string ca_fingerprint;  ///< The SHA-256 of the CA's DER certificate, in hexadecimal.
  std::string secret;          ///< From 32 to 128 letters and digits.

  [[nodiscard]] std::string text() const;
};

/// Creates a token with a random 128-bit secret.
[[nodiscard]] JoinToken generate_join_token(const std::string& ca_fingerprint);

/// Throws Error(kInvalidInput), which does not quote `text`, if the token is malformed.
[[nodiscard]] JoinToken parse_join_token(std::string_view text);

}  // namespace gradmill::pki
