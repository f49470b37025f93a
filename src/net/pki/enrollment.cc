#include "net/pki/enrollment.h"

#include <utility>

#include <wire/CoordinatorService.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "net/pki/certificates.h"
#include "net/rpc/connection.h"
#include "protocol/not_leader.h"
#include "wire/description.h"
#include "wire/hello.h"
#include "wire/wire_convert.h"

namespace gradmill::pki {
namespace {

constexpr std::chrono::milliseconds kEnrollmentDeadline{5000};

/// What to do on a connection after the handshake.
struct EnrollmentCall {
  std::function<void(wire::CoordinatorServiceClient&)> run;
  bool ignores_refusal = false;  ///< Applies to the coordinator's refusals, not to TLS errors.
};

void call_coordinator(const Address& address,
                      const std::shared_ptr<const rpc::TlsContext>& tls,
                      const std::shared_ptr<rpc::Interrupt>& interrupt,
                      const EnrollmentCall& call) {
  const std::string peer = address.text() + ": ";
  // Nodes also have server certificates from this CA, and must not receive the secret.
  const auto authorize = [&](const std::string& name) {
    if (name != kCoordinatorName) {
      throw Error(ErrorCode::kNotAllowed,
                  peer + "is " + quoted_value(name, 64) + ", not a coordinator; check the address");
    }
  };
  rpc::Connection<wire::CoordinatorServiceClient> connection(
      address, {.interrupt = interrupt, .tls = {.context = tls, .authorize = authorize}});
  wire::untranslate(peer, [&] {
    connection.call(kEnrollmentDeadline, [&](wire::CoordinatorServiceClient& client) {
      try {
        wire::HelloResponse hello;
        client.hello(hello, wire::hello_request(wire::Role::CLIENT));
        wire::check_version(hello.protocol_version, peer + "the coordinator");
        call.run(client);
      } catch (const wire::NotAllowed&) {
        if (!call.ignores_refusal) {
          throw;
        }
      }
    });
  });
}

void call_leader(const Address& address,
                 const std::shared_ptr<const rpc::TlsContext>& tls,
                 const std::shared_ptr<rpc::Interrupt>& interrupt,
                 const EnrollmentCall& call) try {
  call_coordinator(address, tls, interrupt, call);
} catch (const NotLeader& standby) {
  if (const std::optional<Address> leader = standby.leader()) {
    return call_coordinator(*leader, tls, interrupt, call);
  }
  throw;
}

std::shared_ptr<const rpc::TlsContext> context_with(const TlsCredentials& credentials) {
  const auto tls = std::make_shared<rpc::TlsContext>(rpc::TlsRole::kClient);
  tls->install(credentials);
  return tls;
}

Enrolled enrolled_from(const wire::IssuedCertificate& issued, const std::string& key) {
  return {.credentials = {.cert = issued.certificate, .key = key, .ca = issued.ca},
          .name = plain_line(issued.credential.name),
          .role = wire::enum_name(issued.credential.role),
          .user = plain_line(issued.credential.user)};
}

}  // namespace

Enrolled enroll(const Address& coordinator,
                const JoinToken& token,
                Purpose purpose,
                const std::string& description,
                const std::shared_ptr<rpc::Interrupt>& interrupt) {
  const std::string key = generate_key();
  wire::EnrollRequest request;
  request.secret = token.secret;
  request.signing_request = signing_request(key);
  request.is_node = purpose == Purpose::kNode;
  request.description = description;
  wire::IssuedCertificate issued;
  call_leader(coordinator,
              std::make_shared<rpc::TlsContext>(token.ca_fingerprint),
              interrupt,
              {[&](auto& client) { client.enroll(issued, request); }});
  return enrolled_from(issued, key);
}

Enrolled renew(const Address& coordinator,
               const TlsCredentials& credentials,
               const std::shared_ptr<rpc::Interrupt>& interrupt) {
  wire::RenewCertificateRequest request;
  request.signing_request = signing_request(credentials.key);
  wire::IssuedCertificate issued;
  call_leader(coordinator, context_with(credentials), interrupt, {[&](auto& client) {
                client.renewCertificate(issued, request);
              }});
  return enrolled_from(issued, credentials.key);
}

void log_out(const Address& coordinator, const TlsCredentials& credentials) {
  wire::Credential revoked;
  call_leader(coordinator,
              context_with(credentials),
              nullptr,
              {.run = [&](auto& client) { client.logOut(revoked, {}); }, .ignores_refusal = true});
}

}  // namespace gradmill::pki
