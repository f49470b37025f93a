#include "coordinator/composition.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/access/access_list.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/adapter/thrift_node_link.h"
#include "coordinator/command_line/command_line.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/fault_relay.h"
#include "coordinator/service/prediction/registered_models.h"
#include "coordinator/service/prediction/remote_predictor.h"
#include "coordinator/store/account_files.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/table_files.h"
#include "coordinator/web/site.h"
#include "faults/fault_injector.h"
#include "formats/node_list.h"
#include "ml/kernel/kernels.h"
#include "program/exit_code.h"
#include "program/process.h"
#include "rpc/listener.h"
#include "rpc/server.h"
#include "rpc/tls.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kNodeListBytesMax = std::size_t{64} << 20U;

constexpr std::chrono::milliseconds kLeave{4500};

/// The nodes of the list; a default list need not be there, since nodes may join.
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
  if (list.nodes.size() > kMembersMax) {
    throw invalid_input(path + ": lists " + std::to_string(list.nodes.size()) +
                        " nodes; the limit is " + std::to_string(kMembersMax));
  }
  return list.nodes;
}

/// Where the user's programs keep their state.
std::string state_home() {
  // Read once, before any thread is started.
  const char* const state = std::getenv("XDG_STATE_HOME");  // NOLINT(concurrency-mt-unsafe)
  if (state != nullptr && *state != '\0') {
    return state;
  }
  const char* const home = std::getenv("HOME");  // NOLINT(concurrency-mt-unsafe)
  if (home == nullptr || *home == '\0') {
    throw invalid_input("HOME is not set; specify the state directory with --state-dir DIR");
  }
  return std::string(home) + "/.local/state";
}

std::string state_directory(const ServeRequest& request) {
  if (request.state_directory) {
    return *request.state_directory;
  }
  const std::string home = state_home();
  std::error_code failure;  // Opening the folder says what is wrong.
  std::filesystem::create_directories(home, failure);
  return home + "/gradmill";
}

/// A heartbeat that is missed is to be known before its node is suspect for it.
std::chrono::milliseconds heartbeat_deadline(const FailureDetection& detection) {
  const auto suspect_after =
      std::chrono::duration_cast<std::chrono::milliseconds>(detection.suspect_after);
  return std::min(kHeartbeatDeadlineMax, suspect_after);
}

/// What the injector, made by the time of the first call, does to calls of clients. All calls
/// that the server executes have a rule.
rpc::CallFaults call_faults(std::optional<faults::FaultInjector>& injector) {
  const auto admit = [&injector](std::string_view method) {
    if (!rule_of(method)->is_client_work) {
      return true;
    }
    injector->begin_task();
    return injector->admit_call();
  };
  const auto answer = [&injector](std::string_view method) {
    return !rule_of(method)->is_client_work || injector->answer_call();
  };
  return {.admit = admit, .respond = answer};
}

/// How connections are protected; nothing is set without TLS.
struct Protection {
  std::shared_ptr<rpc::TlsContext> context;
  std::shared_ptr<rpc::TlsContext> of_page;
  std::shared_ptr<const AccessList> access;
  rpc::ClientTls to_nodes;
  std::function<void()> on_hangup = program::ignore_hangup;
};

Protection protection_of(const ServeRequest& request) {
  if (!request.tls) {
    return {};
  }
  const std::vector<std::string>& nodes = request.tls_nodes;
  Protection protection;
  protection.access = std::make_shared<AccessList>(nodes, request.tls_users);
  protection.context = std::make_shared<rpc::TlsContext>(*request.tls, rpc::TlsRole::kServer);
  protection.to_nodes = {.context = protection.context,
                         .names = std::make_shared<rpc::AllowedNames>(
                             rpc::AllowedNames{{nodes.begin(), nodes.end()}, kNodesOption})};
  if (request.http) {
    protection.of_page = std::make_shared<rpc::TlsContext>(*request.tls, rpc::TlsRole::kWebServer);
  }
  protection.on_hangup = [context = protection.context, of_page = protection.of_page] {
    context->reload();
    if (of_page != nullptr) {
      of_page->reload();
    }
  };
  return protection;
}

void prepare_process(const ServeRequest& request) {
  ml::choose_kernel(request.kernel);
  program::keep_freed_memory();
  program::limit_thread_memory();
  program::raise_descriptor_limit();
  program::block_sighup();
}

StoredState load_state(JobStore& store) {
  StoredState state = store.load();
  for (const std::string& note : state.notes) {
    log_event({.level = LogLevel::kWarning, .event = "state_repaired", .message = note});
  }
  return state;
}

/// A start that does not say how many jobs stay removes none that an earlier one was told to keep.
CoordinatorOptions options_for(const ServeRequest& request, const StoredState& state) {
  CoordinatorOptions options = request.options;
  std::uint32_t& kept = options.scheduler.retention.jobs;
  kept = request.keep_jobs > 0 ? request.keep_jobs : std::max(kept, state.keep_jobs);
  return options;
}

