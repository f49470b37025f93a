#include "net/rpc/resolver.h"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <thread>

#include "base/error.h"
#include "net/rpc/connect.h"
#include "net/rpc/socket.h"

namespace gradmill::rpc {

struct Resolver::Lookup {
  Socket::Clock::time_point start = Socket::Clock::now();
  Interrupt done;
  Result result;  // Written under the cache entry's mutex before `done` is triggered.
};

struct Resolver::CacheEntry {
  std::mutex mutex;
  std::shared_ptr<const Lookup> pending;
  std::vector<std::string> ips;  // The result of the last conclusive lookup.
};

namespace {

Resolver::Result system_lookup(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  errno = 0;
  const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &found);
  const AddressList list(found, &::freeaddrinfo);
  // If glibc has no descriptor to open /etc/hosts with, it reports every name as unknown.
  if (error != 0 && is_resource_shortage(errno)) {
    return {{}, error_text(errno), Resolver::FailureKind::kOutOfResources};
  }
  if (error != 0) {
    const bool is_unknown = error == EAI_NONAME || error == EAI_NODATA;
    return {{},
            lookup_error_text(error),
            is_unknown ? Resolver::FailureKind::kUnknownHost : Resolver::FailureKind::kTemporary};
  }
  Resolver::Result result;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    result.ips.push_back(ip_text(entry->ai_addr, entry->ai_addrlen));
  }
  return result;
}

void await_either(const Interrupt& interrupt,
                  const Interrupt& other,
                  Socket::Clock::time_point until) {
  while (!interrupt.triggered() && !other.triggered() && Socket::Clock::now() < until) {
    std::array<pollfd, 2> waits = {pollfd{interrupt.fd(), POLLIN, 0},
                                   pollfd{other.fd(), POLLIN, 0}};
    ::poll(waits.data(), waits.size(), poll_timeout_ms(until));
  }
}

}  // namespace

std::shared_ptr<Resolver> Resolver::system_resolver() {
  // Leaked deliberately, because threads may still be connecting while the process exits.
  static const auto* const resolver =
      new std::shared_ptr<Resolver>(std::make_shared<Resolver>(system_lookup));
  return *resolver;
}

std::vector<std::string> Resolver::resolve_host(const Address& address,
                                                const Interrupt& interrupt) {
  if (is_ip_address(address.host)) {
    return {address.host};
  }
  const std::shared_ptr<CacheEntry> name = cache_entry(address.host);
  std::unique_lock lock(name->mutex);
  std::shared_ptr<const Lookup> lookup;
  try {
    lookup = start_or_join_lookup(address.host, name);
  } catch (const std::exception&) {  // Out of threads or file descriptors.
    if (name->ips.empty()) {
      throw OutOfResources(address.text() +
                           ": cannot resolve the host name: out of threads or file descriptors");
    }
    return name->ips;
  }
  const auto until =
      name->ips.empty() ? Socket::Clock::time_point::max() : lookup->start + kStaleResultTimeout;
  lock.unlock();
  await_either(lookup->done, interrupt, until);
  lock.lock();
  if (interrupt.triggered()) {
    throw Error(ErrorCode::kUnavailable, address.text() + ": the call was interrupted");
  }
  const Result& result = lookup->result;
  if (!result.ips.empty() || !name->ips.empty()) {
    return result.ips.empty() ? name->ips : result.ips;
  }
  if (result.failure_kind == FailureKind::kOutOfResources) {
    throw OutOfResources(address.text() + ": " + result.failure);
  }
  throw Error(ErrorCode::kUnreachable, address.text() + ": " + result.failure);
}

std::shared_ptr<const Resolver::Lookup> Resolver::start_or_join_lookup(
    const std::string& host, const std::shared_ptr<CacheEntry>& name) const {
  if (name->pending == nullptr) {
    auto lookup = std::make_shared<Lookup>();
    std::thread([look_up = look_up_, host, name, lookup] {
      Result result;
      try {
        result = look_up(host);
      } catch (const std::exception&) {  // Out of memory, so keep the cached addresses.
        result = {{}, "out of memory", FailureKind::kOutOfResources};
      }
      const std::scoped_lock lock(name->mutex);
      if (!result.ips.empty() || result.failure_kind == FailureKind::kUnknownHost) {
        name->ips = result.ips;
      }
      lookup->result = std::move(result);
      name->pending = nullptr;
      lookup->done.trigger();
    }).detach();
    name->pending = std::move(lookup);
  }
  return name->pending;
}

std::shared_ptr<Resolver::CacheEntry> Resolver::cache_entry(const std::string& host) {
  const std::scoped_lock lock(mutex_);
  std::shared_ptr<CacheEntry>& name = names_[host];
  if (name == nullptr) {
    name = std::make_shared<CacheEntry>();
  }
  return name;
}

}  // namespace gradmill::rpc
