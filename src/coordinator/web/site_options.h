// What the user says of the page and the HTTP API.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/address.h"

namespace gradmill::coordinator::web {

struct SiteOptions {
  Address address;
  std::vector<std::string>
      hosts;  ///< Names that the header Host may have, besides the obvious ones.
  bool is_open_without_users = false;  ///< Else it serves nobody until there is one.
  int clients_max = 0;                 ///< Connections served at a time.
  std::uint64_t table_bytes_max = 0;   ///< Of an upload, also once it is unpacked.
};

}  // namespace gradmill::coordinator::web
