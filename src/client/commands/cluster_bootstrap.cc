#include "client/commands/cluster_bootstrap.h"

#include <cstdlib>
#include <filesystem>

#include "base/durable_file.h"
#include "base/error.h"
#include "client/adapter/thrift_channel.h"
#include "client/link/coordinator_client.h"
#include "client/login/login.h"
#include "client/login/own_cluster.h"
#include "net/pki/certificates.h"
#include "net/pki/enrollment.h"
#include "net/pki/saved_credentials.h"

namespace gradmill::client {
namespace {

wire::NewJoinToken create_startup_token(CoordinatorClient& link, wire::CredentialRole::type role) {
  return link.call(&Service::createJoinToken, [&](auto& rpc_request) {
    rpc_request.role = role;
    rpc_request.description = "gradmill up";
  });
}

/// Returns the new user's password, or "" if the cluster already has users.
std::string create_first_user(CoordinatorClient& link) {
  if (!link.call(&Service::listUsers).users.empty()) {
    return "";
  }
  std::string password = pki::generate_join_token("").secret;
  link.call(&Service::addUser, [&](auto& rpc_request) {
    rpc_request.name = "admin";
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
                                              const Address& advertised) const {
  const std::string line = read_file(token_file(), 1024);
  const pki::Enrolled admin = pki::enroll(local,
                                          pki::parse_join_token(line.substr(0, line.find('\n'))),
                                          pki::Purpose::kClient,
                                          login_description());
  const bool is_in_use = !chosen_login_address().empty() ||
                         (!login_address().empty() && find_own_cluster(login_address()));
  // The CA identifies this cluster even if --host or --port has changed since the last start.
  const bool logs_in =
      !is_in_use || is_logged_in_to({advertised}) || login_ca() == admin.credentials.ca;
  if (logs_in) {
    save_login(advertised.text(), admin.credentials, SavedBy::kUp);
  }
  pki::save_credentials(directory_, {admin.credentials, ""});
  const std::unique_ptr<CallChannel> channel =
      make_thrift_channel(local, pki::credential_files(directory_), {pki::kCoordinatorName});
  const std::unique_ptr<RetryTimer> timer = make_retry_timer();
  CoordinatorClient link(
      *channel, *timer, {.timeout = std::chrono::seconds(5), .notify = [](const std::string&) {}});

  const wire::NewJoinToken for_nodes = create_startup_token(link, wire::CredentialRole::NODE);
  return {.node_token = for_nodes.token,
          .join_command = for_nodes.command,
          .login_command = create_startup_token(link, wire::CredentialRole::ADMIN).command,
          .password = create_first_user(link),
          .is_logged_in = logs_in};
}

}  // namespace gradmill::client
