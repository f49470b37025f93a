// Options of `gradmill serve`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"
#include "protocol/model_name.h"

namespace gradmill::model_server {

struct ServerOptions {
  std::string name;              ///< The model's name in requests and responses.
  std::string alias{kChampion};  ///< The alias by which requests may also name the current version.
  Address address;
  std::optional<TlsFiles> tls;  ///< Its `ca` may be empty.
  std::string token;  ///< The bearer token that callers must send; empty if there is none.
  std::vector<std::string> hosts;         ///< Additional names to accept in the Host header.
  std::vector<std::string> cors_origins;  ///< The sites whose pages may call; "*" is any site.
  std::uint64_t threads = 1;  ///< How many tables, images or texts are predicted at once.
  bool logs_requests = false;
  bool monitors_inputs = true;
};

}  // namespace gradmill::model_server
