// --auto-tls and the options that depend on it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/program/arguments.h"
#include "coordinator/access/enrollments.h"

namespace gradmill::coordinator {

struct AutoTlsOptions {
  std::string ca_cert;  ///< A path; empty if the CA is kept in the store.
  std::string ca_key;
  std::string admin_token_file;  ///< May be empty.
  std::chrono::seconds certificate_lifetime{};
  std::vector<StaticToken> tokens;
};

void add_auto_tls_options(program::CommandLine& line);

/// Returns nullopt without --auto-tls. Throws Error(kInvalidInput) naming an invalid option.
[[nodiscard]] std::optional<AutoTlsOptions> read_auto_tls_options(
    const program::Arguments& arguments);

}  // namespace gradmill::coordinator
