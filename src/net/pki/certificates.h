// X.509 keys, signing requests and certificates, all passed as PEM text. Everything here is
// thread-safe, and throws Error(kInvalidInput) for text that it cannot parse.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace gradmill::pki {

/// The common name of every coordinator's certificate. No joiner can obtain it.
inline constexpr const char* kCoordinatorName = "coordinator";

/// Creates an ECDSA P-256 private key.
[[nodiscard]] std::string generate_key();
/// Creates a PKCS #10 signing request, which proves possession of `key`.
[[nodiscard]] std::string signing_request(const std::string& key);
/// Verifies a signing request and returns the hexadecimal SHA-256 of its public key.
[[nodiscard]] std::string key_fingerprint(const std::string& request);

/// The properties of a certificate. Times are Unix milliseconds.
struct CertificateInfo {
  std::string fingerprint;     ///< The hexadecimal SHA-256 of the DER encoding.
  std::int64_t renews_ms = 0;  ///< When a third of its lifetime has passed.
  std::int64_t expires_ms = 0;
};

[[nodiscard]] CertificateInfo inspect(const std::string& certificate);

/// The contents of a new certificate. Only the public key comes from the signing request.
struct CertificateProfile {
  std::string name;  ///< The common name.
  std::chrono::seconds lifetime{};
  bool is_server = false;            ///< Permits serverAuth in addition to clientAuth.
  std::vector<std::string> hosts{};  ///< DNS names and IP addresses, for web browsers.
};

/// A root certificate authority. Immutable.
class Authority {
 public:
  /// Returns the certificate and key of a new CA that is valid for 20 years.
  [[nodiscard]] static std::string generate();

  /// `pem` must contain a self-signed CA certificate and its private key.
  explicit Authority(std::string pem);

  [[nodiscard]] const std::string& certificate() const { return certificate_; }
  [[nodiscard]] const std::string& fingerprint() const { return fingerprint_; }
  /// Verifies a signing request and returns a certificate for its key.
  [[nodiscard]] std::string issue(const std::string& request,
                                  const CertificateProfile& profile) const;

 private:
  std::string pem_;
  std::string certificate_;
  std::string fingerprint_;
};

}  // namespace gradmill::pki
