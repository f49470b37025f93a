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
  std::string key_fingerprint{};  ///< See key_fingerprint().
};

[[nodiscard]] CertificateInfo inspect(const std::string& certificate);

/// Returns the hosts that every generated CA permits.
[[nodiscard]] std::vector<std::string> loopback_hosts();

/// The contents of a new certificate. Only the public key comes from the signing request.
struct CertificateProfile {
  std::string name;  ///< The common name.
  std::chrono::seconds lifetime{};
  bool is_server = false;            ///< Permits serverAuth in addition to clientAuth.
  std::vector<std::string> hosts{};  ///< DNS names and IP addresses, for web browsers.
};

/// A root certificate authority. Immutable.
///
/// Users tell browsers to trust it, so a generated CA has name constraints: it can vouch only for
/// its hosts and their subdomains. It gains a host by certifying its key again. All its
/// certificates have the same key and name, so they verify the same peers within their constraints.
class Authority {
 public:
  /// Returns the certificate and key of a new CA that is valid for 20 years. `hosts` are the DNS
  /// names and IP addresses that it permits besides loopback_hosts().
  [[nodiscard]] static std::string generate(const std::vector<std::string>& hosts = {});

  /// `pem` must contain a self-signed CA certificate and its private key. Further certificates
  /// of that key are its earlier ones.
  explicit Authority(std::string pem);

  [[nodiscard]] const std::string& certificate() const { return certificate_; }
  [[nodiscard]] const std::string& fingerprint() const { return fingerprint_; }
  /// Returns the earlier certificates, which join tokens may still name, as one text.
  [[nodiscard]] std::string earlier_certificates() const;
  /// Returns whether `fingerprint` is that of the current or an earlier certificate.
  [[nodiscard]] bool has_fingerprint(const std::string& fingerprint) const;
  /// Returns the text of this CA, with a new certificate unless its constraints name all `hosts`.
  [[nodiscard]] std::string constrained_to(const std::vector<std::string>& hosts) const;
  /// Verifies a signing request and returns a certificate for its key.
  [[nodiscard]] std::string issue(const std::string& request,
                                  const CertificateProfile& profile) const;

 private:
  std::string pem_;
  std::string certificate_;
  std::string fingerprint_;
  std::vector<std::string> earlier_;  // Oldest first.
};

}  // namespace gradmill::pki
