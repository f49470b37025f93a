// Isolates a process behind a network link that can go down.
#pragma once

#include <string>
#include <vector>

namespace gradmill::chaos {

/// Owns the network namespace `gradmill-chaos-PID` and a veth pair to it. Only one instance may
/// exist at a time. Throws std::runtime_error without root privileges and iproute2.
class NetworkNamespace {
 public:
  NetworkNamespace();
  NetworkNamespace(const NetworkNamespace&) = delete;
  NetworkNamespace& operator=(const NetworkNamespace&) = delete;
  ~NetworkNamespace();

  /// Returns whether namespaces can be created. Removes those that dead processes have left.
  [[nodiscard]] static bool possible();

  /// The IPv4 address inside, reachable from outside.
  [[nodiscard]] const std::string& address() const { return address_; }
  /// Wraps `command` to run in the namespace.
  [[nodiscard]] std::vector<std::string> inside(const std::vector<std::string>& command) const;
  void set_link(bool up) const;

 private:
  std::string name_;
  std::string interface_;  // The host's end of the veth pair.
  std::string address_;
};

}  // namespace gradmill::chaos
