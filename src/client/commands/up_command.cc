#include "client/commands/up_command.h"

#include <chrono>
#include <filesystem>
#include <functional>
#include <list>
#include <mutex>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/environment.h"
#include "base/error.h"
#include "base/processors.h"
#include "base/program/arguments.h"
#include "base/program/child_process.h"
#include "base/program/store_options.h"
#include "base/program/thread_options.h"
#include "client/commands/cluster_bootstrap.h"
#include "client/commands/local_node.h"
#include "client/commands/log_pipe.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/sdk/login/own_cluster.h"
#include "net/rpc/listener.h"

namespace gradmill::client {
namespace {

/// Returns the requested port, or else the default port, or "0" (any) if the default is in use.
std::string port_or(const std::optional<std::uint16_t>& requested, std::uint16_t default_port) try {
  return std::to_string(requested ? *requested : rpc::Listener({"127.0.0.1", default_port}).port());
} catch (const Error&) {
  return "0";
}

std::string host_in_url(const std::string& host) {
  return !host.contains(':') ? host : '[' + host + ']';
}

/// Returns the address to listen on. A public name may resolve to a NAT gateway or, on the machine
/// itself, to a loopback address, so the coordinator listens on all interfaces.
std::string listening_host(const std::string& host) {
  if (is_loopback(host)) {
    return host;
  }
  return !host.contains(':') ? "0.0.0.0" : "::";
}

std::vector<std::string> coordinator_arguments(const UpRequest& request,
                                               const std::optional<ClusterBootstrap>& bootstrap) {
  // Local nodes get new ports on each run, so those of the previous run never come back.
  std::vector<std::string> words = {program::sibling_executable("coordinator"),
                                    port_or(request.port, 9000),
                                    "load-balancing",
                                    "--forget-joined"};
  const std::string http_port = port_or(request.http_port, 9080);
  if (bootstrap) {
    const std::string host = listening_host(request.host);
    words.insert(words.end(),
                 {"--auto-tls",
                  "--host=" + host,
                  "--http=" + host_in_url(host) + ':' + http_port,
                  "--advertise=" + host_in_url(request.host),
                  "--admin-token-file=" + bootstrap->token_file()});
  } else {
    words.push_back("--http=" + http_port);
  }
  if (!request.state_directory.empty()) {
    words.insert(words.end(), {"--state-dir", request.state_directory});
  }
  words.insert(words.end(), request.bucket_options.begin(), request.bucket_options.end());
  return words;
}

std::string local_nodes_directory(const UpRequest& request) {
  if (!request.state_directory.empty()) {
    return request.state_directory + "/local-nodes";
  }
  const std::optional<std::string> home = xdg_directory("XDG_STATE_HOME", ".local/state");
  require_input(home.has_value(),
                "HOME is not set; specify the state directory with --state-dir DIR");
  return *home + "/gradmill/local-nodes";
}

/// The supervised compute nodes.
struct LocalNodes {
  std::function<void(const std::string&)> report;  ///< See LocalNodeOptions.
  std::stop_token stop;
  std::list<LocalNode> running{};

