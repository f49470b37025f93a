#include "coordinator/command_line/auto_tls_options.h"

#include <initializer_list>
#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

// Certificates have a resolution of one second, and are renewed after a third of their lifetime.
constexpr std::chrono::seconds kCertificateLifetimeMin{3};

void reject_tls_options(const program::Arguments& arguments,
                        std::initializer_list<const char*> options,
                        const std::string& why) {
  for (const char* const option : options) {
    if (arguments.given(option)) {
      throw invalid_input(option + why);
    }
  }
}

std::vector<StaticToken> read_static_tokens(const program::Arguments& arguments) {
  std::vector<StaticToken> tokens;
  for (const auto& [option, role] : {std::pair("--node-token", wire::CredentialRole::NODE),
                                     std::pair("--admin-token", wire::CredentialRole::ADMIN)}) {
    try {
      if (arguments.given(option)) {
        tokens.push_back({pki::parse_join_token(arguments.text(option)), role, option});
      }
    } catch (const Error& error) {
      throw invalid_input(std::string(option) + ": " + error.what());
    }
  }
  if (tokens.size() == 2 && tokens[0].token.secret == tokens[1].token.secret) {
    throw invalid_input("--node-token and --admin-token must differ");
  }
  return tokens;
}

}  // namespace

void add_auto_tls_options(program::CommandLine& line) {
  line.flag("--auto-tls", "enable TLS with the cluster's own CA, and accept join tokens")
      .option("--admin-token-file", "FILE", "", "write a token for gradmill login to this file")
      .option("--admin-token", "TOKEN", "", "a fixed token that logs in as an admin")
      .option("--node-token", "TOKEN", "", "a fixed token with which nodes join")
      .option("--ca-cert", "FILE", "", "root CA for --auto-tls (default: created in the database)")
      .option("--ca-key", "FILE", "", "private key of --ca-cert")
      .option("--certificate-lifetime",
              "TIME",
              "90d",
              "validity of issued certificates, which renew after a third of it");
}

std::optional<AutoTlsOptions> read_auto_tls_options(const program::Arguments& arguments) {
  if (!arguments.flag("--auto-tls")) {
    reject_tls_options(arguments,
                       {"--admin-token-file",
                        "--admin-token",
                        "--node-token",
                        "--ca-cert",
                        "--ca-key",
                        "--certificate-lifetime"},
                       " requires --auto-tls");
    return std::nullopt;
  }
  reject_tls_options(arguments,
                     {"--tls-cert", "--tls-key", "--tls-ca", "--tls-nodes", "--tls-users"},
                     " cannot be used with --auto-tls");
  if (arguments.flag("--insecure")) {
    throw invalid_input("--insecure cannot be used with --auto-tls");
  }
  AutoTlsOptions options{.ca_cert = arguments.text("--ca-cert"),
                         .ca_key = arguments.text("--ca-key"),
                         .admin_token_file = arguments.text("--admin-token-file"),
                         .certificate_lifetime = std::chrono::floor<std::chrono::seconds>(
                             arguments.duration("--certificate-lifetime")),
                         .tokens = read_static_tokens(arguments)};
  if (options.ca_cert.empty() != options.ca_key.empty()) {
    throw invalid_input("--ca-cert and --ca-key must be used together");
  }
  if (options.certificate_lifetime < kCertificateLifetimeMin) {
    throw invalid_input("--certificate-lifetime must be at least 3s");
  }
  return options;
}

}  // namespace gradmill::coordinator
