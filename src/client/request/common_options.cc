#include "client/request/common_options.h"

#include <array>
#include <cstdint>
#include <string_view>

#include "base/environment.h"
#include "base/error.h"
#include "base/formats/text.h"
#include "base/program/tls_options.h"
#include "base/random_id.h"
#include "client/sdk/login/login.h"
#include "client/sdk/login/own_cluster.h"
#include "protocol/model_name.h"

namespace gradmill::client {
namespace {

constexpr std::array<std::string_view, 2> kFormats = {"text", "json"};

/// Returns the value of an environment variable, or "" if it is unset.
std::string environment(const char* name) { return environment_variable(name).value_or(""); }

TlsFiles tls_from_environment() {
  return {environment("GRADMILL_TLS_CERT"),
          environment("GRADMILL_TLS_KEY"),
          environment("GRADMILL_TLS_CA")};
}

std::vector<Address> read_coordinators(const program::Arguments& arguments) {
  try {
    return arguments.addresses("--coordinator");
  } catch (const Error&) {
    if (arguments.given("--coordinator")) {
      throw;
    }
    const std::string& value = arguments.text("--coordinator");
    throw invalid_input(
        std::string(kCoordinatorVariable) + ": " + program::in_quotes(value) + " is not " +
        (!value.contains(',') ? "HOST:PORT" : "a list of distinct HOST:PORT addresses"));
  }
}

}  // namespace

std::string default_coordinator() {
  if (const std::optional<std::string> variable = environment_variable(kCoordinatorVariable)) {
    return *variable;
  }
  const std::string login = chosen_login_address();
  return login.empty() ? find_own_cluster().value_or(OwnCluster()).address : login;
}

void add_coordinator_option(program::CommandLine& line) {
  line.option("--coordinator",
              "HOST:PORT",
              default_coordinator(),
              "coordinator address, or a comma-separated list (environment: GRADMILL_COORDINATOR)");
}

void add_local_option(program::CommandLine& line) {
  line.flag("--local", "use no cluster, despite a login, gradmill up or GRADMILL_COORDINATOR");
}

void add_format_option(program::CommandLine& line) {
  line.option("--format", "text|json", "text", "output format").values(kFormats);
}

Format read_format(const program::Arguments& arguments) {
  return arguments.choice("--format", kFormats) == "json" ? Format::kJson : Format::kText;
}

void add_common_options(program::CommandLine& line) {
  add_format_option(line);
  line.option("--reconnect-timeout",
              "TIME",
              "60s",
              "how long to retry if the coordinator stops responding; 0s disables retries");
  program::add_tls_options(line, tls_from_environment());
  program::add_coordinators_option(line);
}

bool is_local(const program::Arguments& arguments) {
  return !arguments.given("--coordinator") &&
         (arguments.flag("--local") || !arguments.has("--coordinator"));
}

void read_cluster(const program::Arguments& arguments, CommonRequest& request) {
  if (arguments.flag("--local") && arguments.given("--coordinator")) {
    throw_conflict("--local", "--coordinator");
  }
  request.is_local = is_local(arguments);
  request.coordinators = request.is_local ? std::vector<Address>() : read_coordinators(arguments);
  if (arguments.flag("--local") || arguments.given("--coordinator") ||
      environment_variable(kCoordinatorVariable)) {
    request.choice = ClusterChoice::kExplicit;
  } else if (request.is_local) {
    request.choice = ClusterChoice::kNone;
  } else {
    request.choice = arguments.text("--coordinator") == chosen_login_address()
                         ? ClusterChoice::kLogin
                         : ClusterChoice::kUp;
  }
}

void require_cluster(const program::Arguments& arguments, CommonRequest& request) {
  read_cluster(arguments, request);
  require_input(!request.is_local,
                "no cluster found; start one with gradmill up, run gradmill login, or set "
                "--coordinator HOST:PORT or GRADMILL_COORDINATOR");
}

std::string place_of_work(const CommonRequest& request) {
  if (request.is_local) {
    return "on this machine";
  }
  return "on the cluster at " + program::address_list(request.coordinators) +
         (request.choice == ClusterChoice::kUp      ? " (gradmill up)"
          : request.choice == ClusterChoice::kLogin ? " (your login)"
                                                    : "");
}

void read_common_options(const program::Arguments& arguments, CommonRequest& request) {
  request.format = read_format(arguments);
  request.reconnect_timeout = arguments.duration("--reconnect-timeout");
  if (!request.is_server || arguments.given("--tls-ca")) {
    request.tls = program::read_tls_options(arguments);
  } else if (const TlsFiles files = tls_from_environment(); !files.cert.empty()) {
    request.tls = files;
  }
  request.tls_coordinators = arguments.names(kCoordinatorsOption);
}

std::optional<program::Arguments> parse_local_or_common(program::CommandLine& line,
                                                        const std::vector<std::string>& words,
                                                        CommonRequest& request) {
  add_local_option(line);
  add_coordinator_option(line);
  add_common_options(line);
  std::optional<program::Arguments> arguments = line.parse(words);
  if (arguments) {
    read_cluster(*arguments, request);
    read_common_options(*arguments, request);
  }
  return arguments;
}

std::optional<program::Arguments> parse_common(program::CommandLine& line,
                                               const std::vector<std::string>& words,
                                               CommonRequest& request) {
  add_coordinator_option(line);
  add_common_options(line);
  std::optional<program::Arguments> arguments = line.parse(words);
  if (arguments) {
    read_common_options(*arguments, request);
    require_cluster(*arguments, request);
  }
  return arguments;
}

void add_job_argument(program::CommandLine& line) {
  static constexpr std::array<std::string_view, 1> kNames = {kLatestJob};
  line.positional(kJob, "job ID, or 'latest' for the most recent job").values(kNames);
}

void add_version_argument(program::CommandLine& line) {
  line.positional(kModel, "model version: NAME (the champion), NAME@VERSION or NAME@ALIAS");
}

const std::string& read_model_reference(const program::Arguments& arguments) {
  static_cast<void>(parse_model_reference(arguments.text(kModel)));
  return arguments.text(kModel);
}

std::string read_node(const program::Arguments& arguments) {
  const std::string& node = arguments.text(kNode);
  return is_valid_node_name(node) ? node : arguments.address(kNode, "a name or HOST:PORT").text();
}

void add_node_option(program::CommandLine& line) {
  line.option("--node",
              "LIST",
              std::nullopt,
              "use only these nodes: comma-separated names or HOST:PORT addresses");
}

NodeFilter read_node_filter(const program::Arguments& arguments) {
  return arguments.given("--node") ? arguments.names("--node") : NodeFilter();
}

void add_run_options(program::CommandLine& line) {
  line.option("--name", "TEXT", "", "readable name of the run, for lists and the web UI")
      .option("--tags", "LIST", "", "comma-separated tags of the run")
      .option("--note", "TEXT", "", "free-text note about the run");
}

RunInfo read_run_options(const program::Arguments& arguments) {
  RunInfo run = {.name = arguments.text("--name"), .note = arguments.text("--note")};
  if (!arguments.text("--tags").empty()) {
    for (const std::string& tag : arguments.names("--tags")) {
      run.tags.emplace_back(formats::trimmed(tag));
    }
  }
  check_run_info(run);
  return run;
}

void add_job_options(program::CommandLine& line) {
  add_run_options(line);
  line.option("--id", "ID", std::nullopt, "job ID (default: random)")
      .option("--priority", "N", "0", "job priority, -100 to 100; higher is scheduled first")
      .option("--share", "N", "1", "fair-share weight of the job, 1 to 1000");
  add_node_option(line);
}

std::string read_job_id(const program::Arguments& arguments) {
  return arguments.given("--id") ? arguments.text("--id") : "job-" + random_id(8);
}

std::int32_t read_priority(const program::Arguments& arguments) {
  return static_cast<std::int32_t>(
      arguments.signed_integer("--priority", -kPriorityMax, kPriorityMax));
}

std::uint32_t read_job_weight(const program::Arguments& arguments) {
  return static_cast<std::uint32_t>(arguments.integer("--share", 1, kWeightMax));
}

void throw_conflict(const std::string& option, const std::string& other) {
  throw invalid_input(option + " cannot be used with " + other);
}

}  // namespace gradmill::client
