// The commands that connect this machine to a cluster. Each function is a Command::Parse.
#pragma once

#include "client/request/request.h"

namespace gradmill::client {

/// Parses `gradmill join`, which replaces this process with a compute node.
[[nodiscard]] std::optional<Request> parse_cluster_join(const std::vector<std::string>& words);
/// Parses `gradmill login`, which exchanges a token for a certificate and remembers the cluster.
[[nodiscard]] std::optional<Request> parse_login(const std::vector<std::string>& words);
/// Parses `gradmill logout`, which revokes and deletes the login.
[[nodiscard]] std::optional<Request> parse_logout(const std::vector<std::string>& words);

}  // namespace gradmill::client
