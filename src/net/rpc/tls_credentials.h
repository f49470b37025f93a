// Loading and validation of TLS certificates and private keys.
#pragma once

#include "base/tls_files.h"
#include "net/rpc/openssl.h"
#include "net/rpc/tls.h"

namespace gradmill::rpc {

/// Builds an OpenSSL context for TLS 1.2 or later. Peer certificates are required except for
/// kWebServer and kEnrollingServer. Renegotiation and session resumption are disabled, so that
/// every connection is verified against the current files.
///
/// Throws Error(kInvalidInput), naming the file, if a file is unreadable; if the key has unsafe
/// ownership or permissions or does not match the certificate; or if the certificate is outside
/// its validity period, is not signed by the CA or does not permit `role`.
[[nodiscard]] openssl::Context load_credentials(const TlsFiles& files, TlsRole role);
/// As above, from memory. The chain includes the CA, for peers that know only its fingerprint.
[[nodiscard]] openssl::Context load_credentials(const TlsCredentials& credentials, TlsRole role);

/// Builds a context that has no certificate and trusts no CA.
[[nodiscard]] openssl::Context make_context(TlsRole role);

/// Builds a client context that trusts only the CA with this hexadecimal SHA-256, and finds it in
/// the server's chain. `ca_fingerprint` must outlive the handshakes. If the CA is missing,
/// verification fails with X509_V_ERR_APPLICATION_VERIFICATION.
[[nodiscard]] openssl::Context make_pinned_context(const std::string& ca_fingerprint);

}  // namespace gradmill::rpc
