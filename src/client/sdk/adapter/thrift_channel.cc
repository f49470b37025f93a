#include "client/sdk/adapter/thrift_channel.h"

#include <string>

#include <wire/CoordinatorService.h>

#include "base/error.h"
#include "client/sdk/link/failover_channel.h"
#include "client/sdk/login/login.h"
#include "client/sdk/login/own_cluster.h"
#include "net/rpc/closed_by_server.h"
#include "net/rpc/connection.h"
#include "net/rpc/tls.h"
#include "wire/hello.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

constexpr std::chrono::milliseconds kConnectTimeout{3000};

bool is_own_plaintext_cluster(const Address& address) {
  const std::optional<OwnCluster> own = find_own_cluster(address.text());
  return own && !own->uses_tls;
}

class ThriftChannel final : public CallChannel {
 public:
  ThriftChannel(const Address& address,
                const rpc::ClientTls& tls,
                bool uses_login = false,
                bool own_cluster_only = false)
      : uses_login_(uses_login),
        checks_owner_(own_cluster_only && tls.context == nullptr),
        connection_(address,
                    rpc::ConnectionOptions{.connect_timeout = kConnectTimeout, .tls = tls},
                    [this](wire::CoordinatorServiceClient& client) { handshake(client); }) {}

  [[nodiscard]] bool reached() const override { return reached_; }
  void call(std::chrono::milliseconds deadline, const Call& call) override {
    try {
      wire::untranslate("", [&] { connection_.call(deadline, call); });
    } catch (const rpc::ClosedImmediately& closed) {  // The server is up but full: worth a retry.
      throw Error(ErrorCode::kUnavailable, closed.what());
    }
  }
  [[nodiscard]] bool is_alive(std::chrono::milliseconds deadline) override {
    drop();
    try {
      call(deadline, [](wire::CoordinatorServiceIf&) {});  // Connecting performs the handshake.
      return true;
    } catch (const Error& error) {
      return error.code() == ErrorCode::kUnavailable;  // Alive, but at its connection limit.
    }
  }
  void drop() noexcept override { connection_.drop(); }
  void interrupt() override { connection_.interrupt(); }

 private:
  void handshake(wire::CoordinatorServiceClient& client) {
    wire::HelloResponse response;
    wire::untranslate("", [&] { client.hello(response, wire::hello_request(wire::Role::CLIENT)); });
    if (checks_owner_ &&
        !(connection_.is_same_account() && is_own_plaintext_cluster(connection_.address()))) {
      throw Error(ErrorCode::kUnreachable,
                  connection_.address().text() + " no longer belongs to your gradmill up");
    }
    const std::string other = wire::other_kind(response, wire::Role::COORDINATOR);
    if (!other.empty()) {
      throw Error(ErrorCode::kUnreachable, connection_.address().text() + " " + other);
    }
    wire::check_version(response.protocol_version, "the coordinator");
    reached_ = true;
    if (uses_login_) {
      renew_login_if_due(connection_.address());
    }
  }

  const bool uses_login_;
  const bool checks_owner_;
  bool reached_ = false;
  rpc::Connection<wire::CoordinatorServiceClient> connection_;
};

rpc::ClientTls load_client_tls(const std::optional<TlsFiles>& tls,
                               const std::vector<std::string>& names) {
  rpc::ClientTls protection;
  if (tls) {
    protection.context = std::make_shared<rpc::TlsContext>(*tls, rpc::TlsRole::kClient);
    protection.names = std::make_shared<rpc::AllowedNames>(
        rpc::AllowedNames{{names.begin(), names.end()}, kCoordinatorsOption});
  }
  return protection;
}

}  // namespace

std::unique_ptr<CallChannel> make_thrift_channel(const Address& address,
                                                 const std::optional<TlsFiles>& tls,
                                                 const std::vector<std::string>& names) {
  return std::make_unique<ThriftChannel>(address, load_client_tls(tls, names));
}

std::unique_ptr<CallChannel> make_cluster_channel(const std::vector<Address>& coordinators,
                                                  const std::optional<TlsFiles>& tls,
                                                  const std::vector<std::string>& names,
                                                  bool own_cluster_only) {
  // The login may be for an earlier cluster at the same address.
  const bool is_plaintext =
      coordinators.size() == 1 && is_own_plaintext_cluster(coordinators.front());
  const std::optional<TlsFiles> login =
      tls || is_plaintext ? std::nullopt : login_tls(coordinators);
  return make_failover_channel(coordinators, [=](const Address& address) {
    return std::make_unique<ThriftChannel>(address,
                                           load_client_tls(login ? login : tls, names),
                                           login.has_value(),
                                           own_cluster_only || is_plaintext);
  });
}

}  // namespace gradmill::client
