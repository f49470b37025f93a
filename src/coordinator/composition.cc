#include "coordinator/composition.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/event_log.h"
#include "base/formats/node_list.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "base/program/process.h"
#include "blob/directory_store.h"
#include "blob/s3_buckets.h"
#include "blob/s3_store.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/adapter/thrift_node_link.h"
#include "coordinator/api/routes/site.h"
#include "coordinator/auto_tls.h"
#include "coordinator/autoscaling.h"
#include "coordinator/command_line/backup_command.h"
#include "coordinator/command_line/command_line.h"
#include "coordinator/command_line/store_location.h"
#include "coordinator/election/leader_election.h"
#include "coordinator/election/restart.h"
#include "coordinator/election/standby_handler.h"
#include "coordinator/protection.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/fault_relay.h"
#include "coordinator/serving/registered_models.h"
#include "coordinator/serving/remote_predictor.h"
#include "coordinator/store/store.h"
#include "job/execution/kinds.h"
#include "ml/kernel/kernels.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "model/onnx/onnx_file.h"
#include "net/faults/fault_injector.h"
#include "net/rpc/listener.h"
#include "net/rpc/server.h"
#include "pipeline/preparer.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kNodeListBytesMax = std::size_t{64} << 20U;

constexpr std::chrono::milliseconds kLeave{4500};
constexpr std::chrono::milliseconds kElectionCheckInterval{50};
constexpr std::chrono::milliseconds kStoreReopenInterval{2000};

/// Reads the node list. The default file is optional, because nodes can also join by themselves.
std::vector<Address> read_nodes(const ServeRequest& request) {
  const std::string& path = request.node_list;
  if (!request.node_list_given && !std::filesystem::exists(path)) {
    return {};
  }
  const formats::NodeList list = formats::parse_node_list(read_file(path, kNodeListBytesMax), path);
  for (const std::string& warning : list.warnings) {
    log_event({.level = LogLevel::kWarning, .message = warning});
  }
  if (list.nodes.empty()) {
    throw invalid_input(path + ": lists no nodes; add one host,port per line");
  }
  if (list.nodes.size() > kNodesMax) {
    throw invalid_input(path + ": lists " + std::to_string(list.nodes.size()) +
                        " nodes; the limit is " + std::to_string(kNodesMax));
  }
  return list.nodes;
}

/// A heartbeat must time out before its node would become suspect.
std::chrono::milliseconds heartbeat_deadline(const FailureDetection& detection) {
  const auto suspect_after =
      std::chrono::duration_cast<std::chrono::milliseconds>(detection.suspect_after);
  return std::min(kHeartbeatDeadlineMax, suspect_after);
}

void prepare_process(const ServeRequest& request) {
  ml::choose_kernel(request.kernel);
  program::keep_freed_memory();
  // More arenas would retain more free memory, and with fewer, requests contend for their locks.
  program::limit_malloc_arenas(2 * usable_processors());
  program::limit_thread_memory();
  program::raise_descriptor_limit();
  program::block_sighup();
}

/// Without --keep-jobs, the largest earlier value applies, so that a restart deletes no jobs.
CoordinatorOptions options_for(const ServeRequest& request, const StoredState& state) {
  CoordinatorOptions options = request.options;
  std::uint32_t& kept = options.scheduler.retention.jobs;
  kept = request.keep_jobs > 0 ? request.keep_jobs : std::max(kept, state.keep_jobs);
  return options;
}

/// Reports a mistake in the AWS settings now, instead of in the first job.
std::shared_ptr<SigningBuckets> open_buckets(const ServeRequest& request) {
  const BucketRules& rules = request.options.bucket_rules;
  if (rules.readable.empty() && rules.writable.empty()) {
    return nullptr;
  }
  const auto buckets = std::make_shared<blob::S3Buckets>(request.s3_profile);
  require_input(buckets->has_credentials() || rules.writable.empty(),
                "--allow-write requires AWS credentials; set the AWS_* variables, or --s3-profile");
  return buckets;
}

