#include "client/commands/user_commands.h"

#include <array>
#include <vector>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/report/figures.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "program/password_prompt.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

constexpr const char* kUser = "<user>";
constexpr std::array<std::string_view, 3> kRoles = {"viewer", "operator", "admin"};
constexpr const char* kRolesHelp =
    "viewer (looks, predicts), operator (also trains) or admin (also users)";
constexpr const char* kPasswordHelp =
    "The password is asked for at a terminal, and else is the first line of stdin.\n";

wire::UserRole::type role_in(const program::Arguments& given, const char* name) {
  return given.given(name)
             ? wire::from_json<wire::User>({{"role", given.choice(name, kRoles)}}).role
             : wire::UserRole::UNKNOWN;
}

program::CommandLine user_line(const std::string& verb, const char* purpose) {
  program::CommandLine line(program_name() + " user " + verb, purpose);
  line.positional(kUser, "the name to sign in by");
  return line;
}

using UserChange = wire::User (*)(const program::Arguments& given,
                                  CoordinatorClient& link,
                                  const Console& console);

/// `done` says what has become of the user.
std::optional<Request> parse_user_change(program::CommandLine line,
                                         const std::vector<std::string>& words,
                                         const char* done,
                                         UserChange change) {
  AskRequest request;
  const std::optional<program::Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.ask = [=](CoordinatorClient& link, const Console& console, Format format) {
    const wire::User user = change(*given, link, console);
    if (format == Format::kJson) {
      write_json(console.out, wire::to_json(user));
    } else {
      console.out << user.name << " (" << wire::word_of(user.role) << "): " << done << '\n';
    }
  };
  return request;
}

std::optional<Request> parse_user_add(const std::vector<std::string>& words) {
  program::CommandLine line =
      user_line("add", "Adds a user. From the first on, the page and the HTTP API ask who calls.");
  line.option("--role", "ROLE", std::nullopt, kRolesHelp)
      .values(kRoles)
      .epilogue(
          std::string("Without --role the first user is an admin, and others are viewers.\n") +
          kPasswordHelp);
  return parse_user_change(line, words, "added", [](auto& given, auto& link, auto& console) {
    return link.call(&Service::addUser, [&](auto& ask) {
      ask.name = given.text(kUser);
      ask.role = role_in(given, "--role");
      ask.password = program::read_new_password(console.err, console.interrupted);
    });
  });
}

std::optional<Request> parse_user_role(const std::vector<std::string>& words) {
  program::CommandLine line = user_line("role", "Gives a user another role, at once.");
  line.positional("<role>", kRolesHelp).values(kRoles);
  return parse_user_change(line, words, "changed", [](auto& given, auto& link, auto& /*console*/) {
    return link.call(&Service::changeUser, [&](auto& ask) {
      ask.name = given.text(kUser);
      ask.role = role_in(given, "<role>");
    });
  });
}

std::optional<Request> parse_user_password(const std::vector<std::string>& words) {
  return parse_user_change(
      user_line("password", "Gives a user another password, and ends his sessions.")
          .epilogue(kPasswordHelp),
      words,
      "changed",
      [](auto& given, auto& link, auto& console) {
        return link.call(&Service::changeUser, [&](auto& ask) {
          ask.name = given.text(kUser);
          ask.__set_password(program::read_new_password(console.err, console.interrupted));
        });
      });
}

std::optional<Request> parse_user_delete(const std::vector<std::string>& words) {
  return parse_user_change(user_line("delete", "Deletes a user, with his sessions and tokens."),
                           words,
                           "deleted",
                           [](auto& given, auto& link, auto& /*console*/) {
                             return link.call(&Service::deleteUser,
                                              [&](auto& ask) { ask.name = given.text(kUser); });
                           });
}

void list_users(CoordinatorClient& link, const Console& console, Format format) {
  const wire::ListUsersResponse all = link.call(&Service::listUsers);
  if (format == Format::kJson) {
    return write_json(console.out, wire::to_json(all));
  }
  Table table = {{"USER"}, {"ROLE"}, {"CREATED"}};
  for (const wire::User& user : all.users) {
    table.add({user.name, wire::word_of(user.role), local_time_text(user.created)});
  }
  table.write(console.out);
}

std::optional<Request> parse_user_list(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " user list",
                            "Lists the users of the page and the HTTP API.");
  AskRequest request;
  request.ask = list_users;
  return parse_common(line, words, request) ? std::optional<Request>(request) : std::nullopt;
}

}  // namespace

std::span<const Verb> user_verbs() {
  static const std::array<Verb, 5> verbs = {{
      {"list", "ls", "list", "who may sign in at the page", parse_user_list},
      {"add", "", "add NAME [--role ROLE]", "one more of them", parse_user_add},
      {"role", "", "role NAME ROLE", "viewer, operator or admin", parse_user_role},
      {"password", "", "password NAME", "a new one", parse_user_password},
      {"delete", "rm", "delete NAME", "with his sessions and tokens", parse_user_delete},
  }};
  return verbs;
}

}  // namespace gradmill::client
