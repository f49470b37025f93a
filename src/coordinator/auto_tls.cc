#include "coordinator/auto_tls.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <set>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/durable_file.h"
#include "base/error.h"
#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

pki::Authority read_authority(const AutoTlsOptions& options) try {
  constexpr std::size_t kPemBytesMax = std::size_t{1} << 20U;
  return pki::Authority(read_file(options.ca_cert, kPemBytesMax) + '\n' +
                        read_file(options.ca_key, kPemBytesMax));
} catch (const Error& error) {
  throw invalid_input(std::string("--ca-cert, --ca-key: ") + error.what());
}

/// Returns the names under which browsers may reach the web UI.
std::vector<std::string> certificate_hosts(const ServeRequest& request) {
  std::set<std::string> hosts = {
      "localhost", "127.0.0.1", "::1", request.advertised.host, request.listen.host};
  if (request.http) {
    hosts.insert(request.http->address.host);
    hosts.insert(request.http->hosts.begin(), request.http->hosts.end());
  }
  hosts.erase("0.0.0.0");
  hosts.erase("::");
  return {hosts.begin(), hosts.end()};
}

/// Replaces the file atomically with mode 0600. The token ends with the process, so it needs no
/// fsync.
void write_token_file(const std::string& path, const pki::JoinToken& token) {
  const std::string failure = "--admin-token-file: " + path + " cannot be written: ";
  if (const std::string fault = fault_of_writing(path); !fault.empty()) {
    throw invalid_input(failure + fault);
  }
  const std::string line = token.text() + '\n';
  std::string temporary = path + ".XXXXXX";
  const Descriptor file(::mkostemp(temporary.data(), O_CLOEXEC));
  if (file.get() < 0 || ::write(file.get(), line.data(), line.size()) != std::ssize(line) ||
      std::rename(temporary.c_str(), path.c_str()) != 0) {
    const std::string reason = std::generic_category().message(errno);
    ::unlink(temporary.c_str());
    throw invalid_input(failure + reason);
  }
}

}  // namespace

AutoTls::AutoTls(const ServeRequest& request, const Protection& protection)
    : request_(request), protection_(protection) {
  if (request.auto_tls && !request.auto_tls->ca_cert.empty()) {
    start(read_authority(*request.auto_tls));
  }
}

void AutoTls::load_authority(Store& store) {
  if (!request_.auto_tls || !request_.auto_tls->ca_cert.empty()) {
    return;
  }
  const std::vector<std::string> hosts = certificate_hosts(request_);
  bool is_replaced = false;
  const pki::Authority authority(store.update_authority([&](const std::string& stored) {
    std::string updated = stored.empty() ? pki::Authority::generate(hosts)
                                         : pki::Authority(stored).constrained_to(hosts);
    is_replaced = !stored.empty() && updated != stored;
    return updated;
  }));
  if (is_replaced) {
    log_event({.level = LogLevel::kWarning,
               .event = "ca_replaced",
               .message = "the CA has a new certificate, which is limited to this cluster's host "
                          "names; in browsers and for curl, replace the old one by the web UI's "
                          "/ca.crt. Nodes, logins and tokens remain valid"});
  }
  if (!authority_ || authority_->fingerprint() != authority.fingerprint()) {
    start(authority);
  }
}

void AutoTls::refresh_authority(Store& store) try {
  load_authority(store);
} catch (const Error& error) {
  log_event({.level = LogLevel::kWarning, .event = "ca_refresh_failed", .message = error.what()});
}

std::unique_ptr<Enrollments> AutoTls::make_enrollments(CredentialStore& store,
                                                       const Accounts& accounts) const {
  if (!request_.auto_tls) {
    return nullptr;
  }
  const AutoTlsOptions& given = *request_.auto_tls;
  EnrollmentOptions options{
      request_.advertised_address(), given.certificate_lifetime, given.tokens};
  if (!given.admin_token_file.empty()) {
    const pki::JoinToken token = pki::generate_join_token(authority_->fingerprint());
    write_token_file(given.admin_token_file, token);
    options.tokens.push_back(
        {token, wire::CredentialRole::ADMIN, "start-up token; ends with this coordinator"});
  }
  return std::make_unique<Enrollments>(store, accounts, *authority_, std::move(options));
}

void AutoTls::start(const pki::Authority& authority) {
  for (const StaticToken& given : request_.auto_tls->tokens) {
    if (!authority.has_fingerprint(given.token.ca_fingerprint)) {
      throw invalid_input(given.option + " is for another CA; this cluster's fingerprint is " +
                          authority.fingerprint());
    }
  }
  install_certificate(authority);
  renewer_ = {};  // An earlier thread reads `authority_`.
  authority_ = authority;
  log_event({.event = "ca_loaded",
             .fields = {{"fingerprint", authority.fingerprint()}},
             .message = "CA fingerprint " + authority.fingerprint(),
             .plain = true});
  renewer_ = std::jthread([this](const std::stop_token& stop) { keep_renewing(stop); });
}

void AutoTls::install_certificate(const pki::Authority& authority) const {
  const std::string key = pki::generate_key();
  const auto issue = [&](const std::vector<std::string>& hosts) {
    return authority.issue(pki::signing_request(key),
                           {.name = pki::kCoordinatorName,
                            .lifetime = request_.auto_tls->certificate_lifetime,
                            .is_server = true,
                            .hosts = hosts});
  };
  // RPC peers check only the name, but may trust an earlier certificate of the CA that does not
  // permit today's hosts. A joiner looks for the certificate that its token names.
  const std::string earlier = authority.earlier_certificates();
  const std::vector<std::string> hosts = certificate_hosts(request_);
  protection_.context->install({issue(earlier.empty() ? hosts : pki::loopback_hosts()) + earlier,
                                key,
                                authority.certificate()});
  protection_.of_page->install({issue(hosts), key, authority.certificate()});
}

void AutoTls::keep_renewing(const std::stop_token& stop) {
  const std::chrono::seconds interval = request_.auto_tls->certificate_lifetime / 3;
  std::mutex mutex;
  std::unique_lock lock(mutex);
  // Certificates expire by the wall clock, which also advances while the machine is suspended.
  while (!stopped_.wait_until(lock, stop, std::chrono::system_clock::now() + interval, [&] {
    return stop.stop_requested();
  })) {
    try {
      install_certificate(*authority_);
    } catch (const std::exception& error) {
      log_event({.level = LogLevel::kError,
                 .event = "certificate_renewal_failed",
                 .message = std::string("cannot renew the certificate: ") + error.what()});
    }
  }
}

}  // namespace gradmill::coordinator
