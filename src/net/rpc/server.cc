#include "net/rpc/server.h"

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <spdlog/spdlog.h>
#include <thrift/TApplicationException.h>
#include <thrift/transport/TTransportException.h>

#include "base/byte_budget.h"
#include "base/check.h"
#include "base/event_log.h"
#include "base/short_slices.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/guarded_processor.h"
#include "net/rpc/interrupt.h"
#include "net/rpc/listener.h"
#include "net/rpc/process_setup.h"
#include "net/rpc/protocol.h"
#include "net/rpc/socket.h"
#include "net/rpc/tls_stream.h"

namespace gradmill::rpc {
namespace {

using apache::thrift::TApplicationException;
using apache::thrift::TException;
using apache::thrift::transport::TTransportException;

// After the drain timeout all socket waits fail, so only a busy handler can exceed this timeout.
constexpr std::chrono::milliseconds kAbortTimeout{1'000};

// Returns the host part of "HOST:PORT".
std::string host_of(const std::string& origin) { return origin.substr(0, origin.rfind(':')); }

// Logs why a connection could not be served. Call only from a catch block.
void warn_of_refusal() noexcept {
  try {
    throw;
  } catch (const std::exception& error) {
    try {
      warn_rate_limited("cannot serve a connection: " + std::string(error.what()));
    } catch (...) {
      warn_rate_limited("cannot serve a connection: out of memory");
    }
  } catch (...) {
    warn_rate_limited("cannot serve a connection");
  }
}

ApplicationProtocol make_thrift_protocol(
    std::shared_ptr<apache::thrift::TProcessorFactory> handlers, const CallFaults& faults) {
  const auto serve = [handlers = std::move(handlers), faults](
                         const auto& socket, const ConnectionLimits& limits, const auto& budget) {
    const auto protocol =
        std::make_shared<Protocol>(std::make_shared<FramedTransport>(socket, limits, budget));
    GuardedProcessor processor(handlers->getProcessor({protocol, protocol, socket}), faults);
    try {
      while (processor.process(protocol, protocol, nullptr)) {
      }
    } catch (const RequestDiscarded&) {
      send_exception(*protocol,
                     {TApplicationException::INTERNAL_ERROR, std::string(kMessageBudgetExhausted)});
      throw;
    }
  };
  const auto refuse = [](const auto& socket) {
    Protocol out(std::make_shared<FramedTransport>(socket, std::nullopt));
    send_exception(out, {TApplicationException::INTERNAL_ERROR, std::string(kTooManyClients)});
  };
  return {serve, refuse};
}

}  // namespace

// One client connection. The accepting thread creates it and a dedicated thread runs it. The
// handler is created only after the TLS handshake has succeeded.
class Session {
 public:
  Session(std::shared_ptr<Socket> socket,
          ConnectionLimits limits,
          std::shared_ptr<ByteBudget> budget,
          const ApplicationProtocol& application)
      : socket_(std::move(socket)),
        host_(host_of(socket_->getOrigin())),
        limits_(std::move(limits)),
        budget_(std::move(budget)),
        application_(application) {
    // Protect a new connection from eviction until it has had time to send its first request.
    limits_.idle_tracker->mark_idle(IdleTracker::Clock::now() + kEvictionGracePeriod);
  }

  // Serves calls until the connection ends.
  void run() noexcept {
    try {
      socket_->set_deadline(Socket::Clock::now() + limits_.frame, limits_.drain.get());
      socket_->handshake();
      application_.serve(socket_, limits_, budget_);
    } catch (const TlsFailure& error) {
      log_refusal(error);
    } catch (const MessageBudgetExhausted& error) {
      log_refusal(error);
    } catch (const TException& error) {
      if (breaks_protocol(error)) {
        log_refusal(error);
      } else {
        log_end(error);
      }
    } catch (...) {  // Out of memory, or the handler factory failed.
      warn_of_refusal();
    }
    const std::lock_guard lock(closing_);
    static_cast<void>(limits_.idle_tracker->mark_busy());
    socket_->close();
  }

  [[nodiscard]] const std::string& host() const noexcept { return host_; }
  [[nodiscard]] const IdleTracker& idle_tracker() const noexcept { return *limits_.idle_tracker; }
  // Evicts the connection if it has stayed idle since `since`; returns whether it did. Thread-safe.
  bool try_evict(IdleTracker::Clock::time_point since) {
    const std::lock_guard lock(closing_);
    if (!socket_->isOpen() || !limits_.idle_tracker->try_evict(since)) {
      return false;
    }
    socket_->shutdown();
    return true;
  }