/// Loads the stored state and applies --forget-joined.
StoredState load_state(JobStore& store, const ServeRequest& request) {
  StoredState state = store.load();
  std::vector<Record> removals;
  std::vector<StoredNode> kept;
  for (const StoredNode& node : state.nodes) {
    if (request.forget_joined && node.source == NodeSource::kJoined) {
      removals.emplace_back(NodeRemoved{node.address});
    } else {
      kept.push_back(node);
    }
  }
  if (!removals.empty()) {
    store.commit(removals);
  }
  state.nodes = std::move(kept);
  return state;
}

/// The components that only the leader runs, in dependency order.
struct Services {
  /// Loads the state, which requires the lease. Moves the policy out of `request`.
  Services(ServeRequest& request,
           const std::vector<Address>& nodes,
           Store& store,
           const Protection& protection,
           const AutoTls& auto_tls,
           faults::FaultInjector* injector)
      : job_store(store.jobs(request.keep_jobs)),
        state(load_state(*job_store, request)),
        account_store(store.accounts()),
        audit_store(store.audit()),
        file_store(store.files()),
        credential_store(store.credentials()),
        accounts(*account_store, request.http && !request.http->is_open_without_users),
        enrollments(auto_tls.make_enrollments(*credential_store, accounts)),
        links(make_thrift_node_links({.coordinator = state.coordinator, .epoch = state.epoch},
                                     heartbeat_deadline(request.options.scheduler.detection),
                                     tls_to_nodes(protection, enrollments.get()))),
        coordinator(options_for(request, state),
                    std::move(request.policy),
                    nodes,
                    links.for_tasks,
                    *job_store,
                    std::move(state)),
        relay([this] { return coordinator.membership().members(); }, links.for_tasks, injector),
        predictor(request.predictions,
                  links.for_predictions,
                  models,
                  std::bind_front(&Coordinator::node_served, &coordinator)) {
    predictor.record_in(coordinator.models().recorders());
    coordinator.set_node_listener(predictor);
    if (request.http) {
      site = web::make_site(*request.http, protection.of_page, parts());
    }
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): see ~Coordinator()
  ~Services() { coordinator.stop(); }  // Before its listeners are destroyed.

  CoordinatorParts parts() {
    return {coordinator, relay, predictor, accounts, audit, *file_store, enrollments.get()};
  }

  const std::unique_ptr<JobStore> job_store;
  StoredState state;
  const std::unique_ptr<AccountStore> account_store;
  const std::unique_ptr<AuditStore> audit_store;
  const std::unique_ptr<FileStore> file_store;
  const std::unique_ptr<CredentialStore> credential_store;
  Accounts accounts;
  const std::unique_ptr<Enrollments> enrollments;  ///< Null without --auto-tls.
  AuditLog audit{*audit_store};
  const NodeLinkFactories links;
  Coordinator coordinator;
  FaultRelay relay;
  RegisteredModels models{coordinator};
  RemotePredictor predictor;
  std::unique_ptr<http::Handler> site;  ///< Null without --http.
};

/// Binds the HTTP port, and updates `http` with the actual port and connection limit.
std::unique_ptr<rpc::Server> make_page_server(web::SiteOptions& http,
                                              const Protection& protection,
                                              http::Handler& handler,
                                              bool checks_accounts) {
  // Browsers must leave descriptors for nodes and other clients. Each may have a temporary file,
  // too.
  http.clients_max = static_cast<int>(
      std::clamp<std::uint64_t>(rpc::descriptors_for_connections() / 8 * 3, 1, http.clients_max));
  auto server = std::make_unique<rpc::Server>(
      rpc::ServerOptions{.name = "page",
                         .address = http.address,
                         .tls = protection.of_page,
                         .clients_max = http.clients_max,
                         .message_bytes_max = http::kRequestsBytesMax},
      http::make_protocol([&]() -> http::Handler& { return handler; }, checks_accounts));
  http.address.port = server->port();
  return server;
}

