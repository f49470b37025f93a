// Options of the web UI and the HTTP API.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/address.h"

namespace gradmill::coordinator::web {

struct SiteOptions {
  Address address;
  std::vector<std::string> hosts;      ///< Additional names to accept in the Host header.
  bool is_open_without_users = false;  ///< Whether to allow anonymous access until a user exists.
  int clients_max = 0;                 ///< The maximum number of connections.
  std::uint64_t table_bytes_max = 0;   ///< Limits an upload before and after decompression.
};

}  // namespace gradmill::coordinator::web
