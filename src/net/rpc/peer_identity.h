// The authenticated identity of a TLS peer.
#pragma once

#include <string>

namespace gradmill::rpc {

/// A peer's identity, taken from a certificate that was verified against the configured CA.
struct PeerIdentity {
  /// The subject's common name or, failing that, the first DNS name. May be empty.
  std::string name;
  /// True if the peer presented the same certificate that this process uses.
  bool has_our_certificate = false;
};

}  // namespace gradmill::rpc
