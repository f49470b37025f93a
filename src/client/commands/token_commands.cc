#include "client/commands/token_commands.h"

#include <array>
#include <chrono>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

constexpr std::array<std::string_view, 4> kTokenRoles = {"node", "viewer", "operator", "admin"};

std::optional<Request> parse_token_create(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " token create",
                            "Create a join token, and print the command that uses it.");
  line.option("--role", "ROLE", "node", "node (for join), or viewer, operator or admin (for login)")
      .values(kTokenRoles)
      .option("--ttl", "TIME", "24h", "how long the token can be used")
      .option("--description", "TEXT", "", "note for gradmill token list");
  QueryRequest request;
  const std::optional<program::Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  auto wanted = wire::from_json<wire::CreateJoinTokenRequest>(
      {{"role", given->choice("--role", kTokenRoles)}});
  wanted.seconds = std::chrono::ceil<std::chrono::seconds>(given->duration("--ttl")).count();
  wanted.description = given->text("--description");
  request.execute = [wanted](CoordinatorClient& link, const Console& console, Format format) {
    const wire::NewJoinToken created =
        link.call(&Service::createJoinToken, [&](auto& rpc_request) { rpc_request = wanted; });
    if (format == Format::kJson) {
      return write_json(console.out, wire::to_json(created));
    }
    console.notify(
        created.credential.name, " is valid until ", local_time_text(created.credential.expires));
    console.out << created.command << '\n';
  };
  return request;
}

void print_credentials(CoordinatorClient& link, const Console& console, Format format) {
  const wire::CredentialList all = link.call(&Service::listCredentials);
  if (format == Format::kJson) {
    return write_json(console.out, wire::to_json(all));
  }
  Table table = {{"NAME"}, {"ROLE"}, {"EXPIRES"}, {"FROM TOKEN"}, {"NODE"}, {"DESCRIPTION"}};
  for (const auto* const list : {&all.tokens, &all.logins, &all.nodes}) {
    for (const wire::Credential& credential : *list) {
      table.add({credential.name,
                 wire::enum_name(credential.role),
                 local_time_text(credential.expires),
                 credential.token,
                 credential.node,
                 credential.description});
    }
  }
  table.write(console.out);
}

std::optional<Request> parse_token_list(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " token list",
                            "List the valid join tokens, logins and node certificates.");
  QueryRequest request;
  request.execute = print_credentials;
  return parse_common(line, words, request) ? std::optional<Request>(request) : std::nullopt;
}

std::optional<Request> parse_token_revoke(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " token revoke",
                            "Revoke a join token, a login or a node certificate.");
  line.positional("<credential>", "name from gradmill token list")
      .epilogue("Revoking a token does not affect the machines that have already used it.\n");
  QueryRequest request;
  const std::optional<program::Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.execute = [name = given->text("<credential>")](
                        CoordinatorClient& link, const Console& console, Format format) {
    const wire::Credential revoked =
        link.call(&Service::revokeCredential, [&](auto& rpc_request) { rpc_request.name = name; });
    if (format == Format::kJson) {
      return write_json(console.out, wire::to_json(revoked));
    }
    console.out << revoked.name << ": revoked\n";
  };
  return request;
}

}  // namespace

std::span<const Command> token_subcommands() {
  static const std::array<Command, 3> commands = {{
      {"list", "ls", "list", "List join tokens and certificates", parse_token_list},
      {"create", "", "create [--role ROLE]", "Create a join token", parse_token_create},
      {"revoke", "", "revoke NAME", "Revoke a token or a certificate", parse_token_revoke},
  }};
  return commands;
}

}  // namespace gradmill::client