 private:
  // Returns whether `error` was caused by malformed input rather than a disconnect, timeout or
  // eviction. An oversized response is excluded because GuardedProcessor has already logged it.
  [[nodiscard]] bool breaks_protocol(const TException& error) const noexcept {
    const auto* const transport = dynamic_cast<const TTransportException*>(&error);
    return transport == nullptr || (transport->getType() != TTransportException::TIMED_OUT &&
                                    transport->getType() != TTransportException::INTERRUPTED &&
                                    dynamic_cast<const MessageTooLarge*>(&error) == nullptr &&
                                    !socket_->closed_by_peer() && socket_->failure() == 0);
  }

  void log_refusal(const std::exception& error) const noexcept {
    try {
      warn_rate_limited("refused " + socket_->getOrigin() + ": " + error.what());
    } catch (const std::exception&) {  // Skip the log message if there is no memory to build it.
    }
  }

  void log_end(const TException& error) const noexcept {
    try {
      debug_rate_limited("connection from " + socket_->getOrigin() + " closed: " + error.what());
    } catch (const std::exception&) {  // Skip the log message if there is no memory to build it.
    }
  }

  const std::shared_ptr<Socket> socket_;
  const std::string host_;
  const ConnectionLimits limits_;
  const std::shared_ptr<ByteBudget> budget_;
  const ApplicationProtocol& application_;
  std::mutex closing_;
};

// A session and its thread.
struct Worker {
  std::shared_ptr<Session> session;
  std::thread thread;
};

// A candidate for eviction, with the start of its idle period.
struct IdleSession {
  std::shared_ptr<Session> session;
  IdleTracker::Clock::time_point since;
};

// The outcome of an eviction: there was no candidate, it is still closing, or it has closed.
enum class Eviction { kNone, kPending, kDone };

// Shared with the serving thread, which may outlive the Server.
struct Server::State {
  State(const ServerOptions& server_options, ApplicationProtocol server_protocol)
      : options(server_options),
        application(std::move(server_protocol)),
        budget(std::make_shared<ByteBudget>(options.message_bytes_max)),
        listener(options.address) {
    GRADMILL_CHECK(options.clients_max >= 1);
    warn_of_few_descriptors();
  }

  void warn_of_few_descriptors() const;
  void serve();
  [[nodiscard]] std::shared_ptr<Socket> socket_of(Accepted accepted) const;
  void admit(Accepted accepted);
  void refuse(Accepted accepted) const;
  [[nodiscard]] std::optional<IdleSession> eviction_candidate(const std::string& new_host) const;
  Eviction evict_connection(const std::string& new_host);
  void start_session(std::shared_ptr<Socket> socket);
  void end_session(std::list<Worker>::iterator worker);
  void join_finished();
  bool wait_for_end(std::chrono::milliseconds timeout);

  const ServerOptions options;
  const ApplicationProtocol application;
  const std::shared_ptr<Interrupt> drain = std::make_shared<Interrupt>();
  const std::shared_ptr<Interrupt> abort = std::make_shared<Interrupt>();
  const std::shared_ptr<ByteBudget> budget;
  Listener listener;

  std::mutex mutex;
  std::condition_variable changed;
  bool ended = true;   // True while none of the server's threads is running.
  std::thread thread;  // Runs serve().
  std::list<Worker> running;
  std::list<Worker> finished;  // Exiting threads that have not been joined yet.
};

void Server::State::warn_of_few_descriptors() const {
  const std::uint64_t most = descriptors_for_connections();
  if (most < static_cast<std::uint64_t>(options.clients_max)) {
    log_event(
        {.level = LogLevel::kWarning,
         .event = "few_descriptors",
         .message = fmt::format("too few file descriptors for --max-clients {}; connections are "
                                "limited to {}: raise the file descriptor limit (ulimit -n)",
                                options.clients_max,
                                most)});
  }
}

void Server::State::serve() {
  while (!drain->triggered()) {
    try {
      if (auto accepted = listener.accept(*drain, [this] { evict_connection({}); })) {
        admit(*std::move(accepted));
      }
    } catch (...) {
      warn_of_refusal();
      std::this_thread::sleep_for(kAcceptRetryPause);
    }
  }
  listener.close();
  {
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return running.empty(); });
  }
  join_finished();
  const std::lock_guard lock(mutex);
  ended = true;
  changed.notify_all();
}

