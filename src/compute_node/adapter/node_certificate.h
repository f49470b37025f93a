// The certificate of a node that joins with a token.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "net/pki/certificates.h"
#include "net/pki/join_token.h"
#include "net/rpc/tls.h"

namespace gradmill::node {

/// Obtains, saves and renews the node's certificate. Not thread-safe.
class NodeCertificate {
 public:
  /// Installs certificates in `context`, which must outlive this object. If `directory` is empty,
  /// the credentials exist only in memory.
  NodeCertificate(rpc::TlsContext& context, std::string directory);

  /// Uses the saved certificate, unless it has expired or `token` is new. Otherwise enrolls, and
  /// throws as pki::enroll() does. Throws Error(kInvalidInput) if a token is needed but missing.
  ///
  /// A removed node that restarts with its old token therefore stays locked out.
  void obtain(const Address& coordinator, const std::optional<pki::JoinToken>& token);

  /// Makes at most one attempt to renew, and logs the outcome. Call it regularly after obtain().
  /// Throws Error(kNotAllowed) once the certificate has expired.
  void renew_if_due(const std::vector<Address>& coordinators);

 private:
  void install(const TlsCredentials& credentials);

  rpc::TlsContext& context_;
  const std::string directory_;
  TlsCredentials credentials_;
  pki::CertificateInfo validity_;
  std::int64_t next_attempt_ms_ = 0;
  std::size_t failures_ = 0;  // Selects the coordinator for the next renewal.
};

}  // namespace gradmill::node
