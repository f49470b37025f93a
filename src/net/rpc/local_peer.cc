#include "net/rpc/local_peer.h"

#include <cstring>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/descriptor.h"

namespace gradmill::rpc {
namespace {

template <class Payload>
struct NetlinkMessage {
  nlmsghdr header;
  Payload payload;
};

/// Copies the IP address of `endpoint` to `address` and returns its port, in network byte order.
in_port_t copy_endpoint(const sockaddr_storage& endpoint, void* address) {
  if (endpoint.ss_family == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(endpoint);
    std::memcpy(address, &v6.sin6_addr, sizeof v6.sin6_addr);
    return v6.sin6_port;
  }
  const auto& v4 = reinterpret_cast<const sockaddr_in&>(endpoint);
  std::memcpy(address, &v4.sin_addr, sizeof v4.sin_addr);
  return v4.sin_port;
}

}  // namespace

std::optional<uid_t> local_peer_uid(int fd) {
  sockaddr_storage own{};
  sockaddr_storage peer{};
  socklen_t size = sizeof own;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) != 0 ||
      ::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0) {
    return std::nullopt;
  }
  NetlinkMessage<inet_diag_req_v2> request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.payload.sdiag_family = static_cast<__u8>(peer.ss_family);
  request.payload.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.payload.id;
  id.idiag_sport = copy_endpoint(peer, id.idiag_src);
  id.idiag_dport = copy_endpoint(own, id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  const Descriptor netlink(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  NetlinkMessage<inet_diag_msg> response{};
  if (::send(netlink.get(), &request, sizeof request, 0) != sizeof request ||
      ::recv(netlink.get(), &response, sizeof response, MSG_DONTWAIT) != sizeof response ||
      response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    return std::nullopt;
  }
  // A closed socket is reported as owned by root, and the lookup can also match a listening socket.
  if (response.payload.idiag_state == TCP_LISTEN || response.payload.idiag_inode == 0) {
    return std::nullopt;
  }
  return response.payload.idiag_uid;
}

}  // namespace gradmill::rpc
