// Creates the first credentials of a cluster for `gradmill up --host`.
#pragma once

#include <string>

#include "base/address.h"

namespace gradmill::client {

/// What the owner of a cluster needs to reach it and to add machines.
struct ClusterAccess {
  std::string node_token;
  std::string join_command;
  std::string login_command;  ///< Empty if this account's login has no owner.
  std::string password;       ///< Of the new web user `admin`; empty if users already existed.
  bool is_logged_in = false;  ///< False if this account keeps its login to another cluster.
};

/// Owns the private temporary directory through which the coordinator passes its admin token.
class ClusterBootstrap {
 public:
  /// Throws Error(kInvalidInput) if the directory cannot be created.
  ClusterBootstrap();
  ClusterBootstrap(const ClusterBootstrap&) = delete;
  ClusterBootstrap& operator=(const ClusterBootstrap&) = delete;
  ~ClusterBootstrap();

  /// Returns the path for the coordinator's --admin-token-file.
  [[nodiscard]] std::string token_file() const { return directory_ + "/admin-token"; }

  /// Creates tokens and the first user at the coordinator `local`, and logs this account in to the
  /// same coordinator as `advertised`. Reuses the account's login if it is an admin's. Revokes the
  /// certificates that earlier local nodes left in `nodes_directory`. Throws Error if a call fails.
  [[nodiscard]] ClusterAccess create_access(const Address& local,
                                            const Address& advertised,
                                            const std::string& nodes_directory) const;

 private:
  std::string directory_;
};

}  // namespace gradmill::client
