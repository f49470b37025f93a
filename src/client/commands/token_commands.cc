#include "client/commands/token_commands.h"

#include <array>
#include <chrono>

#include "base/error.h"
#include "client/report/console.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "client/sdk/link/coordinator_client.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

constexpr std::array<std::string_view, 4> kTokenRoles = {"node", "viewer", "operator", "admin"};

std::optional<Request> parse_token_create(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " token create",
                            "Create a join token, and print the command that uses it.");
  line.option(
          "--user", "NAME", std::nullopt, "create a login token for this user, not a node token")
      .option("--role",
              "ROLE",
              std::nullopt,
              "fail unless the token gets this role: node, or the user's")
      .values(kTokenRoles)
      .option("--ttl", "TIME", "24h", "how long the token can be used")
      .option("--description", "TEXT", "", "note for gradmill token list");
  QueryRequest request;
  const std::optional<program::Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  wire::CreateJoinTokenRequest wanted;
  if (given->given("--role")) {
    wanted.role =
        wire::from_json<wire::Credential>({{"role", given->choice("--role", kTokenRoles)}}).role;
  }
  if (given->given("--user")) {
    wanted.user = given->text("--user");
    require_input(!wanted.user.empty(), "--user needs a name from gradmill user list");
  }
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
  Table table = {{"NAME"},
                 {"USER"},
                 {"ROLE"},
                 {"EXPIRES"},
                 {"CREATED BY"},
                 {"FROM TOKEN"},
                 {"NODE"},
                 {"DESCRIPTION"}};
  table.omit_if_too_wide({"FROM TOKEN", "CREATED BY"});
  for (const auto* const list : {&all.tokens, &all.logins, &all.nodes}) {
    for (const wire::Credential& credential : *list) {
      table.add({credential.name,
                 credential.user,
                 wire::enum_name(credential.role),
                 local_time_text(credential.expires),
                 credential.created_by,
                 credential.token,
                 credential.node,
                 credential.description});
    }
  }
  table.write(console.out);
  warn_of_unowned_logins(all.logins, console);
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

void warn_of_unowned_logins(const std::vector<wire::Credential>& logins, const Console& console) {
  for (const wire::Credential& login : logins) {
    if (login.user.empty()) {
      console.print_line("warning: the login ",
                         login.name,
                         " (",
                         login.description,
                         ") has no owner, so only gradmill token revoke or logout ends it");
    }
  }
}

std::span<const Command> token_subcommands() {
  static const std::array<Command, 3> commands = {{
      {"list", "ls", "list", "List join tokens and certificates", parse_token_list},
      {"create", "", "create [--user NAME]", "Create a join token", parse_token_create},
      {"revoke", "", "revoke NAME", "Revoke a token or a certificate", parse_token_revoke},
  }};
  return commands;
}

}  // namespace gradmill::client
