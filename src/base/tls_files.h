// TLS credentials and their locations.
#pragma once

#include <string>

namespace gradmill {

/// Paths of PEM files.
struct TlsFiles {
  std::string cert;  ///< The certificate, followed by any intermediate certificates.
  std::string key;   ///< Its private key, without a passphrase.
  std::string ca;    ///< The trusted certificate authorities, including the issuer of `cert`.
  /// False for a cluster's own CA, whose certificates identify servers by name at any address.
  bool verifies_hosts = true;
};

/// Credentials from a cluster's own CA, as PEM text.
struct TlsCredentials {
  std::string cert;
  std::string key;
  std::string ca;
};

/// The option that lists the certificate names of trusted coordinators.
inline constexpr const char* kCoordinatorsOption = "--tls-coordinators";

}  // namespace gradmill
