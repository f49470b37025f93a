#include "client/commands/serve_command.h"

#include <poll.h>
#include <unistd.h>

#include <filesystem>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/program/child_process.h"
#include "base/program/exit_code.h"
#include "client/adapter/thrift_channel.h"
#include "client/commands/log_pipe.h"
#include "client/files/local_file.h"
#include "client/link/lookups.h"
#include "client/report/console.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "model/exchange/model_format.h"
#include "model/signature.h"
#include "protocol/backbone_info.h"
#include "protocol/model_name.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

struct ModelServerOptions {
  std::string file;
  std::string name;
  Address address;
  std::string http_hosts;
};

/// Returns empty values for the environment variables that configure servers. They describe a real
/// cluster, whose database the private servers must not open.
std::vector<std::string> cleared_server_variables() {
  std::vector<std::string> cleared;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view entry = *variable;
    if (entry.starts_with("GRADMILL_COORDINATOR_") || entry.starts_with("GRADMILL_NODE_")) {
      cleared.emplace_back(entry.substr(0, entry.find('=') + 1));
    }
  }
  return cleared;
}

/// A coordinator or compute node that runs as a child process.
class PrivateServer {
 public:
  /// Starts the program `name`.
  PrivateServer(const std::string& name, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), program::sibling_executable(name));
    process_.emplace(std::move(arguments), log_.take_write_end(), cleared_server_variables());
  }

  /// Skips the log up to `announcement` and returns the rest of that line. If the server exits
  /// instead, throws its last message.
  std::string wait_for(std::string_view announcement) {
    std::string message = "the server exited during start-up";
    while (const std::optional<std::string> line = log_.next_line()) {
      message = line->substr(line->find(' ') + 1);  // Drops the program's name.
      if (message.starts_with(announcement)) {
        return message.substr(announcement.size());
      }
    }
    throw Error(process_->wait() == program::kUsage ? ErrorCode::kInvalidInput : ErrorCode::kFailed,
                message);
  }

  /// Prints the warnings and errors that the server logs within a short wait. Throws Error(kFailed)
  /// if the server has exited.
  void check(const Console& console) const {
    constexpr int kLogWaitMs = 50;
    pollfd readable = {log_.read_end(), POLLIN, 0};
    while (!console.interrupted && ::poll(&readable, 1, kLogWaitMs) > 0) {
      const std::optional<std::string> line = log_.next_line();
      if (!line && !console.interrupted) {
        throw Error(ErrorCode::kFailed, "a process of the server exited unexpectedly");
      }
      if (line && line->find(" info ") == std::string::npos) {
        console.print_line(*line);
      }
    }
  }

 private:
  LogPipe log_;
  std::optional<program::ChildProcess> process_;
};

/// Reads and validates a model file, and converts it to the registry's format.
Blob read_model_to_serve(const std::string& path) {
  if (std::error_code failure; !std::filesystem::is_regular_file(path, failure)) {
    throw Error(ErrorCode::kNotFound,
                "there is no model file " + quoted_name(path) +
                    "; give the path of a .safetensors or .npz file");
  }
  const formats::ModelFile file = exchange::read_model_file(path);
  static_cast<void>(model::Signature::of(file, path));
  const SharedBytes bytes = formats::encode_model_file(file);
  return {{sha256(*bytes), bytes->size()}, bytes};
}

ServedModel register_as_champion(CoordinatorClient& link,
                                 const std::string& name,
                                 const Blob& file) {
  link.call_with_blob(file, &Service::importModel, [&](auto& rpc_request) {
    rpc_request.model = name;
    rpc_request.file = wire::to_wire(file.ref);
  });
  ServedModel served = find_served_model(link, name);
  if (served.is_fallback) {  // The registry does not promote a model with a quality warning.
    link.call(&Service::promoteModel, [&](auto& rpc_request) {
      rpc_request.reference = version_reference(name, served.version);
      rpc_request.alias_name = kChampion;
      rpc_request.force = true;
    });
  }
  return served;
}

/// Returns whether the node has joined. Throws Error(kInvalidInput) if it cannot run the model.
bool is_ready_to_serve(CoordinatorClient& link, const ServedModel& served) {
  const std::vector<wire::NodeStatus> nodes = find_nodes(link);
  if (nodes.empty() || nodes.front().state != wire::NodeState::ALIVE) {
    return false;
  }
  if (served.backbone && nodes.front().runtime.empty()) {
    throw invalid_input("the model has a pretrained network; run " +
                        std::string(kInstallPretrained));
  }
  return true;
}

