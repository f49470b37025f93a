// Interruptible DNS resolution that tolerates name server outages.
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
#include "net/rpc/interrupt.h"

namespace gradmill::rpc {

/// Resolves host names to IP addresses. Thread-safe.
///
/// getaddrinfo() cannot be interrupted, so it runs on a detached thread, at most one per name.
/// Every request starts or joins a fresh lookup. If that lookup is slow or fails temporarily, the
/// previous result is used ("serve-stale", RFC 8767). A name reported as unknown is removed from
/// the cache. Note that glibc also reports a server failure that way if nsswitch.conf lists
/// another source after `dns`.
class Resolver {
 public:
  /// The reason why a DNS lookup returned no addresses.
  enum class FailureKind : std::uint8_t { kTemporary, kUnknownHost, kOutOfResources };
  /// The result of one DNS lookup.
  struct Result {
    std::vector<std::string> ips;  ///< The IP addresses, in order of preference.
    std::string failure{};         ///< A user-facing error message if `ips` is empty.
    FailureKind failure_kind = FailureKind::kTemporary;
  };
  /// A function that resolves a host name. It may block indefinitely and must be thread-safe.
  using LookupFunction = std::function<Result(const std::string& name)>;

  /// How long to wait for a lookup before falling back to cached addresses. A healthy name server
  /// responds sooner, so address changes take effect immediately.
  static constexpr std::chrono::milliseconds kStaleResultTimeout{500};

  explicit Resolver(LookupFunction look_up) : look_up_(std::move(look_up)) {}

  /// Returns the process-wide resolver, which uses getaddrinfo().
  [[nodiscard]] static std::shared_ptr<Resolver> system_resolver();

  /// Returns at least one IP address for `address.host`. An IP literal is returned unchanged.
  ///
  /// The first lookup of a name may take as long as resolv.conf allows, because failing over to a
  /// second name server alone takes 5 s. Throws Error(kUnavailable) if interrupted, OutOfResources
  /// if threads or descriptors are exhausted, and Error(kUnreachable) if the lookup fails.
  [[nodiscard]] std::vector<std::string> resolve_host(const Address& address,
                                                      const Interrupt& interrupt);

 private:
  struct Lookup;
  struct CacheEntry;

  // Returns the pending lookup of `host`, starting one if necessary. Requires `name->mutex`.
  [[nodiscard]] std::shared_ptr<const Lookup> start_or_join_lookup(
      const std::string& host, const std::shared_ptr<CacheEntry>& name) const;
  [[nodiscard]] std::shared_ptr<CacheEntry> cache_entry(const std::string& host);

  const LookupFunction look_up_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<CacheEntry>> names_;
};

}  // namespace gradmill::rpc
