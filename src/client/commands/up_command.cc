#include "client/commands/up_command.h"

#include <fcntl.h>

#include <array>
#include <filesystem>
#include <list>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/processors.h"
#include "base/program/arguments.h"
#include "base/program/child_process.h"
#include "base/program/thread_options.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "net/rpc/listener.h"

namespace gradmill::client {
namespace {

/// Returns the requested port, or else the default port, or "0" (any) if the default is in use.
std::string port_or(const std::optional<std::uint16_t>& requested, std::uint16_t default_port) try {
  return std::to_string(requested ? *requested : rpc::Listener({"127.0.0.1", default_port}).port());
} catch (const Error&) {
  return "0";
}

std::vector<std::string> coordinator_arguments(const UpRequest& request) {
  // Nodes get new ports on each run, so the nodes of the previous run never come back.
  std::vector<std::string> words = {program::sibling_executable("coordinator"),
                                    port_or(request.port, 9000),
                                    "load-balancing",
                                    "--http",
                                    port_or(request.http_port, 9080),
                                    "--forget-joined"};
  if (!request.state_directory.empty()) {
    words.insert(words.end(), {"--state-dir", std::filesystem::absolute(request.state_directory)});
  }
  return words;
}

/// Starts the compute nodes and divides the cores among them. Their logs are discarded, because the
/// coordinator logs their state changes.
std::list<program::ChildProcess> start_nodes(int requested, const std::string& coordinator) {
  // The nodes inherit OMP_NUM_THREADS, so each slot occupies that many cores.
  const int total_slots = std::max(1, usable_processors() / program::omp_num_threads().value_or(1));
  const int count = requested > 0 ? requested : std::min(total_slots, 4);
  const Descriptor discarded(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  std::list<program::ChildProcess> nodes;
  for (int n = 0; n < count; ++n) {
    const std::string slots = std::to_string(std::clamp((total_slots + n) / count, 1, 64));
    nodes.emplace_back(std::vector<std::string>{program::sibling_executable("compute_node"),
                                                "0",
                                                "0",
                                                "--name",
                                                fmt::format("local-{}", n + 1),
                                                "--slots",
                                                slots,
                                                "--join",
                                                coordinator,
                                                "--same-account-only",
                                                "--enable-fault-injection"},
                       discarded);
  }
  return nodes;
}

/// Reads a line without its newline. Returns nullopt at end of file.
std::optional<std::string> next_line(const Descriptor& pipe) {
  std::string line;
  for (char byte = 0; ::read(pipe.get(), &byte, 1) == 1; line += byte) {
    if (byte == '\n') {
      return line;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Request> parse_up(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " up",
      "Run a local cluster (a coordinator, compute nodes and the web UI) until Ctrl-C.");
  line.option("--http", "PORT", std::nullopt, "web UI port (default: 9080, or a free port)")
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
  UpRequest request;
  const std::optional<program::Arguments> given = parse_local_or_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  const auto port = [&](const char* name) {
    return given->given(name)
               ? std::optional(static_cast<std::uint16_t>(given->integer(name, 0, 65'535)))
               : std::nullopt;
  };
  if (request.tls || (!request.is_local && !is_loopback(request.coordinators.front().host))) {
    throw invalid_input(
        "up listens only on localhost, without TLS; remove --tls-* and --coordinator (or their "
        "environment variables), or run: coordinator --http");
  }
  request.http_port = port("--http");
  request.port = request.is_local || given->given("--port") ? port("--port")
                                                            : request.coordinators.front().port;
  request.nodes = given->given("--nodes") ? static_cast<int>(given->integer("--nodes", 1, 64)) : 0;
  request.state_directory = given->text("--state-dir");
  request.opens_browser = !given->flag("--no-open");
  return request;
}

int run(const UpRequest& request, CoordinatorClient& /*link*/, const Console& console) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    throw OutOfResources("cannot create a pipe: too many open files");
  }
  const Descriptor log(ends[0]);
  program::ChildProcess coordinator(coordinator_arguments(request), Descriptor(ends[1]));
  std::list<program::ChildProcess> nodes;
  {
    const std::stop_callback on_stop(console.stop, [&] { coordinator.terminate(); });
    std::string web_ui_url;
    while (const std::optional<std::string> line = next_line(log)) {
      console.print_line(*line);
      const std::string last_word = line->substr(line->rfind(' ') + 1);
      if (line->starts_with("coordinator: web UI at ")) {
        web_ui_url = last_word;
      } else if (line->starts_with("coordinator: listening on ")) {
        nodes = start_nodes(request.nodes, last_word);
        if (request.format == Format::kJson) {
          write_json(console.out, {{"page", web_ui_url}, {"coordinator", last_word}});
        } else {
          console.out << web_ui_url << '\n' << std::flush;
        }
        console.notify(
            "open this URL in a browser; press Ctrl-C to stop; in other terminals, set "
            "GRADMILL_COORDINATOR=",
            last_word);
        if (request.opens_browser) {
          program::open_in_browser(web_ui_url);
        }
      }
    }
  }
  return coordinator.wait();
}

}  // namespace gradmill::client
