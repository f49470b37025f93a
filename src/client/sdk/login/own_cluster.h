// Finds the clusters that this account runs with `gradmill up`.
//
// Each has a record in $XDG_CONFIG_HOME/gradmill/up, which counts only while its writer locks it.
// The kernel releases that lock however the process ends, so no process ID or port is trusted.
#pragma once

#include <optional>
#include <string>

#include "base/descriptor.h"

namespace gradmill::client {

/// A running `gradmill up`.
struct OwnCluster {
  std::string address{};          ///< The coordinator's HOST:PORT.
  bool uses_tls = false;          ///< If true, clients need the login.
  std::string state_directory{};  ///< An absolute path; empty for the default.
};

/// Makes a cluster discoverable for the lifetime of this object.
class OwnClusterRecord {
 public:
  /// Also deletes stale records. If the record cannot be written, the cluster is not discoverable.
  explicit OwnClusterRecord(const OwnCluster& cluster);
  OwnClusterRecord(const OwnClusterRecord&) = delete;
  OwnClusterRecord& operator=(const OwnClusterRecord&) = delete;
  ~OwnClusterRecord();

 private:
  std::string path_;
  Descriptor file_;
};

/// Returns the cluster at `address`, or by default the oldest, so that starting another cluster
/// redirects no command. Skips clusters that need a missing login. Thread-safe; opens no
/// connection.
[[nodiscard]] std::optional<OwnCluster> find_own_cluster(const std::string& address = "");

}  // namespace gradmill::client
