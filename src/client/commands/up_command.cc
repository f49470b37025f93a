#include "client/commands/up_command.h"

#include <fcntl.h>

#include <array>
#include <filesystem>
#include <list>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/processors.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "program/arguments.h"
#include "program/child_process.h"
#include "rpc/listener.h"

namespace gradmill::client {
namespace {

std::string program_beside(const char* name) {
  return std::filesystem::read_symlink("/proc/self/exe").replace_filename(name);
}

/// The port that was asked for; else the usual one, or any if that is taken.
std::string port_or(const std::optional<std::uint16_t>& asked, std::uint16_t usual) try {
  return std::to_string(asked ? *asked : rpc::Listener({"127.0.0.1", usual}).port());
} catch (const Error&) {
  return "0";
}

std::vector<std::string> coordinator_words(const UpRequest& request) {
  // Nodes of an earlier start had other ports, and are soon forgotten.
  std::vector<std::string> words = {program_beside("coordinator"),
                                    port_or(request.port, 9000),
                                    "load-balancing",
                                    "--http",
                                    port_or(request.http_port, 9080),
                                    "--forget-after",
                                    "20s"};
  if (!request.state_folder.empty()) {
    words.insert(words.end(), {"--state-dir", std::filesystem::absolute(request.state_folder)});
  }
  return words;
}

/// They share the processors. Their logs go nowhere: the coordinator tells what becomes of them.
std::list<program::ChildProcess> start_nodes(int asked, const std::string& coordinator) {
  const int processors = usable_processors();
  const int count = asked > 0 ? asked : std::min(processors, 4);
  const Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  std::list<program::ChildProcess> nodes;
  for (int n = 0; n < count; ++n) {
    const std::string slots = std::to_string(std::clamp((processors + n) / count, 1, 64));
    nodes.emplace_back(std::vector<std::string>{program_beside("compute_node"),
                                                "0",
                                                "0",
                                                "--slots",
                                                slots,
                                                "--join",
                                                coordinator,
                                                "--enable-fault-injection"},
                       nowhere);
  }
  return nodes;
}

/// Without its end; nothing once the writer has ended.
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
      "Runs a coordinator with its page, and nodes for this machine's processors, until Ctrl-C.");
  line.option("--http", "PORT", std::nullopt, "of the page (default 9080, or any if that is taken)")
      .option("--port",
              "PORT",
              std::nullopt,
              "of the coordinator (default: as --coordinator; else 9000, or any)")
      .option("--nodes",
              "N",
              std::nullopt,
              "that share the processors (default: one for each, up to 4)")
      .option("--state-dir",
              "DIR",
              "",
              "where tables, jobs and models stay (default ~/.local/state/gradmill)")
      .flag("--no-open", "do not show the page in a browser");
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
  if (request.tls || (!request.is_local && !is_loopback(request.coordinator.host))) {
    throw invalid_input(
        "up serves this machine alone, without TLS; leave out --tls-* and --coordinator (or their "
        "variables), or run: coordinator --http");
  }
  request.http_port = port("--http");
  request.port =
      request.is_local || given->given("--port") ? port("--port") : request.coordinator.port;
  request.nodes = given->given("--nodes") ? static_cast<int>(given->integer("--nodes", 1, 64)) : 0;
  request.state_folder = given->text("--state-dir");
  request.opens_browser = !given->flag("--no-open");
  return request;
}

int run(const UpRequest& request, CoordinatorClient& /*link*/, const Console& console) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    throw OutOfResources("there are no file descriptors left");
  }
  const Descriptor log(ends[0]);
  program::ChildProcess coordinator(coordinator_words(request), Descriptor(ends[1]));
  std::list<program::ChildProcess> nodes;
  {
    const std::stop_callback on_stop(console.stop, [&] { coordinator.terminate(); });
    std::string page;
    while (const std::optional<std::string> line = next_line(log)) {
      console.say(*line);
      const std::string last_word = line->substr(line->rfind(' ') + 1);
      if (line->starts_with("coordinator: page on ")) {
        page = last_word;
      } else if (line->starts_with("coordinator: listening on ")) {
        nodes = start_nodes(request.nodes, last_word);
        if (request.format == Format::kJson) {
          write_json(console.out, {{"page", page}, {"coordinator", last_word}});
        } else {
          console.out << page << '\n' << std::flush;
        }
        console.tell(
            "open that in a browser; Ctrl-C ends it all; other terminals reach it by "
            "GRADMILL_COORDINATOR=",
            last_word);
        if (request.opens_browser) {
          program::open_in_browser(page);
        }
      }
    }
  }
  return coordinator.wait();
}

}  // namespace gradmill::client
