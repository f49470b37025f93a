// Argument parsing for `coordinator`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"
#include "coordinator/api/site_options.h"
#include "coordinator/command_line/auto_tls_options.h"
#include "coordinator/command_line/autoscale_options.h"
#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/serving/remote_predictor.h"
#include "coordinator/store/store.h"
#include "ml/kernel/kernels.h"

namespace gradmill::coordinator {

inline constexpr const char* kNodesOption = "--tls-nodes";

/// The validated command line of the coordinator.
struct ServeRequest {
  Address listen;       ///< The listening address; port 0 picks a free port.
  Address advertised;   ///< Where standbys refer callers; port 0 is the listening port.
  int clients_max = 0;  ///< The maximum number of concurrent connections.
  std::optional<web::SiteOptions> http;  ///< If unset, the web UI and HTTP API are disabled.
  CoordinatorOptions options;
  PredictorOptions predictions;
  std::optional<AutoscaleRequest> autoscale;
  std::unique_ptr<Policy> policy;
  ml::KernelChoice kernel = ml::KernelChoice::kGradmill;
  std::string node_list;                   ///< The path of the node list file.
  bool node_list_given = false;            ///< If false, the node list file is optional.
  bool forget_joined = false;              ///< Whether to drop the stored nodes that had joined.
  bool fault_injection = false;            ///< Whether clients may inject faults.
  bool same_account_only = false;          ///< Set unless there is TLS or --insecure.
  std::optional<TlsFiles> tls;             ///< The operator's own certificate.
  std::optional<AutoTlsOptions> auto_tls;  ///< Excludes `tls`.
  std::vector<std::string> tls_nodes;      ///< Certificate names accepted as compute nodes.
  std::vector<std::string> tls_users;      ///< Accepted client certificates, as NAME=ROLE.
  StoreLocation store;                     ///< Options that were not specified are empty.
  std::string s3_profile;                  ///< For users' buckets; may be empty.
  std::uint32_t keep_jobs = 0;             ///< The value of --keep-jobs; 0 if not specified.

  [[nodiscard]] bool has_tls() const { return tls || auto_tls; }
  /// Returns the address at which other machines reach the RPC port, once it is bound.
  [[nodiscard]] Address advertised_address() const {
    return {advertised.host, advertised.port == 0 ? listen.port : advertised.port};
  }
  /// Returns the addresses that standbys report while this coordinator leads.
  [[nodiscard]] std::string advertisement() const;
};

/// Parses the command line, without the program name, and applies --log-format. Returns
/// std::nullopt after printing help or the version. Throws Error(kInvalidInput) naming an invalid
/// argument.
[[nodiscard]] std::optional<ServeRequest> parse_command_line(const std::vector<std::string>& words);

}  // namespace gradmill::coordinator
