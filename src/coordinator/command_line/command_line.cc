#include "coordinator/command_line/command_line.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "base/number.h"
#include "base/program/arguments.h"
#include "base/program/cache_options.h"
#include "base/program/log_options.h"
#include "base/program/store_options.h"
#include "base/program/tls_options.h"
#include "coordinator/command_line/store_location.h"

namespace gradmill::coordinator {
namespace {

constexpr const char* kUsersOption = "--tls-users";
constexpr std::chrono::seconds kBatchDelayMax{1};
constexpr std::chrono::hours kForever{24 * 3650};
constexpr std::int64_t kJobsMax = 60'000;

void add_http_options(program::CommandLine& line) {
  line.option("--http",
              "[HOST:]PORT",
              std::nullopt,
              "serve the web UI and the HTTP API (HOST defaults to 127.0.0.1)")
      .option("--http-hosts",
              "LIST",
              std::nullopt,
              "additional accepted Host names, e.g. of a reverse proxy")
      .option("--max-http-clients", "N", "2048", "maximum concurrent HTTP connections")
      .option("--max-table-bytes",
              "N",
              "1073741824",
              "maximum size of an uploaded table, before and after decompression");
}

void add_bucket_options(program::CommandLine& line) {
  program::add_bucket_rule_options(line);
  line.option("--s3-profile",
              "NAME",
              std::nullopt,
              "AWS profile for those URLs (default: the same settings as for --blobs)")
      .flag("--relay-transfers",
            "move all data through the coordinator, even if nodes can reach S3");
}

std::vector<std::string> read_bucket_urls(const program::Arguments& arguments,
                                          const char* option) try {
  std::vector<std::string> urls =
      arguments.given(option) ? arguments.names(option) : std::vector<std::string>();
  for (const std::string& url : urls) {
    static_cast<void>(S3Url::parse(url));
  }
  return urls;
} catch (const Error& error) {
  throw with_context(option, error);
}

void add_limit_options(program::CommandLine& line) {
  line.option("--keep-jobs",
              "N",
              std::nullopt,
              "finished jobs to keep, besides those with unfetched results (default: 200, or the "
              "largest value ever used with this store)")
      .option("--keep-unfetched",
              "TIME",
              "7d",
              "keep a result that nobody has fetched for at least this long")
      .option("--max-unfetched",
              "N",
              "5000",
              "refuse new jobs while this many results are kept by --keep-unfetched")
      .option("--max-jobs", "N", "1000", "maximum running, queued and paused jobs")
      .option(
          "--max-running-jobs", "N", "16", "maximum running jobs per priority; others are queued")
      .option("--max-batch-size", "ROWS", "4096", "maximum rows per batch of online predictions")
      .option("--max-batch-delay",
              "TIME",
              "0ms",
              "maximum time to wait for a batch to fill while all nodes are busy")
      .option("--max-queued-rows", "N", "1048576", "maximum queued prediction rows per model")
      .option("--max-queued-requests",
              "N",
              "1024",
              "maximum queued prediction requests per model; more are rejected")
      .option("--max-clients", "N", "256", "maximum concurrent RPC connections");
}

program::CommandLine command_line() {
  program::CommandLine line(program::invoked_name("coordinator", "gradmill-coordinator"),
                            "Accept jobs from clients and schedule their tasks on compute nodes.");
  line.positional("<port>", "port to listen on; 0 picks a free port")
      .positional("<policy>",
                  "scheduling policy: random (1), load-balancing (2) or round-robin (3)")
      .values(policy_names())
      .option("--host", "HOST", "127.0.0.1", "address to listen on")
      .option(
          "--nodes", "FILE", "compute_nodes.txt", "list of compute nodes, one host,port per line");
  program::add_store_options(line);
  program::add_cache_options(line);
  line.option(
      "--embedding-cache-size",
      "SIZE",
      "4GiB",
      "disk space for the embeddings of training data, in GRADMILL_CACHE or ~/.cache/gradmill");
  add_bucket_options(line);
  line.option("--seaweedfs-filer",
              "URL",
              std::nullopt,
              "SeaweedFS filer behind --blobs, for gradmill file where")
      .option("--seaweedfs-master",
              "URL",
              std::nullopt,
              "SeaweedFS master; required with --seaweedfs-filer");
  line.option("--advertise",
              "HOST[:PORT]",
              std::nullopt,
              "address in join commands and referrals (default: --host, or this machine's name)")
      .option(
          "--kernel", "NAME", "gradmill", "gradient kernel that nodes must use: gradmill or eigen")
      .values(ml::kKernelNames)
      .option("--capacity-timeout",
              "TIME",
              std::nullopt,
              "fail a job if no node accepts any of its tasks for this long (default: wait for "
              "absent nodes; 60s if nodes refuse or autoscaling fails)")
      .option("--heartbeat-interval", "TIME", "1s", "interval between node heartbeats")
      .option("--suspect-after", "TIME", "3s", "stop scheduling on a node that is silent this long")
      .option(
          "--failed-after", "TIME", "5s", "reassign the tasks of a node that is silent this long")
      .option("--forget-after", "TIME", "10min", "remove a joined node that is gone this long")
      .flag("--forget-joined", "at start-up, forget all joined nodes; running nodes join again");
  add_limit_options(line);
  line.option("--seed", "N", "1", "random seed for the scheduling policy and injected faults")
      .flag("--enable-fault-injection", "allow clients to inject faults; see gradmill help fault");
  add_http_options(line);
  add_auto_tls_options(line);
  program::add_server_tls_options(line);
  line.option(kNodesOption, "LIST", "node", "certificate names accepted as compute nodes")
      .option(kUsersOption,
              "LIST",
              "admin=admin,operator=operator,viewer=viewer",
              "client certificate names and roles: NAME=viewer, NAME=operator or NAME=admin");
  program::add_log_options(line);
  line.configurable("GRADMILL_COORDINATOR_");
  add_autoscale_options(line);
  return line;
}

/// Reads the failure detector's intervals, each of which must be longer than the previous one.
void read_detection(const program::Arguments& arguments, CoordinatorOptions& options) {
  constexpr std::array<const char*, 4> kNames = {
      "--heartbeat-interval", "--suspect-after", "--failed-after", "--forget-after"};
  std::array<std::chrono::milliseconds, 4> times{};
  for (std::size_t n = 0; n < kNames.size(); ++n) {
    times[n] = std::min<std::chrono::milliseconds>(arguments.duration(kNames[n]), kForever);
    const bool is_too_short = n == 0 ? times[0].count() == 0 : times[n] <= times[n - 1];
    if (is_too_short) {
      throw invalid_input(
          std::string(kNames[n]) + ": " + arguments.text(kNames[n]) +
          " is too short; it must be longer than " +
          (n == 0 ? "0 ms" : kNames[n - 1] + (" (" + arguments.text(kNames[n - 1]) + ")")));
    }
  }
  options.heartbeat_interval = times[0];
  options.scheduler.detection = {times[1], times[2], times[3]};
}

CoordinatorOptions read_options(const program::Arguments& arguments) {
  CoordinatorOptions options;
  options.scheduler.seed = arguments.integer("--seed", 0, UINT64_MAX);
  if (arguments.given("--capacity-timeout")) {
    options.scheduler.capacity_timeout = arguments.duration("--capacity-timeout");
  }
  options.jobs_max = static_cast<std::uint32_t>(arguments.integer("--max-jobs", 1, kJobsMax));
  options.unfetched_max =
      static_cast<std::uint32_t>(arguments.integer("--max-unfetched", 1, 1'000'000));
  options.scheduler.keep_unfetched = arguments.duration("--keep-unfetched");
  options.scheduler.running_jobs_max = arguments.integer("--max-running-jobs", 1, 1'000'000);
  options.cache = program::read_cache_options(arguments);
  options.embedding_cache.bytes_max =
      program::read_size_option(arguments, "--embedding-cache-size");
  read_detection(arguments, options);
  return options;
}

PredictorOptions read_prediction_options(const program::Arguments& arguments) {
  PredictorOptions options;
  options.batch_rows =
      static_cast<std::uint32_t>(arguments.integer("--max-batch-size", 1, 1'000'000));
  options.batch_delay =
      std::min<std::chrono::milliseconds>(arguments.duration("--max-batch-delay"), kBatchDelayMax);
  options.queued_rows_max = arguments.integer("--max-queued-rows", 1, INT64_MAX);
  options.queued_requests_max =
      static_cast<std::uint32_t>(arguments.integer("--max-queued-requests", 1, 1'000'000));
  return options;
}

std::optional<web::SiteOptions> read_http_options(const program::Arguments& arguments) {
  if (!arguments.given("--http")) {
    for (const char* const option : {"--http-hosts", "--max-http-clients", "--max-table-bytes"}) {
      if (arguments.given(option)) {
        throw invalid_input(std::string(option) + " requires --http");
      }
    }
    return std::nullopt;
  }
  const std::string& text = arguments.text("--http");
  const std::size_t colon = text.rfind(':');
  const std::optional<std::uint16_t> port = parse_integer<std::uint16_t>(text.substr(colon + 1));
  if (!port || colon == 0) {
    throw invalid_input("--http: " + program::in_quotes(text) + " is not PORT or HOST:PORT");
  }
  web::SiteOptions http;
  http.address = {colon == std::string::npos ? "127.0.0.1"
                                             : std::string(without_brackets(text.substr(0, colon))),
                  *port};
  if (arguments.given("--http-hosts")) {
    http.hosts = arguments.names("--http-hosts");
  }
  const bool has_tls = arguments.given("--tls-cert") || arguments.flag("--auto-tls");
  const bool is_trusted = arguments.flag("--insecure") || is_loopback(http.address.host);
  if (!is_trusted && !has_tls) {
    throw invalid_input("--http: other machines can reach " +
                        program::in_quotes(http.address.host) +
                        ", which requires TLS and a user; use --auto-tls, or --tls-cert, --tls-key "
                        "and --tls-ca, or --insecure on a network that you trust");
  }
  // Behind a proxy, a loopback address proves nothing. With TLS the RPC port requires a
  // certificate, so the HTTP port must require authentication too.
  http.is_open_without_users = arguments.flag("--insecure") || (!has_tls && http.hosts.empty());
  http.clients_max = static_cast<int>(arguments.integer("--max-http-clients", 2, 100'000));
  http.table_bytes_max = arguments.integer("--max-table-bytes", 1, INT64_MAX);
  return http;
}

bool is_wildcard_host(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

Address read_advertised_address(const program::Arguments& arguments) {
  if (arguments.given("--advertise")) {
    return arguments.address("--advertise", 0);
  }
  const std::string host = arguments.host("--host");
  if (!is_wildcard_host(host)) {
    return {host, 0};
  }
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return {name.data(), 0};
}

}  // namespace

std::string ServeRequest::advertisement() const {
  std::string text = advertised_address().text();
  if (http) {
    const Address web{is_wildcard_host(http->address.host) ? advertised.host : http->address.host,
                      http->address.port};
    text += std::string(" (HTTP: ") + (has_tls() ? "https://" : "http://") + web.text() + ")";
  }
  return text;
}

std::optional<ServeRequest> parse_command_line(const std::vector<std::string>& words) {
  const std::optional<program::Arguments> arguments = command_line().parse(words);
  if (!arguments) {
    return std::nullopt;
  }
  program::apply_log_options(*arguments);
  ServeRequest request;
  const auto port = static_cast<std::uint16_t>(arguments->integer("<port>", 0, 65'535));
  request.options = read_options(*arguments);
  request.predictions = read_prediction_options(*arguments);
  request.policy =
      make_policy(arguments->choice("<policy>", policy_names()), request.options.scheduler.seed);
  request.kernel = ml::kernel_from_name(arguments->choice("--kernel", ml::kKernelNames));
  request.node_list = arguments->text("--nodes");
  request.node_list_given = arguments->given("--nodes");
  request.forget_joined = arguments->flag("--forget-joined");
  request.fault_injection = arguments->flag("--enable-fault-injection");
  request.clients_max = static_cast<int>(arguments->integer("--max-clients", 1, 100'000));
  request.listen = {arguments->host("--host"), port};
  request.auto_tls = read_auto_tls_options(*arguments);
  if (!request.auto_tls) {
    request.tls = program::read_server_tls_options(
        *arguments, request.listen.host, {kNodesOption, kUsersOption});
  }
  request.same_account_only = !request.has_tls() && !arguments->flag("--insecure");
  request.http = read_http_options(*arguments);
  request.tls_nodes = arguments->names(kNodesOption);
  request.tls_users = arguments->names(kUsersOption);
  if (arguments->given("--keep-jobs")) {
    request.keep_jobs = static_cast<std::uint32_t>(arguments->integer("--keep-jobs", 1, 1'000'000));
  }
  request.autoscale = read_autoscale_options(*arguments);
  request.store = read_store_location(*arguments);
  read_seaweedfs_urls(*arguments, request.store);
  request.options.bucket_rules = {read_bucket_urls(*arguments, "--allow-read"),
                                  read_bucket_urls(*arguments, "--allow-write"),
                                  is_s3_url(request.store.blobs) ? request.store.blobs : ""};
  request.options.has_direct_transfers = !arguments->given("--relay-transfers");
  request.s3_profile = arguments->given("--s3-profile") ? arguments->text("--s3-profile") : "";
  request.advertised = read_advertised_address(*arguments);
  return request;
}

}  // namespace gradmill::coordinator