void announce_model(const std::string& url,
                    const std::string& name,
                    const Console& console,
                    Format format) {
  if (format == Format::kJson) {
    write_json(console.out, {{"url", url}, {"model", name}});
  } else {
    console.out << url << '\n' << std::flush;
  }
  console.print_line("REST:           POST ", url, "/api/v1/predictions?model=", name);
  console.print_line("Open Inference: POST ", url, "/v2/models/", name, "/infer");
  console.print_line("API reference:  ", url, "/docs");
  console.notify("listening on ", url.substr(url.rfind('/') + 1));
}

void serve_model_file(const ModelServerOptions& options, const Console& console, Format format) {
  Blob file = read_model_to_serve(options.file);
  const StagingDirectory state;
  std::vector<std::string> arguments = {
      "0",
      "load-balancing",
      "--insecure",
      "--http-inference-only",
      "--http=" + options.address.text(),
      "--state-dir=" + std::filesystem::absolute(state.path()).string()};
  if (!options.http_hosts.empty()) {
    arguments.push_back("--http-hosts=" + options.http_hosts);
  }
  PrivateServer coordinator("coordinator", std::move(arguments));
  const std::string url = coordinator.wait_for("inference API at ");
  const std::string address = coordinator.wait_for("listening on ");

  const auto channel = make_thrift_channel(parse_address(address).value(), std::nullopt, {});
  const std::unique_ptr<RetryTimer> timer = make_retry_timer();
  CoordinatorClient link(
      *channel, *timer, {.timeout = std::chrono::seconds(5), .notify = [](const std::string&) {}});
  const ServedModel served = register_as_champion(link, options.name, std::exchange(file, {}));

  // The node starts last, so that readiness probes succeed only once the model is available.
  PrivateServer node("compute_node",
                     {"0", "0", "--threads=1", "--join=" + address, "--same-account-only"});
  node.wait_for("listening on ");
  for (bool is_announced = false; !console.interrupted;) {
    if (!is_announced && is_ready_to_serve(link, served)) {
      announce_model(url, options.name, console, format);
      is_announced = true;
    }
    coordinator.check(console);
    node.check(console);
  }
}

}  // namespace

std::optional<Request> parse_serve(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " serve",
      "Serve a model file by REST and the Open Inference Protocol until Ctrl-C.");
  line.positional("<file>", "model file (.safetensors or .npz)")
      .option("--name", "NAME", std::nullopt, "model name in requests (default: the file's name)")
      .option("--host", "HOST", "127.0.0.1", "address to listen on")
      .option("--port", "PORT", "8080", "HTTP port; 0 picks a free port")
      .option("--http-hosts", "LIST", "", "additional accepted Host names, e.g. of a reverse proxy")
      .flag("--insecure", "allow a --host that other machines can reach, without authentication");
  add_format_option(line);
  const std::optional<program::Arguments> given = line.parse(words);
  if (!given) {
    return std::nullopt;
  }
  const std::filesystem::path file = given->text("<file>");
  const ModelServerOptions options = {
      .file = file.string(),
      .name = given->given("--name") ? given->text("--name") : file.stem().string(),
      .address = {given->host("--host"),
                  static_cast<std::uint16_t>(given->integer("--port", 0, 65'535))},
      .http_hosts = given->text("--http-hosts")};
  try {
    check_model_name(options.name);
  } catch (const Error& error) {
    throw invalid_input(std::string(error.what()) + "; choose another with --name");
  }
  if (!is_loopback(options.address.host) && !given->flag("--insecure")) {
    throw invalid_input("--host: other machines can reach " +
                        program::in_quotes(options.address.host) +
                        ", and serve has no TLS or authentication; add --insecure on a network "
                        "that you trust, or use gradmill up --host");
  }
  QueryRequest request;
  request.is_local = true;
  request.format = read_format(*given);
  request.execute = [options](CoordinatorClient&, const Console& console, Format format) {
    serve_model_file(options, console, format);
  };
  return request;
}

}  // namespace gradmill::client
