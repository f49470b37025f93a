// A test CA and its certificates, in a temporary directory.
#pragma once

#include <filesystem>
#include <string>

#include "base/tls_files.h"

namespace gradmill::test {

/// The certificates of scripts/make-certs: coordinator, node, admin, operator and viewer. Throws
/// std::runtime_error if openssl fails.
class Certificates {
 public:
  Certificates();
  Certificates(const Certificates&) = delete;
  Certificates& operator=(const Certificates&) = delete;
  ~Certificates();

  /// Returns the certificate and key of a name, and the CA certificate.
  [[nodiscard]] TlsFiles of(const std::string& name) const;
  [[nodiscard]] std::string path(const std::string& file) const;

  /// Issues a client certificate.
  void add_user(const std::string& name) const;
  /// Issues a server certificate for `host` and for loopback.
  void add_server(const std::string& name, const std::string& host) const;
  /// Reissues the certificate of `name` with the given X.509 extensions and validity in days.
  void sign_again(const std::string& name, const std::string& extensions, int days) const;
  /// Like sign_again(), but the certificate has no extensions and is valid only in `year`.
  void sign_for_year(const std::string& name, int year) const;
  /// Like sign_again(), but the certificate is self-signed.
  void sign_by_itself(const std::string& name) const;

 private:
  std::filesystem::path directory_;
};

/// The extensions that scripts/make-certs uses, for sign_again().
inline constexpr const char* kLoopbackServer =
    "subjectAltName=DNS:localhost,IP:127.0.0.1\\nextendedKeyUsage=serverAuth,clientAuth";

/// Runs a shell command; throws std::runtime_error unless it succeeds.
void run_shell(const std::string& line);

}  // namespace gradmill::test