void announce_page(const ServeRequest& request, bool lacks_users) {
  const std::string url =
      (request.has_tls() ? "https://" : "http://") + request.http->address.text();
  log_event(
      {.event = "page", .fields = {{"url", url}}, .message = "web UI at " + url, .plain = true});
  if (lacks_users) {
    log_event({.event = "no_users",
               .message = !request.http->is_open_without_users
                              ? "the web UI rejects all requests until you create a user with "
                                "gradmill user add NAME"
                          : request.same_account_only
                              ? "only this account can use the cluster; to share the web UI, "
                                "create a user with gradmill user add NAME"
                              : "no users are defined: anyone who can reach the web UI has full "
                                "access; create a user with gradmill user add NAME",
               .plain = true});
  }
}

/// The life cycle of a coordinator: standby, leader, and then shutdown or restart.
class Application {
 public:
  /// Binds the ports. `words` is the command line from which `request` was parsed.
  Application(ServeRequest request, std::vector<std::string> words)
      : words_(std::move(words)),
        request_(std::move(request)),
        nodes_(read_nodes(request_)),
        protection_(protection_of(request_)),
        http_handler_(with_http_referral([this] { return referral(); },
                                         [this]() -> http::Handler& { return *services_->site; })),
        server_({.name = "coordinator",
                 .address = request_.listen,
                 .tls = protection_.context,
                 .clients_max = request_.clients_max,
                 .faults = call_hooks()},
                with_rpc_referral([this] { return referral(); },
                                  make_coordinator_handlers([this] { return services_->parts(); },
                                                            request_.clients_max,
                                                            protection_.access,
                                                            request_.same_account_only))),
        page_(request_.http
                  ? make_page_server(
                        *request_.http, protection_, *http_handler_, request_.same_account_only)
                  : nullptr) {
    request_.listen.port = server_.port();
    if (request_.fault_injection) {
      injector_.emplace(request_.options.scheduler.seed, request_.listen.text());
    }
  }

  /// Serves until SIGINT or SIGTERM. `is_restart` is true for a former leader.
  void run(bool is_restart) {
    if (!has_election()) {
      store_ = open_store(request_.store);
      static_cast<void>(store_->try_acquire_lease(request_.listen.text()));  // Wins or throws.
      auto_tls_.load_authority(*store_);
      lead();
      listen();
      program::wait_for_stop_signal(protection_.on_hangup);
    } else if (is_restart) {
      listen();
      if (rejoin_election()) {
        follow_election();
      }
    } else {
      join_election();
      act_on_election();
      listen();
      follow_election();
    }
    shut_down();
  }

 private:
  [[nodiscard]] bool has_election() const { return !request_.store.database.empty(); }

  [[nodiscard]] std::optional<std::string> referral() const {
    if (has_services_ && (!has_election() || election_.holds_lease())) {
      return std::nullopt;
    }
    return election_.other_leader();
  }

  /// Injects faults, and closes established connections once the lease has expired. Their clients
  /// reconnect and receive the referral.
  rpc::CallFaults call_hooks() {
    const auto is_exempt = [this](std::string_view method) {
      return !injector_ || !rule_of(method)->is_client_work;
    };
    const auto admit = [this, is_exempt](std::string_view method) {
      if (referral()) {
        return false;
      }
      if (is_exempt(method)) {
        return true;
      }
      injector_->begin_task();
      return injector_->admit_call();
    };
    const auto respond = [this, is_exempt](std::string_view method) {
      return is_exempt(method) || injector_->admit_response();
    };
    return {.admit = admit, .respond = respond};
  }

  void listen() {
    server_.start();
    if (page_ != nullptr) {
      page_->start();
      announce_page(request_, services_ && !services_->accounts.has_users());
    }
    program::announce_listening(request_.listen);
  }

  void lead() {
    services_.emplace(
        request_, nodes_, *store_, protection_, auto_tls_, injector_ ? &*injector_ : nullptr);
    services_->coordinator.start();
    autoscaler_ = start_autoscaler(request_,
                                   services_->coordinator.membership(),
                                   services_->predictor,
                                   services_->enrollments.get(),
                                   [this] { return !referral(); });
    has_services_ = true;
  }

