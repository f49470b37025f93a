#include "compute_node/command_line/command_line.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/error.h"
#include "base/memory_limit.h"
#include "base/processors.h"
#include "base/program/arguments.h"
#include "base/program/cache_options.h"
#include "base/program/log_options.h"
#include "base/program/thread_options.h"
#include "base/program/tls_options.h"
#include "protocol/node_filter.h"

namespace gradmill::node {
namespace {

program::CommandLine command_line() {
  program::CommandLine line(program::invoked_name("compute_node", "gradmill-node"),
                            "Run training and prediction tasks for a cluster.");
  line.positional("<port>", "port to listen on; 0 picks a free port")
      .positional("<load_probability>",
                  "probability that simulated load delays or rejects a task, 0 to 1")
      .option("--host", "HOST", "127.0.0.1", "address to listen on")
      .option("--name", "NAME", std::nullopt, "name for gradmill node list and --node")
      .option("--kernel",
              "NAME",
              "gradmill",
              "gradient kernel: gradmill or eigen; must match the coordinator")
      .values(ml::kKernelNames)
      .option("--threads", "N", std::nullopt, "threads per task (default: OMP_NUM_THREADS, or 1)")
      .option("--slots",
              "N",
              std::nullopt,
              "maximum concurrent tasks (default: cores divided by --threads)")
      .option("--load-delay", "TIME", "3s", "how long simulated load delays a task")
      .option("--seed", "N", "1", "random seed for simulated load and injected faults")
      .option("--sample-cache-size",
              "SIZE",
              "",
              "memory budget for decoded shards (default: the node's share, by cores, of a quarter "
              "of the memory)")
      .option("--model-cache-bytes", "N", "1073741824", "memory budget for cached models")
      .option("--max-clients", "N", "256", "maximum concurrent connections");
  program::add_cache_options(line);
  line.option("--join",
              "LIST",
              std::nullopt,
              "coordinators to register with, as comma-separated HOST:PORT")
      .option("--token",
              "TOKEN",
              std::nullopt,
              "join token; enables TLS (environment: GRADMILL_NODE_TOKEN)")
      .option("--credentials-dir",
              "DIR",
              std::nullopt,
              "keep the certificate from --token here, so that a restart needs no token")
      .option("--advertise",
              "HOST[:PORT]",
              std::nullopt,
              "address that coordinators connect to (default: --host and <port>)")
      .flag("--same-account-only",
            "accept only coordinators that run on this machine as the same user (default: on, "
            "unless the node has TLS or --insecure)")
      .flag("--enable-fault-injection", "allow clients to inject faults; see gradmill help fault");
  program::add_server_tls_options(line);
  program::add_coordinators_option(line);
  program::add_log_options(line);
  line.configurable("GRADMILL_NODE_");
  return line;
}

std::string read_node_name(const program::Arguments& arguments) {
  if (!arguments.given("--name")) {
    return "";
  }
  const std::string& name = arguments.text("--name");
  if (!is_valid_node_name(name)) {
    throw invalid_input(
        fmt::format("--name: {} is invalid; use 1 to 63 letters, digits, '.', '_' or '-'",
                    program::in_quotes(name)));
  }
  return name;
}

bool is_any_address(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

JoinRequest join_request(const program::Arguments& arguments) {
  JoinRequest join;
  if (!arguments.given("--join")) {
    for (const char* const option : {"--advertise", "--token", "--credentials-dir"}) {
      if (arguments.given(option)) {
        throw invalid_input(std::string(option) + " requires --join");
      }
    }
    return join;
  }
  join.coordinators = arguments.addresses("--join");
  if (arguments.given("--token")) {
    join.token = pki::parse_join_token(arguments.text("--token"));
  }
  if (arguments.given("--credentials-dir")) {
    join.credentials_directory = arguments.text("--credentials-dir");
  }
  join.host = arguments.host("--host");
  const bool advertises = arguments.given("--advertise");
  if (advertises) {
    const Address address = arguments.address("--advertise", 0);
    join.host = address.host;
    join.port = address.port;
  } else if (join.enrolls() && is_any_address(join.host)) {
    join.host.clear();
  }
  if (is_any_address(join.host)) {
    throw invalid_input(
        fmt::format("{}: {} is a wildcard address, which coordinators cannot connect to; set the "
                    "node's address with --advertise",
                    advertises ? "--advertise" : "--host",
                    program::in_quotes(join.host)));
  }
  return join;
}

/// Each running task occupies a connection, so the limit must leave some for the other calls.
int read_clients_max(const program::Arguments& arguments, std::uint32_t slots) {
  constexpr std::uint32_t kOthers = 4;  // Heartbeats, predictions (two) and relayed client calls.
  const auto clients_max =
      static_cast<std::uint32_t>(arguments.integer("--max-clients", 1, 100'000));
  if (clients_max < slots + kOthers) {
    throw invalid_input(fmt::format(
        "--max-clients: {} is too few; one coordinator needs {} connections for --slots {}",
        clients_max,
        slots + kOthers,
        slots));
  }
  return static_cast<int>(clients_max);
}

/// Several nodes may share a machine, so each takes memory in proportion to its cores.
std::uint64_t read_sample_cache_bytes(const program::Arguments& arguments,
                                      const WorkerOptions& options) {
  if (arguments.given("--sample-cache-size")) {
    return program::read_size_option(arguments, "--sample-cache-size");
  }
  const auto cores = static_cast<std::uint64_t>(usable_processors());
  const std::uint64_t used =
      std::uint64_t{options.slots} * static_cast<std::uint64_t>(options.threads);
  return usable_memory() / 4 / cores * std::min(used, cores);
}

/// By default, slots times threads equals the number of cores. The default is capped at a quarter
/// of the connections and at a total thread count that typical process limits allow.
std::uint32_t read_slots(const program::Arguments& arguments, int threads) {
  constexpr std::uint64_t kMaxSlots = 64;
  constexpr int kThreadsOfAllSlots = 512;
  const int cores = std::min(usable_processors(), kThreadsOfAllSlots);
  const std::uint64_t default_slots = std::min(static_cast<std::uint64_t>(cores / threads),
                                               arguments.integer("--max-clients", 1, 100'000) / 4);
  return static_cast<std::uint32_t>(arguments.given("--slots")
                                        ? arguments.integer("--slots", 1, kMaxSlots)
                                        : std::clamp<std::uint64_t>(default_slots, 1, kMaxSlots));
}

}  // namespace

std::optional<ServeRequest> parse_command_line(const std::vector<std::string>& words) {
  const std::optional<program::Arguments> arguments = command_line().parse(words);
  if (!arguments) {
    return std::nullopt;
  }
  program::apply_log_options(*arguments);
  ServeRequest request;
  const auto port = static_cast<std::uint16_t>(arguments->integer("<port>", 0, 65'535));
  request.load_probability = arguments->number("<load_probability>", {.least = 0, .most = 1});
  request.kernel = ml::kernel_from_name(arguments->choice("--kernel", ml::kKernelNames));
  request.options.name = read_node_name(*arguments);
  request.options.threads = program::read_threads_option(*arguments).value_or(1);
  request.options.slots = read_slots(*arguments, request.options.threads);
  request.options.load_delay = arguments->duration("--load-delay");
  request.options.cache = program::read_cache_options(*arguments);
  request.options.sample_cache_bytes = read_sample_cache_bytes(*arguments, request.options);
  request.options.model_cache_bytes = arguments->integer("--model-cache-bytes", 0, INT64_MAX);
  request.join = join_request(*arguments);
  request.seed = arguments->integer("--seed", 0, UINT64_MAX);
  request.fault_injection = arguments->flag("--enable-fault-injection");
  request.clients_max = read_clients_max(*arguments, request.options.slots);
  request.listen = {arguments->host("--host"), port};
  if (!request.join.enrolls()) {
    request.tls =
        program::read_server_tls_options(*arguments, request.listen.host, {kCoordinatorsOption});
  } else if (program::read_tls_options(*arguments) || arguments->flag("--insecure")) {
    throw invalid_input(
        "--token and --credentials-dir cannot be used with --tls-cert or --insecure");
  }
  const bool has_tls = request.tls || request.join.enrolls();
  request.same_account_only =
      arguments->flag("--same-account-only") || (!has_tls && !arguments->flag("--insecure"));
  request.coordinators = arguments->names(kCoordinatorsOption);
  return request;
}

}  // namespace gradmill::node
