// A node's connection to a coordinator.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/address.h"
#include "protocol/node_status.h"

namespace gradmill::node {

/// Identifies a node that asks to join.
struct Announcement {
  Address address;          ///< Where coordinators reach it.
  std::string incarnation;  ///< See NodeHello.
};

/// Calls have a deadline of seconds. Only interrupt() is thread-safe.
class JoinLink {
 public:
  virtual ~JoinLink() = default;
  /// Asks to join. Throws Error, prefixed with the coordinator's address; after kUnreachable or
  /// kUnavailable a retry may succeed.
  [[nodiscard]] virtual JoinResult join(const Announcement& announcement) = 0;
  /// Makes the current call and all later ones fail at once.
  virtual void interrupt() = 0;
};

/// Makes a link to the coordinator at an address.
using JoinLinkFactory = std::function<std::unique_ptr<JoinLink>(const Address&)>;

}  // namespace gradmill::node