/// All that stands behind the ports, in the order in which it needs each other.
struct Services {
  /// Takes the policy out of the request. `address` is who holds the state folder.
  Services(ServeRequest& request,
           const std::vector<Address>& nodes,
           const Address& address,
           const Protection& protection,
           faults::FaultInjector* injector)
      : folder(state_directory(request)),
        store(open_state_folder(folder, address.text(), real_file_system(), request.keep_jobs)),
        state(load_state(*store)),
        accounts(*account_store, request.http && !request.http->is_open_without_users),
        links(make_thrift_node_links({.coordinator = state.coordinator, .epoch = state.epoch},
                                     heartbeat_deadline(request.options.scheduler.detection),
                                     protection.to_nodes)),
        coordinator(options_for(request, state),
                    std::move(request.policy),
                    nodes,
                    links.for_tasks,
                    *store,
                    std::move(state)),
        relay([this] { return coordinator.membership().members(); }, links.for_tasks, injector),
        predictor(request.predictions, links.for_predictions, models) {
    predictor.record_in(coordinator.models().recorders());
    coordinator.tell_of_nodes(predictor);
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): as that of the coordinator
  ~Services() { coordinator.stop(); }  // Before those end whom it tells of its work.

  CoordinatorParts parts() { return {coordinator, relay, predictor, accounts, audit}; }

  const std::string folder;
  const std::unique_ptr<JobStore> store;
  StoredState state;
  const std::unique_ptr<AccountStore> account_store = open_account_file(folder);
  const std::unique_ptr<AuditStore> audit_store = open_audit_files(folder);
  Accounts accounts;
  AuditLog audit{*audit_store};
  const NodeLinkFactories links;
  Coordinator coordinator;
  FaultRelay relay;
  RegisteredModels models{coordinator};
  RemotePredictor predictor;
  std::unique_ptr<http::Handler> site;  ///< Null without --http.
};

/// Listens, and puts into `http` what came of its wishes.
std::unique_ptr<rpc::Server> make_page_server(web::SiteOptions& http,
                                              const Protection& protection,
                                              const std::optional<Services>& services) {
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
      http::make_protocol([&]() -> http::Handler& { return *services->site; }));
  http.address.port = server->port();
  return server;
}

void announce_page(const ServeRequest& request, const Accounts& accounts) {
  const std::string url = (request.tls ? "https://" : "http://") + request.http->address.text();
  log_event(
      {.event = "page", .fields = {{"url", url}}, .message = "web UI at " + url, .plain = true});
  if (!accounts.has_users()) {
    log_event({.event = "no_users",
               .message = request.http->is_open_without_users
                              ? "no users are defined: anyone who can reach the web UI has full "
                                "access; create a user with gradmill user add NAME"
                              : "the web UI rejects all requests until you create a user with "
                                "gradmill user add NAME",
               .plain = true});
  }
}

int serve(const std::vector<std::string>& words) {
  std::optional<ServeRequest> request = parse_command_line(words);
  if (!request) {
    return program::kSucceeded;
  }
  prepare_process(*request);
  const std::vector<Address> nodes = read_nodes(*request);
  const Protection protection = protection_of(*request);

  // Ports come first: one says who holds the state folder. Servers ask for nothing before they are
  // started.
  std::optional<faults::FaultInjector> injector;
  std::optional<Services> services;
  rpc::Server server(
      {.name = "coordinator",
       .address = request->listen,
       .tls = protection.context,
       .clients_max = request->clients_max,
       .faults = request->fault_injection ? call_faults(injector) : rpc::CallFaults()},
      make_coordinator_handlers(
          [&] { return services->parts(); }, request->clients_max, protection.access));
  const std::unique_ptr<rpc::Server> page =
      request->http ? make_page_server(*request->http, protection, services) : nullptr;
  const Address address{request->listen.host, server.port()};
  if (request->fault_injection) {
    injector.emplace(request->options.scheduler.seed, address.text());
  }
  services.emplace(*request, nodes, address, protection, injector ? &*injector : nullptr);
  if (page != nullptr) {
    services->site = web::make_site(
        *request->http, protection.of_page, services->parts(), open_table_files(services->folder));
  }
  services->coordinator.start();
  server.start();
  if (page != nullptr) {
    page->start();
    announce_page(*request, services->accounts);
  }
  program::announce_listening(address);

  program::wait_for_stop_signal(protection.on_hangup);
  // Whatever is not durable by then is computed again after the next start.
  program::exit_after(kLeave, program::kSucceeded);
  if (injector) {
    injector->stop();
  }
  services->coordinator.stop();
  services->predictor.stop();
  if (!server.stop() || (page != nullptr && !page->stop())) {
    program::exit_immediately(program::kSucceeded);
  }
  return program::kSucceeded;
}

}  // namespace

int run_coordinator(int argc, char** argv) {
  return program::run_program("coordinator", [&] { return serve({argv + 1, argv + argc}); });
}

}  // namespace gradmill::coordinator
