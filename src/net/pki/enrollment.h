// Obtains, renews and revokes a certificate from a coordinator that runs with --auto-tls.
//
// All functions make one attempt of a few seconds, and follow a standby's referral once. Errors
// start with the coordinator's address. kUnreachable and kUnavailable are worth a retry.
// kNotAllowed (a bad token, a revoked certificate, an impostor) and kInvalidInput are permanent.
#pragma once

#include <memory>
#include <string>

#include "base/address.h"
#include "base/tls_files.h"
#include "net/pki/join_token.h"
#include "net/rpc/interrupt.h"

namespace gradmill::pki {

enum class Purpose { kNode, kClient };

/// The result of an enrollment.
struct Enrolled {
  TlsCredentials credentials;
  std::string name;  ///< The certificate's common name.
  std::string role;  ///< node, viewer, operator or admin.
  std::string user;  ///< The owner of a login, if it has one.
};

/// Creates a key and has it certified. The secret is sent only to a coordinator of the token's CA.
/// `description` identifies the caller to admins, for example as USER@HOST.
[[nodiscard]] Enrolled enroll(const Address& coordinator,
                              const JoinToken& token,
                              Purpose purpose,
                              const std::string& description,
                              const std::shared_ptr<rpc::Interrupt>& interrupt = nullptr);

/// Returns a new certificate for the same key and name. The old one stays valid until it expires.
[[nodiscard]] Enrolled renew(const Address& coordinator,
                             const TlsCredentials& credentials,
                             const std::shared_ptr<rpc::Interrupt>& interrupt = nullptr);

/// Revokes a login. Also succeeds if the coordinator already refuses it.
void log_out(const Address& coordinator, const TlsCredentials& credentials);

}  // namespace gradmill::pki
