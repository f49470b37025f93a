// The addresses of hosts, without hanging on a name server.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/address.h"
#include "rpc/interrupt.h"

namespace gradmill::rpc {

/// Turns names into IP addresses. The system's lookup can be neither bounded nor interrupted, so it
/// runs on a thread of its own, at most one a name, which may outlive the resolver. Every question
/// asks the system anew; while that is slow or without an answer, the last answer serves (as in RFC
/// 8767), so a name server that fails takes no known peer with it. A name that the system calls
/// unknown is forgotten; glibc says that of a failing server too if nsswitch.conf has a source
/// after `dns`. Thread-safe.
class Resolver {
 public:
  /// Why a lookup gave no address.
  enum class Lack : std::uint8_t { kWordOfTheServer, kSuchAName, kResources };
  /// What a lookup gave.
  struct Answer {
    std::vector<std::string> ips;  ///< In the order in which to try them.
    std::string failure{};         ///< If there are none, for people.
    Lack lack = Lack::kWordOfTheServer;
  };
  /// Looks a name up, for as long as it likes. Must be thread-safe.
  using LookUp = std::function<Answer(const std::string& name)>;

  /// How long a lookup is waited for if the name has had an answer before. A name server that
  /// works answers in less, so that a host which has moved is followed at once.
  static constexpr std::chrono::milliseconds kPatience{500};

  explicit Resolver(LookUp look_up) : look_up_(std::move(look_up)) {}

  /// The one that asks getaddrinfo(). A process has one, as it has one resolv.conf.
  [[nodiscard]] static std::shared_ptr<Resolver> of_system();

  /// The IP addresses of the host of `address`, at least one; a number stands for itself. A name
  /// without an earlier answer takes as long as resolv.conf allows: the second name server is asked
  /// only after 5 s. Throws Error naming `address`: kUnavailable as soon as `interrupt` is
  /// triggered, OutOfResources, else kUnreachable.
  [[nodiscard]] std::vector<std::string> ips_of(const Address& address, const Interrupt& interrupt);

 private:
  struct Lookup;
  struct Name;

  // The lookup of `host` that is under way, or else a new one. Call with the name's mutex held.
  [[nodiscard]] std::shared_ptr<const Lookup> lookup_of(const std::string& host,
                                                        const std::shared_ptr<Name>& name) const;
  [[nodiscard]] std::shared_ptr<Name> name_of(const std::string& host);

  const LookUp look_up_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Name>> names_;
};

}  // namespace gradmill::rpc
