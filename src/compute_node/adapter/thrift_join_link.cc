#include "compute_node/adapter/thrift_join_link.h"

#include <chrono>

#include <wire/CoordinatorService.h>

#include "net/rpc/connection.h"
#include "wire/hello.h"
#include "wire/node_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::node {
namespace {

constexpr std::chrono::milliseconds kConnectTimeout{1000};
constexpr std::chrono::milliseconds kCallDeadline{3000};
constexpr std::size_t kMessageBytesMax = 240;

class ThriftJoinLink final : public JoinLink {
 public:
  ThriftJoinLink(const Address& coordinator, const rpc::ClientTls& tls)
      : connection_(coordinator,
                    rpc::ConnectionOptions{.connect_timeout = kConnectTimeout, .tls = tls},
                    [this](wire::CoordinatorServiceClient& client) { exchange_hello(client); }) {}

  JoinResult join(const Announcement& announcement) override {
    wire::JoinRequest request;
    request.host = announcement.address.host;
    request.port = announcement.address.port;
    request.incarnation = announcement.incarnation;
    wire::JoinResponse response;
    wire::untranslate(connection_.address().text() + ": ", [&] { call(request, response); });
    if (response.accepted && response.coordinator_id.empty()) {
      throw unreachable("accepted the node but sent no coordinator id");
    }
    response.message = response.message.substr(0, kMessageBytesMax);
    return wire::join_result_from(response);
  }

  void interrupt() override { connection_.interrupt(); }

 private:
  void call(const wire::JoinRequest& request, wire::JoinResponse& response) {
    try {
      connection_.call(kCallDeadline, [&](auto& client) { client.join(response, request); });
    } catch (...) {
      connection_.drop();
      throw;
    }
    // An idle connection would count against the coordinator's connection limit.
    connection_.drop();
  }

  [[nodiscard]] Error unreachable(const std::string& why) const {
    return {ErrorCode::kUnreachable, connection_.address().text() + ": " + why};
  }

  void exchange_hello(wire::CoordinatorServiceClient& client) {
    wire::HelloResponse response;
    client.hello(response, wire::hello_request(wire::Role::NODE));
    const std::string other = wire::other_kind(response, wire::Role::COORDINATOR);
    if (!other.empty()) {
      throw unreachable(other);
    }
    wire::check_version(response.protocol_version,
                        connection_.address().text() + ": the coordinator");
  }

  rpc::Connection<wire::CoordinatorServiceClient> connection_;
};

}  // namespace

JoinLinkFactory make_thrift_join_links(const rpc::ClientTls& tls) {
  return [tls](const Address& coordinator) {
    return std::make_unique<ThriftJoinLink>(coordinator, tls);
  };
}

}  // namespace gradmill::node