std::shared_ptr<Socket> Server::State::socket_of(Accepted accepted) const {
  std::unique_ptr<Stream> stream = options.tls == nullptr
                                       ? std::make_unique<PlainStream>(std::move(accepted.fd))
                                       : options.tls->accept(std::move(accepted.fd));
  return std::make_shared<Socket>(std::move(stream), std::move(accepted.origin));
}

// Starts serving a connection. At capacity, evicts an idle connection or rejects the new one.
void Server::State::admit(Accepted accepted) {
  std::size_t count = 0;
  {
    const std::lock_guard lock(mutex);
    count = running.size();
  }
  const bool is_full = count >= static_cast<std::size_t>(options.clients_max);
  const bool is_last = is_reserved_descriptor(accepted.fd);
  const std::string host = host_of(accepted.origin);
  const Eviction eviction = is_full || is_last ? evict_connection(host) : Eviction::kDone;
  const bool can_go_ahead =
      !is_last && count < static_cast<std::size_t>(options.clients_max) + kClosingClientsMax;
  if (eviction == Eviction::kNone || (eviction == Eviction::kPending && !can_go_ahead)) {
    warn_rate_limited(
        is_full
            ? fmt::format("refused a connection: {} are in use, the limit set by --max-clients",
                          count)
            : fmt::format(
                  "refused a connection: {} are in use, and file descriptors are nearly exhausted",
                  count));
    refuse(std::move(accepted));
    return;
  }
  if (is_last) {
    // Move to the descriptor just freed. Otherwise the next connection would receive that low
    // number and be admitted without an eviction.
    accepted.fd.sink();
  }
  const std::shared_ptr<Socket> socket = socket_of(std::move(accepted));
  for (;;) {
    try {
      start_session(socket);
      return;
    } catch (const std::exception&) {  // Out of threads or memory; an eviction may free some.
      warn_of_refusal();
      if (evict_connection(host) != Eviction::kDone) {
        throw;
      }
    }
  }
}

// Sends an "at capacity" error and closes the connection, so that the client fails fast.
void Server::State::refuse(Accepted accepted) const {
  if (options.tls != nullptr) {
    send_alert(accepted.fd, TlsAlert::kAtCapacity);
    return;
  }
  try {
    const std::shared_ptr<Socket> socket = socket_of(std::move(accepted));
    socket->set_deadline(Socket::Clock::now(),
                         nullptr);  // The send buffer is empty, so never wait.
    application.refuse(socket);
  } catch (const TException&) {  // The peer is gone.
    return;
  }
}

// Selects the longest-idle connection. Connections in their grace period are exempt unless their
// host has many more idle connections than the new client's host; otherwise one host could occupy
// every slot by reconnecting each second. Requires `mutex`.
std::optional<IdleSession> Server::State::eviction_candidate(const std::string& new_host) const {
  constexpr int kPerHostSlack = 8;
  std::vector<IdleSession> all;
  std::map<std::string_view, int> by_host;
  for (const Worker& worker : running) {
    if (const auto since = worker.session->idle_tracker().since()) {
      all.push_back({worker.session, *since});
      ++by_host[worker.session->host()];
    }
  }
  const int fair = by_host[new_host] + kPerHostSlack;
  const auto now = IdleTracker::Clock::now();
  std::optional<IdleSession> longest;
  for (const IdleSession& session : all) {
    const bool is_due =
        session.since <= now || (!new_host.empty() && by_host[session.session->host()] > fair);
    if (is_due && (!longest || session.since < longest->since)) {
      longest = session;
    }
  }
  return longest;
}

// Evicts one connection and waits briefly for its thread to finish. `new_host` is the host that
// needs the slot, or empty if it is not known yet.
Eviction Server::State::evict_connection(const std::string& new_host) {
  std::unique_lock lock(mutex);
  const std::size_t count = running.size();
  while (const std::optional<IdleSession> next = eviction_candidate(new_host)) {
    if (next->session->try_evict(next->since)) {
      const auto has_ended = [&] { return running.size() < count; };
      return changed.wait_for(lock, kEvictionTimeout, has_ended) ? Eviction::kDone
                                                                 : Eviction::kPending;
    }
  }
  return Eviction::kNone;
}

