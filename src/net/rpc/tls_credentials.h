// Loading and validation of TLS certificates and private keys.
#pragma once

#include "base/tls_files.h"
#include "net/rpc/openssl.h"
#include "net/rpc/tls.h"

namespace gradmill::rpc {

/// Builds an OpenSSL context for TLS 1.2 or later. Peer certificates are required except for
/// kWebServer. Renegotiation and session resumption are disabled, so that every connection is
/// verified against the current files.
///
/// Throws Error(kInvalidInput), naming the file, if a file is unreadable; if the key has unsafe
/// ownership or permissions or does not match the certificate; or if the certificate is outside
/// its validity period, is not signed by the CA or does not permit `role`.
[[nodiscard]] openssl::Context load_credentials(const TlsFiles& files, TlsRole role);

}  // namespace gradmill::rpc
