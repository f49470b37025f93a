#include "base/program/tls_options.h"

#include <array>
#include <utility>

#include "base/error.h"

namespace gradmill::program {
namespace {

constexpr std::array<std::pair<const char*, std::string TlsFiles::*>, 3> kOptions = {{
    {"--tls-cert", &TlsFiles::cert},
    {"--tls-key", &TlsFiles::key},
    {"--tls-ca", &TlsFiles::ca},
}};

}  // namespace

void add_tls_options(CommandLine& line, const TlsFiles& defaults) {
  line.option("--tls-cert", "FILE", defaults.cert, "certificate in PEM format; enables TLS")
      .option("--tls-key", "FILE", defaults.key, "private key; must be readable only by its owner")
      .option("--tls-ca", "FILE", defaults.ca, "CA certificate used to verify peers");
}

void add_coordinators_option(CommandLine& line) {
  line.option(
      kCoordinatorsOption, "LIST", "coordinator", "certificate names accepted as coordinators");
}

std::optional<TlsFiles> read_tls_options(const Arguments& arguments) {
  TlsFiles files;
  const char* given = nullptr;
  const char* missing = nullptr;
  for (const auto& [option, file] : kOptions) {
    files.*file = arguments.text(option);
    ((files.*file).empty() ? missing : given) = option;
  }
  if (given == nullptr) {
    return std::nullopt;
  }
  if (missing != nullptr) {
    throw invalid_input(std::string(missing) +
                        " is missing; TLS needs --tls-cert, --tls-key and "
                        "--tls-ca");
  }
  return files;
}

void add_server_tls_options(CommandLine& line) {
  add_tls_options(line, {});
  line.flag(
      "--insecure",
      "allow other machines and accounts without TLS; anyone who can connect has full control");
}

std::optional<TlsFiles> read_server_tls_options(const Arguments& arguments,
                                                const std::string& host,
                                                std::initializer_list<const char*> dependent) {
  std::optional<TlsFiles> files = read_tls_options(arguments);
  const bool insecure = arguments.flag("--insecure");
  if (files && insecure) {
    throw invalid_input("--insecure cannot be used with --tls-cert");
  }
  for (const char* const option : dependent) {
    if (!files && arguments.given(option)) {
      throw invalid_input(std::string(option) + " requires --tls-cert");
    }
  }
  if (!files && !insecure && !is_loopback(host)) {
    throw invalid_input(
        "--host: other machines can reach " + in_quotes(host) +
        ", and without TLS they would have full control; use --tls-cert, "
        "--tls-key and --tls-ca, or --insecure on a network that you trust; for automatic "
        "certificates, give the coordinator --auto-tls and its nodes --token");
  }
  return files;
}

}  // namespace gradmill::program
