// The cluster's own CA, and the certificate that a coordinator issues to itself.
#pragma once

#include <condition_variable>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "coordinator/access/enrollments.h"
#include "coordinator/command_line/command_line.h"
#include "coordinator/protection.h"
#include "net/pki/certificates.h"

namespace gradmill::coordinator {

/// Installs the coordinator's certificate in its TLS contexts, and renews it in the background.
/// Does nothing without --auto-tls. Not thread-safe. Throws Error(kInvalidInput) for an unusable
/// CA, static token or token file.
class AutoTls {
 public:
  /// Loads --ca-cert, if it is set. The arguments must outlive this object.
  AutoTls(const ServeRequest& request, const Protection& protection);

  /// Without --ca-cert, loads or creates the store's CA, and adds this coordinator's hosts to its
  /// name constraints. Needs no lease.
  void load_authority(Store& store);
  /// Loads the CA again, because another coordinator may have added hosts and issued tokens that
  /// name the new certificate. Keeps the loaded CA if the store fails.
  void refresh_authority(Store& store);

  /// Loads the leader's credentials and writes --admin-token-file. Call load_authority() first.
  /// Returns null without --auto-tls. The arguments must outlive the result.
  [[nodiscard]] std::unique_ptr<Enrollments> make_enrollments(CredentialStore& store,
                                                              const Accounts& accounts) const;

 private:
  void start(const pki::Authority& authority);
  void install_certificate(const pki::Authority& authority) const;
  void keep_renewing(const std::stop_token& stop);

  const ServeRequest& request_;
  const Protection& protection_;
  std::optional<pki::Authority> authority_;
  std::condition_variable_any stopped_;
  std::jthread renewer_;
};

}  // namespace gradmill::coordinator
