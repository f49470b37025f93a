#include "client/commands/cluster_bootstrap.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/durable_file.h"
#include "base/error.h"
#include "client/sdk/adapter/thrift_channel.h"
#include "client/sdk/link/coordinator_client.h"
#include "client/sdk/login/login.h"
#include "client/sdk/login/own_cluster.h"
#include "net/pki/certificates.h"
#include "net/pki/enrollment.h"
#include "net/pki/saved_credentials.h"

namespace gradmill::client {
namespace {

constexpr const char* kFirstUser = "admin";
constexpr const char* kStartupTokenDescription = "gradmill up";

/// Creates a login token for `user`, or a node token if `user` is empty.
wire::NewJoinToken create_startup_token(CoordinatorClient& link, const std::string& user) {
  return link.call(&Service::createJoinToken, [&](auto& rpc_request) {
    rpc_request.user = user;
    rpc_request.description = kStartupTokenDescription;
  });
}

/// Keeps admin tokens from piling up in the logs of earlier starts.
void revoke_earlier_login_tokens(CoordinatorClient& link) {
  const wire::CredentialList all = link.call(&Service::listCredentials);
  for (const wire::Credential& token : all.tokens) {
    if (token.description == kStartupTokenDescription && token.role != wire::CredentialRole::NODE) {
      link.call(&Service::revokeCredential,
                [&](auto& rpc_request) { rpc_request.name = token.name; });
    }
  }
}

/// The local nodes enrol anew at each start, so their earlier certificates would pile up.
void revoke_earlier_local_nodes(CoordinatorClient& link, const std::string& directory) {
  const wire::CredentialList all = link.call(&Service::listCredentials);
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(directory, ignored)) {
    try {
      const auto saved = entry.is_directory() ? pki::load_credentials(entry.path()) : std::nullopt;
      // A certificate is named after the start of its key's fingerprint.
      const std::string full_name =
          saved ? "node-" + pki::key_fingerprint(pki::signing_request(saved->credentials.key)) : "";
      for (const wire::Credential& node : all.nodes) {
        if (full_name.starts_with(node.name)) {
          link.call(&Service::revokeCredential,
                    [&](auto& rpc_request) { rpc_request.name = node.name; });
        }
      }
    } catch (const Error&) {  // The certificate then expires by itself.
    }
  }
}

/// Returns the renewed login, or nullopt unless the cluster accepts it as an admin's.
std::optional<pki::Enrolled> renew_admin_login(const Address& coordinator,
                                               const TlsCredentials& login) try {
  const pki::Enrolled renewed = pki::renew(coordinator, login);
  return renewed.role == "admin" ? std::optional(renewed) : std::nullopt;
} catch (const Error&) {
  return std::nullopt;
}

bool is_first_user_an_admin(CoordinatorClient& link) {
  return std::ranges::any_of(link.call(&Service::listUsers).users, [](const wire::User& user) {
    return user.name == kFirstUser && user.role == wire::UserRole::ADMIN;
  });
}

/// Returns the new user's password, or "" if the cluster already has users.
std::string create_first_user(CoordinatorClient& link) {
  if (!link.call(&Service::listUsers).users.empty()) {
    return "";
  }
  std::string password = pki::generate_join_token("").secret;
  link.call(&Service::addUser, [&](auto& rpc_request) {
    rpc_request.name = kFirstUser;
    rpc_request.role = wire::UserRole::ADMIN;
    rpc_request.password = password;
  });
  return password;
}

}  // namespace

ClusterBootstrap::ClusterBootstrap() {
  std::error_code failure;
  directory_ =
      std::filesystem::absolute(std::filesystem::temp_directory_path(failure) / "gradmill-XXXXXX");
  if (failure || ::mkdtemp(directory_.data()) == nullptr) {
    throw invalid_input("cannot create a temporary directory; set TMPDIR to a writable directory");
  }
}

ClusterBootstrap::~ClusterBootstrap() {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

ClusterAccess ClusterBootstrap::create_access(const Address& local,
                                              const Address& advertised,
                                              const std::string& nodes_directory) const {
  const std::string line = read_file(token_file(), 1024);
  const pki::JoinToken admin_token = pki::parse_join_token(line.substr(0, line.find('\n')));
  const auto log_in = [&](const pki::JoinToken& token) {
    return pki::enroll(local, token, pki::Purpose::kClient, login_description());
  };
  const pki::Enrolled unowned = log_in(admin_token);
  // The CA's key identifies this cluster even if --host or --port has changed since the last start.
  const std::optional<TlsCredentials> saved = login_issued_by(unowned.credentials.ca);
  const std::optional<pki::Enrolled> reused =
      saved ? renew_admin_login(local, *saved) : std::nullopt;
  if (reused) {
    pki::log_out(local, unowned.credentials);
  }
  const pki::Enrolled admin = reused.value_or(unowned);
  const bool is_in_use = !chosen_login_address().empty() ||
                         (!login_address().empty() && find_own_cluster(login_address()));
  pki::save_credentials(directory_, {admin.credentials, ""});
  const std::unique_ptr<CallChannel> channel =
      make_thrift_channel(local, pki::credential_files(directory_), {pki::kCoordinatorName});
  const std::unique_ptr<RetryTimer> timer = make_retry_timer();
  CoordinatorClient link(
      *channel, *timer, {.timeout = std::chrono::seconds(5), .notify = [](const std::string&) {}});

  const wire::NewJoinToken for_nodes = create_startup_token(link, "");
  const std::string password = create_first_user(link);
  revoke_earlier_login_tokens(link);
  revoke_earlier_local_nodes(link, nodes_directory);
  const std::string owner =
      admin.user.empty() && is_first_user_an_admin(link) ? kFirstUser : admin.user;
  const wire::NewJoinToken for_owner =
      owner.empty() ? wire::NewJoinToken() : create_startup_token(link, owner);

  // A login without an owner serves only to obtain a login that has one.
  const bool logs_in = saved || !is_in_use || is_logged_in_to({advertised});
  const bool keeps_admin = logs_in && admin.user == owner;
  if (logs_in) {
    const pki::Enrolled login =
        keeps_admin ? admin : log_in(pki::parse_join_token(for_owner.token));
    save_login(advertised.text(), login.credentials, SavedBy::kUp);
  }
  if (!keeps_admin) {
    link.call(&Service::logOut);
  }
  return {.node_token = for_nodes.token,
          .join_command = for_nodes.command,
          .login_command = for_owner.command,
          .password = password,
          .is_logged_in = logs_in};
}

}  // namespace gradmill::client
