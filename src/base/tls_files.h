// The locations of TLS credentials.
#pragma once

#include <string>

namespace gradmill {

/// Paths of PEM files.
struct TlsFiles {
  std::string cert;  ///< The certificate, followed by any intermediate certificates.
  std::string key;   ///< Its private key, without a passphrase.
  std::string ca;    ///< The trusted certificate authorities, including the issuer of `cert`.
};

/// The option that lists the certificate names of trusted coordinators.
inline constexpr const char* kCoordinatorsOption = "--tls-coordinators";

}  // namespace gradmill
