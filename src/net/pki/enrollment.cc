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

using IssuingCall = std::function<void(wire::CoordinatorServiceClient&, wire::IssuedCertificate&)>;

wire::IssuedCertificate call_coordinator(const Address& address,
                                         const std::shared_ptr<const rpc::TlsContext>& tls,
                                         const std::shared_ptr<rpc::Interrupt>& interrupt,
                                         const IssuingCall& call) {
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
  wire::IssuedCertificate issued;
  wire::untranslate(peer, [&] {
    connection.call(kEnrollmentDeadline, [&](wire::CoordinatorServiceClient& client) {
      wire::HelloResponse hello;
      client.hello(hello, wire::hello_request(wire::Role::CLIENT));
      wire::check_version(hello.protocol_version, peer + "the coordinator");
      call(client, issued);
    });
  });
  return issued;
}

wire::IssuedCertificate call_leader(const Address& address,
                                    const std::shared_ptr<const rpc::TlsContext>& tls,
                                    const std::shared_ptr<rpc::Interrupt>& interrupt,
                                    const IssuingCall& call) try {
  return call_coordinator(address, tls, interrupt, call);
} catch (const NotLeader& standby) {
  if (const std::optional<Address> leader = standby.leader()) {
    return call_coordinator(*leader, tls, interrupt, call);
  }
  throw;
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
  const wire::IssuedCertificate issued =
      call_leader(coordinator,
                  std::make_shared<rpc::TlsContext>(token.ca_fingerprint),
                  interrupt,
                  [&](auto& client, auto& response) { client.enroll(response, request); });
  return {.credentials = {.cert = issued.certificate, .key = key, .ca = issued.ca},
          .name = plain_line(issued.credential.name),
          .role = wire::enum_name(issued.credential.role)};
}

std::string renew(const Address& coordinator,
                  const TlsCredentials& credentials,
                  const std::shared_ptr<rpc::Interrupt>& interrupt) {
  const auto tls = std::make_shared<rpc::TlsContext>(rpc::TlsRole::kClient);
  tls->install(credentials);
  wire::RenewCertificateRequest request;
  request.signing_request = signing_request(credentials.key);
  const auto call = [&](auto& client, auto& response) {
    client.renewCertificate(response, request);
  };
  return call_leader(coordinator, tls, interrupt, call).certificate;
}

}  // namespace gradmill::pki
