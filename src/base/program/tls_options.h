// TLS options shared by the client and the servers.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "base/program/arguments.h"
#include "base/tls_files.h"

namespace gradmill::program {

/// Adds --tls-cert, --tls-key and --tls-ca with the given default paths.
void add_tls_options(CommandLine& line, const TlsFiles& defaults);
/// Returns the certificate, key and CA paths, or std::nullopt if none is set. Throws
/// Error(kInvalidInput) if only some of the three are set.
[[nodiscard]] std::optional<TlsFiles> read_tls_options(const Arguments& arguments);

/// Adds --tls-coordinators, the certificate names that a client or node accepts as coordinators.
void add_coordinators_option(CommandLine& line);

/// Adds a server's TLS options: --tls-cert, --tls-key, --tls-ca and --insecure.
void add_server_tls_options(CommandLine& line);

/// Reads the TLS paths of a server that listens on `host`, like read_tls_options().
///
/// Also throws Error(kInvalidInput) if `host` is not a loopback address and neither TLS nor
/// --insecure is set, if both are set, or if one of the `dependent` options is used without TLS.
[[nodiscard]] std::optional<TlsFiles> read_server_tls_options(
    const Arguments& arguments,
    const std::string& host,
    std::initializer_list<const char*> dependent);

}  // namespace gradmill::program