  /// Starts the nodes, divides the cores among them, and waits for them to join. Returns false
  /// after a stop request.
  [[nodiscard]] bool start(const UpRequest& request,
                           const std::string& coordinator,
                           const std::string& token) {
    // The nodes inherit OMP_NUM_THREADS, so each slot occupies that many cores.
    const int slots = std::max(1, usable_processors() / program::omp_num_threads().value_or(1));
    const int count = request.nodes > 0 ? request.nodes : std::min(slots, 4);
    for (int n = 0; n < count; ++n) {
      running.emplace_back(LocalNodeOptions{.name = fmt::format("local-{}", n + 1),
                                            .slots = std::clamp((slots + n) / count, 1, 64),
                                            .coordinator = coordinator,
                                            .token = token,
                                            .directory = local_nodes_directory(request),
                                            .report = report});
    }
    const TimePoint deadline = TimePoint::clock::now() + std::chrono::seconds(30);
    for (LocalNode& node : running) {
      node.await_start(deadline, stop);
    }
    return !stop.stop_requested();
  }
};

void print_local_access(const Console& console,
                        Format format,
                        const std::string& page,
                        const std::string& coordinator) {
  if (format == Format::kJson) {
    write_json(console.out, {{"page", page}, {"coordinator", coordinator}});
  } else {
    console.out << page << '\n' << std::flush;
  }
  console.notify("open this URL in a browser; press Ctrl-C to stop");
  console.notify(default_coordinator() == coordinator
                     ? "your commands now use this cluster, as with "
                     : "this cluster is not your default; to use it, set ",
                 kCoordinatorVariable,
                 '=',
                 coordinator);
}

void print_secure_access(const Console& console,
                         Format format,
                         const std::string& page,
                         const std::string& coordinator,
                         const ClusterAccess& access) {
  if (format == Format::kJson) {
    write_json(console.out,
               {{"page", page},
                {"coordinator", coordinator},
                {"join", access.join_command},
                {"login", access.login_command},
                {"password", access.password}});
  } else {
    console.out << "\nWeb UI: " << page << '\n';
    if (!access.password.empty()) {
      console.out << "  user admin, password " << access.password << " (shown only once)\n";
    }
    console.out << "To add a machine, run there:\n  " << access.join_command << '\n';
    if (!access.login_command.empty()) {
      console.out << "To use the cluster from another machine, as an admin:\n  "
                  << access.login_command << '\n';
    }
    console.out << '\n' << std::flush;
  }
  if (access.login_command.empty()) {
    console.notify(
        "no admin is named admin, so up acts without a user; for a personal login, run gradmill "
        "token create --user NAME");
  }
  console.notify("the tokens are valid for 24 hours; ",
                 access.is_logged_in ? "this account is logged in while the cluster runs"
                                     : "this account stays logged in to another cluster",
                 "; press Ctrl-C to stop");
}

/// What exists only once the coordinator is listening.
struct StartedCluster {
  LocalNodes nodes;
  std::optional<OwnClusterRecord> record{};
};

void finish_cluster_start(const UpRequest& request,
                          const std::optional<ClusterBootstrap>& bootstrap,
                          const std::string& listening,
                          std::string page,
                          StartedCluster& cluster,
                          const Console& console) {
  if (bootstrap) {
    const Address bound = parse_address(listening).value();
    const char* const loopback = bound.host == "::" ? "::1" : "127.0.0.1";
    const Address local = is_loopback(bound.host) ? bound : Address{loopback, bound.port};
    const Address advertised{request.host, bound.port};
    const ClusterAccess access =
        bootstrap->create_access(local, advertised, local_nodes_directory(request));
    if (!cluster.nodes.start(request, local.text(), access.node_token)) {
      return;
    }
    page = "https://" + host_in_url(request.host) + page.substr(page.rfind(':'));
    cluster.record.emplace(OwnCluster{advertised.text(), true, request.state_directory});
    print_secure_access(console, request.format, page, advertised.text(), access);
  } else {
    if (!cluster.nodes.start(request, listening, "")) {
      return;
    }
    cluster.record.emplace(OwnCluster{listening, false, request.state_directory});
    print_local_access(console, request.format, page, listening);
  }
  if (request.opens_browser) {
    program::open_in_browser(page);
  }
}

}  // namespace

std::optional<Request> parse_up(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " up",
      "Run a cluster (a coordinator, compute nodes and the web UI) until Ctrl-C.");
  line.option("--host",
              "HOST",
              std::nullopt,
              "let other machines join over TLS; HOST is this machine's name or IP address")
      .option("--http", "PORT", std::nullopt, "web UI port (default: 9080, or a free port)")
      .option("--port",
              "PORT",
              std::nullopt,
              "RPC port (default: from --coordinator, else 9000 or a free port)")
      .option(
          "--nodes", "N", std::nullopt, "number of compute nodes (default: one per core, up to 4)")
      .option("--state-dir",
              "DIR",
              "",
              "directory for data, jobs and models (default: ~/.local/state/gradmill)")
      .flag("--no-open", "do not open the web UI in a browser");
  program::add_bucket_rule_options(line);
  add_coordinator_option(line);
  add_common_options(line);
  const std::optional<program::Arguments> given = line.parse(words);
  if (!given) {
    return std::nullopt;
  }
  UpRequest request;
  read_cluster(*given, request);
  read_common_options(*given, request);
  const auto port = [&](const char* name) {
    return given->given(name)
               ? std::optional(static_cast<std::uint16_t>(given->integer(name, 0, 65'535)))
               : std::nullopt;
  };
  // A login or another `up` names a cluster to use, which is unrelated to the cluster to start.
  const bool names_coordinator = request.choice == ClusterChoice::kExplicit && !request.is_local;
  const std::vector<Address> named = std::exchange(request.coordinators, {});
  request.host = given->given("--host") ? given->host("--host") : "";
  if (request.host == "0.0.0.0" || request.host == "::") {
    throw invalid_input("--host must be the name or IP address that other machines connect to");
  }
  if (request.tls || (names_coordinator && !is_loopback(named.front().host) &&
                      named.front().host != request.host)) {
    throw invalid_input(
        "up starts its own cluster; remove --tls-* and --coordinator (or their environment "
        "variables), and use --host NAME to let other machines join");
  }
  request.http_port = port("--http");
  request.port = names_coordinator && !given->given("--port") ? named.front().port : port("--port");
  if (!request.host.empty() && !request.port) {
    request.port = 9000;  // Other machines remember the port, so a free port is no substitute.
  }
  request.nodes = given->given("--nodes") ? static_cast<int>(given->integer("--nodes", 1, 64)) : 0;
  if (given->given("--state-dir")) {
    request.state_directory = std::filesystem::absolute(given->text("--state-dir"));
  }
  for (const std::string option : {"--allow-read", "--allow-write"}) {
    if (given->given(option)) {
      request.bucket_options.push_back(option + '=' + given->text(option));
    }
  }
  request.opens_browser = !given->flag("--no-open");
  return request;
}

int run(const UpRequest& request, CoordinatorClient& /*link*/, const Console& console) {
  LogPipe log;
  std::optional<ClusterBootstrap> bootstrap;
  if (!request.host.empty()) {
    bootstrap.emplace();
  }
  program::ChildProcess coordinator(coordinator_arguments(request, bootstrap),
                                    log.take_write_end());
  std::mutex console_mutex;
  const auto report = [&](const std::string& message) {
    const std::lock_guard lock(console_mutex);
    console.notify(message);
  };
  StartedCluster cluster{{report, console.stop}};
  {
    const std::stop_callback on_stop(console.stop, [&] { coordinator.terminate(); });
    std::string web_ui_url;
    while (const std::optional<std::string> line = log.next_line()) {
      if (bootstrap && line->starts_with("coordinator: the web UI rejects all requests")) {
        continue;  // The bootstrap is about to create the first user.
      }
      const std::lock_guard lock(console_mutex);
      console.print_line(*line);
      const std::string last_word = line->substr(line->rfind(' ') + 1);
      if (line->starts_with("coordinator: web UI at ")) {
        web_ui_url = last_word;
      } else if (line->starts_with("coordinator: listening on ")) {
        finish_cluster_start(request, bootstrap, last_word, web_ui_url, cluster, console);
        bootstrap.reset();  // Deletes the admin token.
      }
    }
  }
  for (LocalNode& node : cluster.nodes.running) {
    node.request_stop();  // They shut down in parallel.
  }
  return coordinator.wait();
}

}  // namespace gradmill::client
