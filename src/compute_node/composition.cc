#include "compute_node/composition.h"

#include <unistd.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include <fmt/format.h>

#include "base/error.h"
#include "base/event_log.h"
#include "base/program/exit_code.h"
#include "base/program/process.h"
#include "compute_node/adapter/node_certificate.h"
#include "compute_node/adapter/node_handler.h"
#include "compute_node/adapter/thrift_join_link.h"
#include "compute_node/command_line/command_line.h"
#include "compute_node/membership/joiner.h"
#include "compute_node/worker/worker.h"
#include "job/execution/kinds.h"
#include "ml/ensemble/learner.h"
#include "ml/kernel/kernels.h"
#include "ml/learners/cnn/cnn_learner.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "model/pretrained/runtime.h"
#include "net/faults/fault_injector.h"
#include "net/rpc/server.h"
#include "net/rpc/source_address.h"
#include "net/rpc/tls.h"
#include "pipeline/preparer.h"

namespace gradmill::node {
namespace {

// Together with the timeouts of Server::stop(), these keep a shutdown within 5 s.
constexpr std::chrono::milliseconds kLeaveGrace{1000};
constexpr std::chrono::milliseconds kJoinerStopTimeout{200};
constexpr std::chrono::milliseconds kCallDrainTimeout{1500};

constexpr std::chrono::milliseconds kEnrollmentPause{500};
constexpr std::chrono::milliseconds kCertificateCheckInterval{250};

void log_kernel() {
  log_event({.event = "kernel_chosen",
             .fields = {{"kernel_id", ml::arithmetic_id()}, {"instructions", ml::kernels().name}},
             .message = fmt::format("kernel {} for {}", ml::arithmetic_id(), ml::kernels().name),
             .plain = true});
}

/// The node's TLS configuration; empty without TLS.
struct TlsSetup {
  std::shared_ptr<rpc::TlsContext> context;
  rpc::ClientTls to_coordinators;
  std::function<void()> on_hangup = program::ignore_hangup;
};

TlsSetup set_up_tls(const ServeRequest& request) {
  if (!request.tls && !request.join.enrolls()) {
    return {};
  }
  TlsSetup tls;
  if (request.tls) {
    tls.context = std::make_shared<rpc::TlsContext>(*request.tls, rpc::TlsRole::kServer);
    tls.on_hangup = [context = tls.context] { context->reload(); };
  } else {
    tls.context = std::make_shared<rpc::TlsContext>(rpc::TlsRole::kServer);
  }
  tls.to_coordinators = {
      .context = tls.context,
      .names = std::make_shared<rpc::AllowedNames>(rpc::AllowedNames{
          {request.coordinators.begin(), request.coordinators.end()}, kCoordinatorsOption})};
  return tls;
}

/// Obtains the certificate, and detects the advertised host if `request` lacks it. Waits for a
/// coordinator that is still starting. Returns false if a signal stops the node first.
bool wait_for_enrollment(ServeRequest& request, NodeCertificate& certificate) {
  JoinRequest& join = request.join;
  for (std::size_t attempt = 0;; ++attempt) {
    const Address& coordinator = join.coordinators[attempt % join.coordinators.size()];
    try {
      certificate.obtain(coordinator, join.token);
      if (join.host.empty()) {
        join.host = rpc::source_address(coordinator, request.listen.host == "::");
      }
      return true;
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnreachable && error.code() != ErrorCode::kUnavailable) {
        throw;
      }
      if (attempt < join.coordinators.size()) {
        log_event({.level = LogLevel::kWarning,
                   .event = "enroll_failed",
                   .message = std::string(error.what()) + "; retrying"});
      }
    }
    if (program::poll_stop_signal(kEnrollmentPause, program::ignore_hangup)) {
      return false;
    }
  }
}

/// Renews the certificate until a stop signal arrives or the node is locked out. Returns the exit
/// code.
int stay_enrolled(const JoinRequest& join, NodeCertificate& certificate, Joiner& joiner) try {
  while (!program::poll_stop_signal(kCertificateCheckInterval, program::ignore_hangup)) {
    joiner.throw_if_rejected();
    certificate.renew_if_due(join.coordinators);
  }
  return program::kSucceeded;
} catch (const Error& error) {
  log_event({.level = LogLevel::kError, .event = "locked_out", .message = error.what()});
  return program::exit_code_of(error.code());
}

/// `injector` must have a value by the time the server starts.
void install_fault_hooks(std::optional<faults::FaultInjector>& injector,
                         rpc::ServerOptions& server,
                         WorkerOptions& worker) {
  server.faults.admit = [&](std::string_view method) {
    return method == "heartbeat" ? injector->admit_heartbeat()
                                 : !is_task_call(method) || injector->admit_call();
  };
  server.faults.respond = [&](std::string_view method) {
    return method == "heartbeat" ? injector->admit_heartbeat_response()
                                 : !is_task_call(method) || injector->admit_response();
  };
  worker.faults = {
      .begin = [&] { injector->begin_task(); },
      .slowdown_delay = [&](auto compute) { return injector->slowdown_delay(compute); },
      .corrupt =
          [&](TaskResponse& response) {
            if (const std::optional<faults::Corruption> corruption = injector->draw_corruption()) {
              faults::corrupt(response, *corruption);
            }
          }};
}

int serve(ServeRequest& request) {
  // Random draws depend on the address, which is known only once the server listens. The server
  // creates no handler before it is started.
  std::optional<faults::FaultInjector> injector;
  std::optional<Worker> worker;
  rpc::ServerOptions server_options;
  server_options.name = "compute_node";
  server_options.address = request.listen;
  server_options.clients_max = request.clients_max;
  server_options.drain_timeout = kCallDrainTimeout;
  const TlsSetup tls = set_up_tls(request);
  server_options.tls = tls.context;
  if (request.fault_injection) {
    install_fault_hooks(injector, server_options, request.options);
  }
  const auto parts = [&] { return NodeParts{*worker, injector ? &*injector : nullptr}; };
  rpc::Server server(
      server_options,
      make_node_handlers(parts, tls.to_coordinators.names, request.same_account_only));
  const Address address{server_options.address.host, server.port()};
  if (request.fault_injection) {
    injector.emplace(request.seed, address.text());
  }
  worker.emplace(request.options,
                 LoadSimulation(request.load_probability, request.seed, address.text()));
  const JoinRequest& join = request.join;
  std::optional<NodeCertificate> certificate;
  if (join.enrolls() &&
      !wait_for_enrollment(request,
                           certificate.emplace(*tls.context, join.credentials_directory))) {
    return program::kSucceeded;
  }
  server.start();
  log_kernel();
  program::announce_listening(address);

  std::optional<Joiner> joiner;
  if (!join.coordinators.empty()) {
    const Announcement announcement{
        .address = {join.host, join.port == 0 ? address.port : join.port},
        .incarnation = worker->hello().incarnation};
    joiner.emplace(
        join.coordinators,
        announcement,
        make_thrift_join_links(tls.to_coordinators),
        [&](const std::string& coordinator) { return worker->last_heard(coordinator); },
        join.enrolls());
  }
  int exit_code = program::kSucceeded;
  if (certificate) {
    exit_code = stay_enrolled(join, *certificate, *joiner);
  } else {
    program::wait_for_stop_signal(tls.on_hangup);
  }
  if (injector) {
    injector->stop();
  }
  const bool joiner_ended = !joiner || joiner->stop(kJoinerStopTimeout);
  worker->leave(kLeaveGrace);
  if (!server.stop() || !worker->drain(std::chrono::seconds(1)) || !joiner_ended) {
    program::exit_immediately(exit_code);
  }
  return exit_code;
}

void register_parts() {
  ml::register_mlp_learner();
  ml::register_tree_learner();
  ml::register_cnn_learner();
  job::register_training_stages();
  pipeline::register_data_stages();
}

int parse_and_serve(const std::vector<std::string>& words) {
  std::optional<ServeRequest> request = parse_command_line(words);
  if (!request) {
    return program::kSucceeded;
  }
  ml::choose_kernel(request->kernel);
  program::keep_freed_memory();
  program::limit_thread_memory();
  program::raise_descriptor_limit();
  program::block_sighup();
  request->options.runtime = model::pretrained_runtime();
  request->options.finetune_runtime = model::finetune_runtime();
  request->options.sandbox_missing = model::missing_sandbox_mechanisms();
  if (::isatty(STDERR_FILENO) != 0) {
    request->options.log_decision = log_event;
  }
  return serve(*request);
}

}  // namespace

int run_compute_node(int argc, char** argv) {
  register_parts();
  return program::run_program("compute_node",
                              [&] { return parse_and_serve({argv + 1, argv + argc}); });
}

}  // namespace gradmill::node
