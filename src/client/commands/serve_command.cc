#include "client/commands/serve_command.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/environment.h"
#include "base/error.h"
#include "base/event_log.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "base/program/log_options.h"
#include "base/program/process.h"
#include "base/program/thread_options.h"
#include "client/commands/model_source.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/sdk/link/lookups.h"
#include "net/http/message.h"
#include "serving/model_server/model_server.h"

namespace gradmill::client {
namespace {

constexpr const char* kServeTokenVariable = "GRADMILL_SERVE_TOKEN";

struct ServeSettings {
  std::string model;
  bool is_local = false;
  bool stops_on_eof = false;
  std::chrono::milliseconds reload_interval{};
  std::optional<std::string> token_file;
  model_server::ServerOptions server;
};

/// Follows a reference through promotions and rollbacks. `link` and `console` must outlive it.
model_server::ModelSource watch_registered_model(CoordinatorClient& link,
                                                 const std::string& reference,
                                                 const Console& console) {
  using Revision = std::optional<model_server::ModelRevision>;
  return [&link, &console, reference, seen = ServedModel()]() mutable -> Revision {
    try {
      const ServedModel found = find_served_model(link, reference);
      if (found.version == seen.version && found.file == seen.file) {
        return std::nullopt;
      }
      model_server::ModelRevision revision = {
          fetch_model(link, found.file), reference_of(found), found.version};
      seen = found;
      return revision;
    } catch (const Error&) {
      if (console.interrupted && seen.version > 0) {
        return std::nullopt;  // Stopping the server is not a failed reload.
      }
      throw;
    }
  };
}

/// Follows the file that a bare `name` means, until the name is registered. Training then replaces
/// the file with versions that nobody has promoted. `link` and `console` must outlive the source.
model_server::ModelSource watch_unregistered_file(CoordinatorClient& link,
                                                  const std::string& name,
                                                  const std::string& path,
                                                  const Console& console) {
  using Revision = std::optional<model_server::ModelRevision>;
  return [&link,
          &console,
          name,
          file = model_server::watch_model_file(path),
          champion = model_server::ModelSource(),
          pending = Revision()]() mutable -> Revision {
    if (champion) {
      return champion();
    }
    if (Revision changed = file()) {
      pending = std::move(changed);
    }
    if (pending && resolve_model_argument(name, /*is_local=*/false, link).is_champion) {
      pending.reset();
      champion = watch_registered_model(link, name, console);
      return champion();
    }
    return std::exchange(pending, std::nullopt);
  };
}

/// Resolves the model as `predict` does, and completes its names in `settings`.
model_server::ModelSource source_to_serve(ServeSettings& settings,
                                          CoordinatorClient& link,
                                          const Console& console) {
  const ModelArgument found = resolve_model_argument(settings.model, settings.is_local, link);
  const std::optional<std::string> file = found.is_champion ? std::nullopt : found.file;
  const ModelReference reference =
      file ? ModelReference{std::filesystem::path(*file).stem(), 0, std::string(kChampion)}
           : parse_model_reference(settings.model);
  model_server::ServerOptions& server = settings.server;
  server.name = server.name.empty() ? reference.model : server.name;
  server.alias = reference.alias;
  try {
    check_model_name(server.name);
  } catch (const Error& error) {
    throw invalid_input(std::string(error.what()) + "; choose another with --name");
  }
  if (!file) {
    return watch_registered_model(link, settings.model, console);
  }
  return settings.is_local ? model_server::watch_model_file(*file)
                           : watch_unregistered_file(link, settings.model, *file, console);
}

void announce_model(const model_server::ModelServer& server,
                    const std::string& name,
                    const Console& console,
                    Format format) {
  const std::string& url = server.url();
  if (format == Format::kJson) {
    write_json(console.out, {{"url", url}, {"model", name}});
  } else {
    console.out << url << '\n';
  }
  console.out << std::flush;
  // These go through the log, because requests may already be writing to it.
  for (const std::string& line :
       {"serving " + server.origin() + " on this machine",
        "try it:         " + url + '/',
        "predictions:    POST " + url + "/predict",
        "Open Inference: POST " + url + "/v2/models/" + http::percent_encode(name) + "/infer",
        "API reference:  " + url + "/docs"}) {
    log_event({.message = line, .plain = true});
  }
  program::announce_listening(parse_address(url.substr(url.rfind('/') + 1)).value());
}

/// Returns the bearer token from `file` or else the environment, or "" if none is configured. An
/// empty token is an error, because it usually means that a secret was not delivered.
std::string read_serve_token(const std::optional<std::string>& file) {
  constexpr std::size_t kTokenBytesMin = 16;  // The server does not limit guesses.
  constexpr std::size_t kTokenBytesMax = 4096;
  std::optional<std::string> token =
      file ? read_file(*file, kTokenBytesMax) : environment_variable(kServeTokenVariable);
  if (!token) {
    return "";
  }
  token->erase(token->find_last_not_of(" \t\r\n") + 1);
  if (token->size() < kTokenBytesMin ||
      !std::ranges::all_of(*token, [](char c) { return c > ' ' && c <= '~'; })) {
    throw invalid_input(std::string(file ? "--token-file" : kServeTokenVariable) +
                        ": the token must be one word of at least " +
                        std::to_string(kTokenBytesMin) +
                        " ASCII characters; create one "
                        "with: openssl rand -hex 32");
  }
  return *token;
}

std::optional<std::string> token_file_of(const program::Arguments& given) {
  return given.given("--token-file") ? std::optional(given.text("--token-file")) : std::nullopt;
}

void reload_credentials(model_server::ModelServer& server,
                        const std::optional<std::string>& token_file) {
  server.reload_certificate();
  try {
    if (token_file) {
      server.set_token(read_serve_token(token_file));
    }
  } catch (const Error& error) {
    log_event({.level = LogLevel::kError,
               .event = "token_reload_failed",
               .message = std::string(error.what()) + "; keeping the previous token",
               .plain = true});
  }
}

void serve_model(ServeSettings settings,
                 CoordinatorClient& link,
                 const Console& console,
                 Format format) {
  if (settings.stops_on_eof) {
    program::stop_on_end_of_input();
  }
  model_server::ModelSource source = source_to_serve(settings, link, console);
  program::raise_descriptor_limit();
  model_server::ModelServer server(settings.server, std::move(source));
  announce_model(server, settings.server.name, console, format);

  const bool reloads = settings.reload_interval.count() > 0;
  while (!console.stop.stop_requested()) {
    const bool is_hangup = program::wait_for_sighup(
        reloads ? settings.reload_interval : std::chrono::seconds(1), console.stop);
    if (is_hangup) {
      log_event({.event = "reloading", .message = "SIGHUP: reloading", .plain = true});
      reload_credentials(server, settings.token_file);
    }
    server.log_input_warnings();
    if ((reloads || is_hangup) && !console.stop.stop_requested()) {
      server.reload();
    }
  }
  if (!server.stop()) {
    program::exit_immediately(program::kSucceeded);
  }
}

std::vector<std::string> read_cors_origins(const program::Arguments& given) {
  std::vector<std::string> origins = given.names("--cors-origin");
  for (std::string& origin : origins) {
    // Browsers send an origin in lower case, without a slash or a default port.
    origin = http::lower_case(origin.substr(0, origin.find_last_not_of('/') + 1));
    if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) {
      origin.erase(origin.rfind(':'));
    }
    if (origin != "*" &&
        (!origin.contains("://") || std::ranges::count(origin, '/') != 2 || origin.contains('*'))) {
      throw invalid_input("--cors-origin: " + program::in_quotes(origin) +
                          " is neither * nor an origin such as https://example.com");
    }
  }
  return origins;
}

model_server::ServerOptions read_server_options(const program::Arguments& given) {
  model_server::ServerOptions options;
  options.name = given.text("--name");
  options.address = {given.host("--host"),
                     static_cast<std::uint16_t>(given.integer("--port", 0, 65'535))};
  options.token = read_serve_token(token_file_of(given));
  options.threads =
      static_cast<std::uint64_t>(program::read_threads_option(given).value_or(usable_processors()));
  options.logs_requests = given.flag("--access-log");
  options.monitors_inputs = !given.flag("--no-input-monitoring");
  if (given.given("--http-hosts")) {
    options.hosts = given.names("--http-hosts");
  }
  if (given.given("--cors-origin")) {
    options.cors_origins = read_cors_origins(given);
  }
  if (given.given("--tls-cert") != given.given("--tls-key")) {
    throw invalid_input("HTTPS needs both --tls-cert and --tls-key");
  }
  if (given.given("--tls-cert")) {
    options.tls = {given.text("--tls-cert"), given.text("--tls-key"), ""};
  }
  if (!is_loopback(options.address.host) && !given.flag("--insecure") &&
      (options.token.empty() || !options.tls)) {
    throw invalid_input(
        "--host: other machines can reach " + program::in_quotes(options.address.host) +
        ", which requires a token (--token-file or GRADMILL_SERVE_TOKEN) and TLS (--tls-cert and "
        "--tls-key); or add --insecure on a network that you trust");
  }
  return options;
}

program::CommandLine serve_command_line() {
  program::CommandLine line(program_name() + " serve",
                            "Serve one model over HTTP from this machine until Ctrl-C.");
  line.positional(kModel, kModelOrFileHelp)
      .option("--name", "NAME", "", "model name in requests (default: the model's or file's name)")
      .option("--host", "HOST", "127.0.0.1", "address to listen on")
      .option("--port", "PORT", "8080", "HTTP port; 0 picks a free port")
      .option("--token-file",
              "FILE",
              std::nullopt,
              "require the bearer token in FILE (or set GRADMILL_SERVE_TOKEN)")
      .flag("--insecure", "allow a --host that other machines can reach, without a token or TLS")
      .option("--http-hosts", "LIST", "", "additional accepted Host names, e.g. of a reverse proxy")
      .option("--cors-origin", "LIST", "", "web origins that may call the API, or * for any")
      .option("--reload-interval", "TIME", "1s", "how often to look for a new model; 0s is never")
      .option("--threads", "N", std::nullopt, "concurrent large requests (default: all cores)")
      .flag("--no-input-monitoring", "do not count unusual input values and predicted classes")
      .flag("--access-log", "log each request on stderr")
      .flag("--stop-on-eof",
            "stop when standard input closes, as a pipe does when the parent exits");
  program::add_log_options(line);
  line.epilogue(
      "A file is reloaded when it is replaced. A registered name follows promotions and\n"
      "rollbacks. A model with another target is not loaded.\n"
      "SIGHUP reloads the model, the token file and the certificate.\n"
      "--tls-cert and --tls-key enable HTTPS. Only together with --tls-ca are they also used to\n"
      "connect to the cluster.\n"
      "\n"
      "Examples:\n"
      "  gradmill serve churn\n"
      "  gradmill serve churn --host 0.0.0.0 --token-file token --tls-cert tls.crt --tls-key "
      "tls.key\n");
  return line;
}

}  // namespace

std::optional<Request> parse_serve(const std::vector<std::string>& words) {
  QueryRequest request;
  request.is_server = true;
  program::CommandLine line = serve_command_line();
  const std::optional<program::Arguments> given = parse_local_or_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  const ServeSettings settings = {.model = given->text(kModel),
                                  .is_local = request.is_local,
                                  .stops_on_eof = given->flag("--stop-on-eof"),
                                  .reload_interval = given->duration("--reload-interval"),
                                  .token_file = token_file_of(*given),
                                  .server = read_server_options(*given)};
  if (!given->given("--reconnect-timeout")) {
    request.reconnect_timeout = {};  // The next reload is the retry.
  }
  program::apply_log_options(*given);
  request.execute = [settings](CoordinatorClient& link, const Console& console, Format format) {
    serve_model(settings, link, console, format);
  };
  return request;
}

}  // namespace gradmill::client