void Server::State::start_session(std::shared_ptr<Socket> socket) {
  auto session = std::make_shared<Session>(
      std::move(socket),
      ConnectionLimits{options.idle_timeout, options.frame_deadline, drain, abort},
      budget,
      application);
  const std::lock_guard lock(mutex);
  running.push_front({session, std::thread()});
  const auto worker = running.begin();
  try {
    worker->thread = std::thread([this, worker, held = std::move(session)]() mutable {
      prefer_short_slices();
      held->run();
      held = nullptr;
      end_session(worker);
    });
  } catch (...) {
    running.erase(worker);
    throw;
  }
}

void Server::State::end_session(std::list<Worker>::iterator worker) {
  join_finished();
  std::shared_ptr<Session> session;  // Destroyed after unlocking, since that may be slow.
  const std::lock_guard lock(mutex);
  session = std::move(worker->session);
  finished.splice(finished.end(), running, worker);
  changed.notify_all();
}

void Server::State::join_finished() {
  std::list<Worker> ending;
  {
    const std::lock_guard lock(mutex);
    ending.swap(finished);
  }
  // These threads no longer need the mutex, so joining them is quick.
  for (Worker& each : ending) {
    each.thread.join();
  }
}

bool Server::State::wait_for_end(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex);
  return changed.wait_for(lock, timeout, [this] { return ended; });
}

std::ptrdiff_t connections_max(int clients_max) {
  return static_cast<std::ptrdiff_t>(
      std::min<std::uint64_t>(clients_max, descriptors_for_connections()));
}

std::ptrdiff_t long_polls_max(int clients_max) { return connections_max(clients_max) * 3 / 4; }

std::optional<PeerIdentity> peer_of(const apache::thrift::TConnectionInfo& connection) {
  const auto socket = std::dynamic_pointer_cast<Socket>(connection.transport);
  GRADMILL_CHECK(socket != nullptr);
  return socket->peer();
}

bool is_same_account(const apache::thrift::TConnectionInfo& connection) {
  const auto socket = std::dynamic_pointer_cast<Socket>(connection.transport);
  GRADMILL_CHECK(socket != nullptr);
  return socket->peer_uid() == ::geteuid();
}

std::function<bool()> disconnect_probe(const apache::thrift::TConnectionInfo& connection) {
  // The connection owns its handler, and so outlives it.
  const auto* const socket = dynamic_cast<const Socket*>(connection.transport.get());
  GRADMILL_CHECK(socket != nullptr);
  return [socket] { return socket->has_hung_up(); };
}

Server::Server(const ServerOptions& options,
               std::shared_ptr<apache::thrift::TProcessorFactory> handlers)
    : Server(options, make_thrift_protocol(std::move(handlers), options.faults)) {}

Server::Server(const ServerOptions& options, ApplicationProtocol application) {
  ignore_sigpipe();
  redirect_thrift_output();
  state_ = std::make_shared<State>(options, std::move(application));
}

Server::~Server() { stop(); }

std::uint16_t Server::port() const noexcept { return state_->listener.port(); }

std::int64_t Server::clients() const {
  const std::lock_guard lock(state_->mutex);
  return static_cast<std::int64_t>(state_->running.size());
}

void Server::start() {
  const std::lock_guard lock(state_->mutex);
  GRADMILL_CHECK(!state_->thread.joinable());
  state_->thread = std::thread([state = state_] { state->serve(); });
  state_->ended = false;
}

bool Server::stop() {
  state_->drain->trigger();
  bool ended = state_->wait_for_end(state_->options.drain_timeout);
  if (!ended) {
    state_->abort->trigger();
    state_->budget->close();
    ended = state_->wait_for_end(kAbortTimeout);
  }
  std::thread thread;
  {
    const std::lock_guard lock(state_->mutex);
    thread = std::move(state_->thread);
  }
  if (thread.joinable()) {
    if (ended) {
      thread.join();
    } else {
      spdlog::warn("{}: a call is still running at shutdown; detaching its thread",
                   state_->options.name);
      thread.detach();
    }
  }
  return ended;
}

}  // namespace gradmill::rpc
