#include "net/rpc/source_address.h"

#include <netdb.h>

#include <array>
#include <memory>

#include <sys/socket.h>

#include "base/descriptor.h"
#include "base/error.h"

namespace gradmill::rpc {

std::string source_address(const Address& peer, bool allows_ipv6) {
  addrinfo hints{};
  hints.ai_family = allows_ipv6 ? AF_UNSPEC : AF_INET;
  hints.ai_socktype = SOCK_DGRAM;  // Connecting a UDP socket selects a route and sends nothing.
  addrinfo* found = nullptr;
  const int status =
      ::getaddrinfo(peer.host.c_str(), std::to_string(peer.port).c_str(), &hints, &found);
  if (status != 0) {
    throw Error(ErrorCode::kUnreachable, peer.text() + ": " + ::gai_strerror(status));
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    const Descriptor probe(::socket(entry->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage storage{};
    auto* const local = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    std::array<char, NI_MAXHOST> text{};
    if (::connect(probe.get(), entry->ai_addr, entry->ai_addrlen) == 0 &&
        ::getsockname(probe.get(), local, &size) == 0 &&
        ::getnameinfo(local, size, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0) {
      return text.data();
    }
  }
  throw Error(ErrorCode::kUnreachable, peer.text() + ": no route to this address");
}

}  // namespace gradmill::rpc
