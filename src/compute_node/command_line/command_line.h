// Argument parsing for `compute_node`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"
#include "compute_node/worker/worker.h"
#include "ml/kernel/kernels.h"
#include "net/pki/join_token.h"

namespace gradmill::node {

/// The coordinators to register with (--join) and the address to give them (--advertise).
struct JoinRequest {
  std::vector<Address> coordinators;  ///< Empty if the node does not register itself.
  std::string host;                   ///< The advertised host; empty if it must be detected.
  std::uint16_t port = 0;             ///< The advertised port; 0 uses the listening port.
  std::optional<pki::JoinToken> token;
  std::string credentials_directory;  ///< Empty to keep the credentials in memory.

  /// Returns whether the node's certificate comes from the cluster's CA.
  [[nodiscard]] bool enrolls() const { return token || !credentials_directory.empty(); }
};

/// The validated command line of a compute node.
struct ServeRequest {
  Address listen;       ///< The listening address; port 0 picks a free port.
  int clients_max = 0;  ///< The maximum number of concurrent connections.
  WorkerOptions options;
  ml::KernelChoice kernel = ml::KernelChoice::kGradmill;
  double load_probability = 0;
  std::uint64_t seed = 0;          ///< The random seed for simulated load and injected faults.
  bool fault_injection = false;    ///< Whether clients may inject faults.
  bool same_account_only = false;  ///< Whether to reject other operating system accounts.
  JoinRequest join;
  std::optional<TlsFiles> tls;            ///< The files from --tls-*, if any.
  std::vector<std::string> coordinators;  ///< Certificate names accepted as coordinators.
};

/// Parses the command line, without the program name, and applies --log-format. Returns
/// std::nullopt after printing help or the version. Throws Error(kInvalidInput) naming an invalid
/// argument.
[[nodiscard]] std::optional<ServeRequest> parse_command_line(const std::vector<std::string>& words);

}  // namespace gradmill::node