  void join_election() {
    store_ = open_store(request_.store);
    auto_tls_.load_authority(*store_);
    election_.start(store_, request_.advertisement());
  }

  /// Waits out an outage of a store that has worked before. Returns false after a stop signal.
  bool rejoin_election() {
    std::string last_failure;
    do {
      try {
        join_election();
        return true;
      } catch (const Error& error) {
        if (std::exchange(last_failure, error.what()) != error.what()) {
          log_event({.level = LogLevel::kWarning,
                     .event = "store_unavailable",
                     .message = last_failure + "; retrying"});
        }
      }
    } while (!program::poll_stop_signal(kStoreReopenInterval, protection_.on_hangup));
    return false;
  }

  // One thread both receives signals and restarts the process, so a restart cannot lose a signal.
  void follow_election() {
    while (!program::poll_stop_signal(kElectionCheckInterval, protection_.on_hangup)) {
      act_on_election();
    }
  }

  void act_on_election() {
    const LeaderElection::State state = election_.state();
    if (state == LeaderElection::State::kDeposed) {
      step_down("another coordinator has become the leader");
    }
    if (state == LeaderElection::State::kElected && !has_services_) {
      try {
        auto_tls_.refresh_authority(*store_);
        lead();
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kUnavailable) {
          throw;
        }
        step_down(error.log_message());
      }
    }
  }

  [[noreturn]] void step_down(const std::string& reason) {
    log_event({.level = LogLevel::kWarning,
               .event = "leader_deposed",
               .message = reason + "; restarting as a standby"});
    restart_as_standby(words_,
                       {server_.port(), page_ != nullptr ? page_->port() : std::uint16_t{0}});
  }

  void shut_down() {
    // The next leader recomputes any work that is not durable by then.
    program::exit_after(kLeave, program::kSucceeded);
    if (injector_) {
      injector_->stop();
    }
    if (services_) {
      services_->coordinator.stop();
      services_->predictor.stop();
      if (services_->site) {
        services_->site->stop();
      }
    }
    election_.resign();
    autoscaler_.reset();
    if (!server_.stop() || (page_ != nullptr && !page_->stop())) {
      program::exit_immediately(program::kSucceeded);
    }
  }

  const std::vector<std::string> words_;
  ServeRequest request_;
  const std::vector<Address> nodes_;
  const Protection protection_;
  AutoTls auto_tls_{request_, protection_};
  std::optional<faults::FaultInjector> injector_;
  std::shared_ptr<Store> store_;
  LeaderElection election_;
  std::optional<Services> services_;
  std::atomic<bool> has_services_ = false;  // Publishes `services_` to the servers' threads.
  std::unique_ptr<Autoscaler> autoscaler_;  // Null on a standby or without --autoscale.
  const std::unique_ptr<http::Handler> http_handler_;
  rpc::Server server_;
  const std::unique_ptr<rpc::Server> page_;  // Null without --http.
};

int serve(const std::vector<std::string>& words) {
  std::optional<ServeRequest> request = parse_command_line(words);
  if (!request) {
    return program::kSucceeded;
  }
  prepare_process(*request);
  request->store = with_default_directory(request->store);
  request->options.buckets = open_buckets(*request);
  const std::optional<BoundPorts> ports = ports_before_restart();
  if (ports) {
    request->listen.port = ports->rpc;
    if (request->http) {
      request->http->address.port = ports->http;
    }
  }
  Application(std::move(*request), words).run(ports.has_value());
  return program::kSucceeded;
}

void register_parts() {
  ml::register_mlp_learner();
  ml::register_tree_learner();
  ml::register_cnn_learner();
  job::register_training_stages();
  pipeline::register_data_stages();
  exchange::register_onnx_format();
  blob::register_directory_store();
  blob::register_s3_store();
}

}  // namespace

int run_coordinator(int argc, char** argv) {
  register_parts();
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (is_backup_command(words)) {
    return program::run_program("gradmill", [&] { return run_backup_command(words); });
  }
  return program::run_program("coordinator", [&] { return serve(words); });
}

}  // namespace gradmill::coordinator
