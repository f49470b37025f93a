#include "client/commands/user_commands.h"

#include <array>
#include <vector>

#include "base/error.h"
#include "base/program/password_prompt.h"
#include "client/commands/token_commands.h"
#include "client/report/console.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/sdk/link/coordinator_client.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

constexpr const char* kUser = "<user>";
constexpr std::array<std::string_view, 3> kRoles = {"viewer", "operator", "admin"};
constexpr const char* kRolesHelp =
    "viewer (read, predict), operator (also train) or admin (also manage users)";
constexpr const char* kPasswordHelp =
    "Prompts for the password on a terminal; otherwise reads the first line of stdin.\n";

wire::UserRole::type role_in(const program::Arguments& given, const char* name) {
  return given.given(name)
             ? wire::from_json<wire::User>({{"role", given.choice(name, kRoles)}}).role
             : wire::UserRole::UNKNOWN;
}

program::CommandLine user_line(const std::string& verb, const char* purpose) {
  program::CommandLine line(program_name() + " user " + verb, purpose);
  line.positional(kUser, "user name");
  return line;
}

using UserChange = wire::User (*)(const program::Arguments& given,
                                  CoordinatorClient& link,
                                  const Console& console);

/// Parses a command that modifies a user. `done` is printed on success, for example "added".
std::optional<Request> parse_user_change(program::CommandLine line,
                                         const std::vector<std::string>& words,
                                         const char* done,
                                         UserChange change) {
  QueryRequest request;
  const std::optional<program::Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.execute = [=](CoordinatorClient& link, const Console& console, Format format) {
    const wire::User user = change(*given, link, console);
    if (format == Format::kJson) {
      write_json(console.out, wire::to_json(user));
    } else {
      console.out << user.name << " (" << wire::enum_name(user.role) << "): " << done << '\n';
    }
  };
  return request;
}

std::optional<Request> parse_user_add(const std::vector<std::string>& words) {
  program::CommandLine line =
      user_line("add", "Create a user. Once a user exists, authentication is required.");
  line.option("--role", "ROLE", std::nullopt, kRolesHelp)
      .values(kRoles)
      .epilogue(
          std::string("Without --role the first user is an admin, and others are viewers.\n") +
          kPasswordHelp);
  return parse_user_change(line, words, "added", [](auto& given, auto& link, auto& console) {
    return link.call(&Service::addUser, [&](auto& rpc_request) {
      rpc_request.name = given.text(kUser);
      rpc_request.role = role_in(given, "--role");
      rpc_request.password = program::read_new_password(console.err, console.interrupted);
    });
  });
}

/// Lists the logins that `user` may still hold after losing a role.
void report_remaining_logins(const std::string& user,
                             CoordinatorClient& link,
                             const Console& console) try {
  const std::vector<wire::Credential> logins = link.call(&Service::listCredentials).logins;
  warn_of_unowned_logins(logins, console);
  for (const wire::Credential& login : logins) {
    if (login.created_by == user && login.user != user) {
      console.notify(login.name,
                     " of ",
                     login.user,
                     " (",
                     login.description,
                     ") came from a token that ",
                     user,
                     " created, and stays valid");
    }
  }
} catch (const Error&) {
  return;  // The cluster issues no logins, or the caller is no longer an admin.
}

std::optional<Request> parse_user_role(const std::vector<std::string>& words) {
  program::CommandLine line = user_line("role", "Change a user's role immediately.");
  line.positional("<role>", kRolesHelp).values(kRoles);
  return parse_user_change(line, words, "changed", [](auto& given, auto& link, auto& console) {
    wire::User changed = link.call(&Service::changeUser, [&](auto& rpc_request) {
      rpc_request.name = given.text(kUser);
      rpc_request.role = role_in(given, "<role>");
    });
    if (changed.role != wire::UserRole::ADMIN) {
      report_remaining_logins(changed.name, link, console);
    }
    return changed;
  });
}

std::optional<Request> parse_user_password(const std::vector<std::string>& words) {
  return parse_user_change(
      user_line("password", "Change a user's password and end their sessions.")
          .epilogue(kPasswordHelp),
      words,
      "changed",
      [](auto& given, auto& link, auto& console) {
        return link.call(&Service::changeUser, [&](auto& rpc_request) {
          rpc_request.name = given.text(kUser);
          rpc_request.__set_password(program::read_new_password(console.err, console.interrupted));
        });
      });
}

wire::User delete_user(const program::Arguments& given,
                       CoordinatorClient& link,
                       const Console& console) {
  wire::User deleted = link.call(&Service::deleteUser,
                                 [&](auto& rpc_request) { rpc_request.name = given.text(kUser); });
  console.notify(
      "the logins, sessions and API tokens of ", deleted.name, " are revoked; their jobs continue");
  report_remaining_logins(deleted.name, link, console);
  return deleted;
}

std::optional<Request> parse_user_delete(const std::vector<std::string>& words) {
  return parse_user_change(
      user_line("delete", "Delete a user, and revoke their sessions, tokens and logins."),
      words,
      "deleted",
      delete_user);
}

void list_users(CoordinatorClient& link, const Console& console, Format format) {
  const wire::ListUsersResponse all = link.call(&Service::listUsers);
  if (format == Format::kJson) {
    return write_json(console.out, wire::to_json(all));
  }
  Table table = {{"USER"}, {"ROLE"}, {"CREATED"}};
  for (const wire::User& user : all.users) {
    table.add({user.name, wire::enum_name(user.role), local_time_text(user.created)});
  }
  table.write(console.out);
}

std::optional<Request> parse_user_list(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " user list", "List the users and their roles.");
  QueryRequest request;
  request.execute = list_users;
  return parse_common(line, words, request) ? std::optional<Request>(request) : std::nullopt;
}

}  // namespace

std::span<const Command> user_verbs() {
  static const std::array<Command, 5> verbs = {{
      {"list", "ls", "list", "List users", parse_user_list},
      {"add", "", "add NAME [--role ROLE]", "Create a user", parse_user_add},
      {"role", "", "role NAME ROLE", "Change a user's role", parse_user_role},
      {"password", "", "password NAME", "Change a user's password", parse_user_password},
      {"delete", "rm", "delete NAME", "Delete a user", parse_user_delete},
  }};
  return verbs;
}

}  // namespace gradmill::client
