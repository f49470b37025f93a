#include "rpc/resolver.h"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <thread>

#include "base/error.h"
#include "rpc/connect.h"
#include "rpc/socket.h"

namespace gradmill::rpc {

struct Resolver::Lookup {
  Socket::Clock::time_point start = Socket::Clock::now();
  Interrupt done;
  Answer answer;  // Written under the name's mutex, before `done`.
};

struct Resolver::Name {
  std::mutex mutex;
  std::shared_ptr<const Lookup> under_way;
  std::vector<std::string> ips;  // Of the last answer that said anything about the name.
};

namespace {

Resolver::Answer ask_the_system(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  errno = 0;
  const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &found);
  const AddressList list(found, &::freeaddrinfo);
  // Without a descriptor for /etc/hosts, glibc calls every name unknown.
  if (error != 0 && is_want_of_sockets(errno)) {
    return {{}, error_text(errno), Resolver::Lack::kResources};
  }
  if (error != 0) {
    const bool is_unknown = error == EAI_NONAME || error == EAI_NODATA;
    return {{},
            lookup_error_text(error),
            is_unknown ? Resolver::Lack::kSuchAName : Resolver::Lack::kWordOfTheServer};
  }
  Resolver::Answer answer;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    answer.ips.push_back(ip_text(entry->ai_addr, entry->ai_addrlen));
  }
  return answer;
}

void await_either(const Interrupt& one, const Interrupt& other, Socket::Clock::time_point until) {
  while (!one.triggered() && !other.triggered() && Socket::Clock::now() < until) {
    std::array<pollfd, 2> waits = {pollfd{one.fd(), POLLIN, 0}, pollfd{other.fd(), POLLIN, 0}};
    ::poll(waits.data(), waits.size(), poll_timeout_ms(until));
  }
}

}  // namespace

std::shared_ptr<Resolver> Resolver::of_system() {
  // Never destroyed: threads may still connect while the process ends.
  static const auto* const resolver =
      new std::shared_ptr<Resolver>(std::make_shared<Resolver>(ask_the_system));
  return *resolver;
}

std::vector<std::string> Resolver::ips_of(const Address& address, const Interrupt& interrupt) {
  if (is_ip_address(address.host)) {
    return {address.host};
  }
  const std::shared_ptr<Name> name = name_of(address.host);
  std::unique_lock lock(name->mutex);
  std::shared_ptr<const Lookup> lookup;
  try {
    lookup = lookup_of(address.host, name);
  } catch (const std::exception&) {  // No thread or no descriptor is to be had.
    if (name->ips.empty()) {
      throw OutOfResources(address.text() + ": no thread or file descriptor is left to look it up");
    }
    return name->ips;
  }
  const auto until =
      name->ips.empty() ? Socket::Clock::time_point::max() : lookup->start + kPatience;
  lock.unlock();
  await_either(lookup->done, interrupt, until);
  lock.lock();
  if (interrupt.triggered()) {
    throw Error(ErrorCode::kUnavailable, address.text() + ": the call was interrupted");
  }
  const Answer& answer = lookup->answer;
  if (!answer.ips.empty() || !name->ips.empty()) {
    return answer.ips.empty() ? name->ips : answer.ips;
  }
  if (answer.lack == Lack::kResources) {
    throw OutOfResources(address.text() + ": " + answer.failure);
  }
  throw Error(ErrorCode::kUnreachable, address.text() + ": " + answer.failure);
}

std::shared_ptr<const Resolver::Lookup> Resolver::lookup_of(
    const std::string& host, const std::shared_ptr<Name>& name) const {
  if (name->under_way == nullptr) {
    auto lookup = std::make_shared<Lookup>();
    std::thread([look_up = look_up_, host, name, lookup] {
      Answer answer;
      try {
        answer = look_up(host);
      } catch (const std::exception&) {  // Memory ran out, which says nothing about the name.
        answer = {{}, "out of memory", Lack::kResources};
      }
      const std::scoped_lock lock(name->mutex);
      if (!answer.ips.empty() || answer.lack == Lack::kSuchAName) {
        name->ips = answer.ips;
      }
      lookup->answer = std::move(answer);
      name->under_way = nullptr;
      lookup->done.trigger();
    }).detach();
    name->under_way = std::move(lookup);
  }
  return name->under_way;
}

std::shared_ptr<Resolver::Name> Resolver::name_of(const std::string& host) {
  const std::scoped_lock lock(mutex_);
  std::shared_ptr<Name>& name = names_[host];
  if (name == nullptr) {
    name = std::make_shared<Name>();
  }
  return name;
}

}  // namespace gradmill::rpc
