#include "client/commands/enrollment_commands.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/environment.h"
#include "base/error.h"
#include "base/program/cache_options.h"
#include "base/program/child_process.h"
#include "client/report/console.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/sdk/login/login.h"
#include "net/pki/enrollment.h"
#include "protocol/node_filter.h"

namespace gradmill::client {
namespace {

constexpr const char* kClusterAddress = "<address>";

program::CommandLine enrollment_line(const std::string& verb, const char* purpose) {
  program::CommandLine line(program_name() + " " + verb, purpose);
  line.positional(kClusterAddress, "HOST:PORT of the coordinator, or a comma-separated list")
      .option("--token", "TOKEN", std::nullopt, "join token (environment: GRADMILL_TOKEN)");
  return line;
}

/// The variable is not the option's default, because the help prints defaults.
std::string read_join_token(const program::Arguments& given) {
  return given.given("--token") ? given.text("--token")
                                : environment_variable("GRADMILL_TOKEN").value_or("");
}

/// Each node needs its own certificate, even if machines share a home directory.
std::string default_credentials_directory(std::uint64_t port) {
  const std::optional<std::string> home = xdg_directory("XDG_STATE_HOME", ".local/state");
  if (!home) {
    throw invalid_input("HOME is not set; specify --credentials-dir DIR");
  }
  return fmt::format("{}/gradmill-node/{}-{}", *home, machine_name(), port);
}

std::vector<std::string> joining_node_arguments(const program::Arguments& given) {
  const std::uint64_t port = given.integer("--port", 1, 65'535);
  std::vector<std::string> words = {
      program::sibling_executable("compute_node"),
      std::to_string(port),
      "0",
      "--host=" + given.text("--host"),
      "--join=" + program::address_list(given.addresses(kClusterAddress))};
  for (const char* const option : {"--advertise",
                                   "--name",
                                   "--slots",
                                   "--threads",
                                   "--credentials-dir",
                                   "--cache-dir",
                                   "--cache-size"}) {
    if (given.given(option)) {
      words.push_back(option + ("=" + given.text(option)));
    }
  }
  if (!given.given("--name") && is_valid_node_name(machine_name())) {
    words.push_back("--name=" + machine_name());
  }
  if (!given.given("--credentials-dir")) {
    words.push_back("--credentials-dir=" + default_credentials_directory(port));
  }
  return words;
}

pki::Enrolled enroll_at_any(const std::vector<Address>& coordinators, const pki::JoinToken& token) {
  std::string failures;
  for (const Address& coordinator : coordinators) {
    try {
      return pki::enroll(coordinator, token, pki::Purpose::kClient, login_description());
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnreachable && error.code() != ErrorCode::kUnavailable) {
        throw;
      }
      failures += (failures.empty() ? "" : "; ") + std::string(error.what());
    }
  }
  throw Error(ErrorCode::kUnreachable, failures);
}

/// Returns false after a warning, because users must be able to leave a cluster that is gone.
bool try_revoke_login(const Console& console) try {
  revoke_login();
  return true;
} catch (const Error& error) {
  console.print_line("warning: the old login could not be revoked (",
                     error.what(),
                     "); an admin can do that with gradmill token list and gradmill token revoke");
  return false;
}

void log_in_with_token(const program::Arguments& given, const Console& console, Format format) {
  const std::vector<Address> coordinators = given.addresses(kClusterAddress);
  const std::string token = read_join_token(given);
  if (token.empty()) {
    throw invalid_input(
        "--token is required; an admin can create one with: gradmill token create --user NAME");
  }
  const pki::Enrolled enrolled = enroll_at_any(coordinators, pki::parse_join_token(token));
  const std::string address = program::address_list(coordinators);
  try_revoke_login(console);
  save_login(address, enrolled.credentials, SavedBy::kLogin);
  if (format == Format::kJson) {
    write_json(console.out,
               {{"coordinator", address},
                {"name", enrolled.name},
                {"user", enrolled.user},
                {"role", enrolled.role}});
  } else {
    console.out << "logged in to " << address << " as "
                << (enrolled.user.empty() ? enrolled.role
                                          : enrolled.user + " (" + enrolled.role + ')')
                << '\n';
  }
  if (enrolled.user.empty()) {
    console.notify(
        "this login has no owner; for daily work, run gradmill user add NAME, and log in with "
        "gradmill token create --user NAME");
  }
  if (environment_variable(kCoordinatorVariable).value_or(address) != address) {
    console.print_line("warning: ", kCoordinatorVariable, " overrides the login; unset it");
  }
}

}  // namespace

std::optional<Request> parse_cluster_join(const std::vector<std::string>& words) {
  program::CommandLine line =
      enrollment_line("join", "Run a compute node in a secure cluster until Ctrl-C.");
  line.option("--port", "PORT", "9001", "port to listen on; the coordinator must reach it")
      .option("--host", "HOST", "0.0.0.0", "address to listen on")
      .option("--advertise",
              "HOST[:PORT]",
              std::nullopt,
              "address that the coordinator connects to (default: detected)")
      .option("--name", "NAME", std::nullopt, "node name (default: this machine's name)")
      .option("--threads", "N", std::nullopt, "threads per task (default: OMP_NUM_THREADS, or 1)")
      .option("--slots",
              "N",
              std::nullopt,
              "maximum concurrent tasks (default: cores divided by --threads)")
      .option("--credentials-dir",
              "DIR",
              std::nullopt,
              "directory for the key and certificate (default: in ~/.local/state/gradmill-node)")
      .epilogue("Only the first start needs a token.\n");
  program::add_cache_options(line);
  const std::optional<program::Arguments> given = line.parse(words);
  if (!given) {
    return std::nullopt;
  }
  QueryRequest request;
  request.execute = [given](CoordinatorClient&, const Console&, Format) {
    // Other users can read a process's arguments, but not its environment.
    program::replace_process(joining_node_arguments(*given),
                             {"GRADMILL_NODE_TOKEN=" + read_join_token(*given)});
  };
  return request;
}

std::optional<Request> parse_login(const std::vector<std::string>& words) {
  program::CommandLine line = enrollment_line(
      "login", "Log in to a secure cluster, and make it the default for commands and Python.");
  add_format_option(line);
  const std::optional<program::Arguments> given = line.parse(words);
  if (!given) {
    return std::nullopt;
  }
  QueryRequest request;
  request.format = read_format(*given);
  request.execute = [given](CoordinatorClient&, const Console& console, Format format) {
    log_in_with_token(*given, console, format);
  };
  return request;
}

std::optional<Request> parse_logout(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " logout",
      "Revoke the login and delete its key, so that commands run locally again.");
  add_format_option(line);
  const std::optional<program::Arguments> given = line.parse(words);
  if (!given) {
    return std::nullopt;
  }
  QueryRequest request;
  request.format = read_format(*given);
  request.execute = [](CoordinatorClient&, const Console& console, Format format) {
    const bool revoked = try_revoke_login(console);
    const bool removed = remove_login();
    if (format == Format::kJson) {
      write_json(console.out, {{"was_logged_in", removed}, {"revoked", removed && revoked}});
    } else {
      console.out << (removed ? "logged out\n" : "not logged in\n");
    }
  };
  return request;
}

}  // namespace gradmill::client
