#include "net/rpc/client_channel.h"

#include <algorithm>
#include <typeinfo>
#include <utility>

#include <thrift/TApplicationException.h>
#include <thrift/protocol/TProtocolException.h>

#include "base/error.h"
#include "net/rpc/closed_by_server.h"
#include "net/rpc/connect.h"
#include "net/rpc/deadline_exceeded.h"
#include "net/rpc/limits.h"
#include "net/rpc/process_setup.h"
#include "net/rpc/protocol.h"
#include "net/rpc/tls_stream.h"

namespace gradmill::rpc::internal {
namespace {

using apache::thrift::TApplicationException;
using apache::thrift::TException;
using apache::thrift::protocol::TProtocolException;
using apache::thrift::transport::TTransportException;

constexpr const char* kMalformedResponse = "sent a malformed response";

// Returns whether the current exception is declared in the IDL. Call only from a catch block.
bool is_declared() {
  try {
    throw;
  } catch (const TTransportException&) {
    return false;
  } catch (const TProtocolException&) {
    return false;
  } catch (const TApplicationException&) {
    return false;
  } catch (const TException& error) {
    return typeid(error) != typeid(TException);
  } catch (...) {
    return false;
  }
}

// Describes the exception by its type alone, because the peer's message text is untrusted.
const char* reason(const TApplicationException& error) {
  switch (error.getType()) {
    case TApplicationException::UNKNOWN_METHOD:
      return "does not support this RPC method";
    case TApplicationException::MISSING_RESULT:
    case TApplicationException::WRONG_METHOD_NAME:
    case TApplicationException::INVALID_MESSAGE_TYPE:
    case TApplicationException::BAD_SEQUENCE_ID:
      return kMalformedResponse;
    default:
      return "failed to process the request";
  }
}

/// Returns `deadline`, or `allowance` from now if it has passed. A wait that reaches its deadline
/// throws, so it passes between two waits only if this process was suspended.
Socket::Clock::time_point renewed(Socket::Clock::time_point deadline,
                                  std::chrono::milliseconds allowance) {
  const auto now = Socket::Clock::now();
  return now < deadline ? deadline : now + allowance;
}

}  // namespace

ClientChannel::ClientChannel(Address address, ConnectionOptions options)
    : address_(std::move(address)),
      connect_timeout_(options.connect_timeout),
      tls_(std::move(options.tls)),
      interrupt_(options.interrupt == nullptr ? std::make_shared<Interrupt>()
                                              : std::move(options.interrupt)),
      budget_(std::move(options.budget)),
      spin_(std::move(options.spin)),
      resolver_(std::move(options.resolver)) {
  ignore_sigpipe();
  redirect_thrift_output();
}

void ClientChannel::begin_call(std::chrono::milliseconds deadline) {
  if (interrupt_->triggered()) {
    drop();
    fail_interrupted();
  }
  deadline_ = deadline;
  deadline_time_ = Socket::Clock::now() + deadline;
}

bool ClientChannel::reuse() {
  // An idle connection must have no pending input. EOF means that the server has closed it, and
  // any data would be an unsolicited response.
  if (socket_ == nullptr || !socket_->is_idle()) {
    drop();
    return false;
  }
  if (tls_.authorize) {
    tls_.authorize(peer_name_);
  }
  reused_ = true;
  bytes_read_before_ = socket_->bytes_read();
  socket_->set_adaptive_deadline(renewed(deadline_time_, deadline_), interrupt_.get());
  return true;
}

std::shared_ptr<apache::thrift::protocol::TProtocol> ClientChannel::connect() {
  drop();
  reused_ = false;
  const auto asked = Socket::Clock::now();
  const std::vector<std::string> ips = resolver_->resolve_host(address_, *interrupt_);
  deadline_time_ += Socket::Clock::now() - asked;  // DNS time does not count against the deadline.
  deadline_time_ = renewed(deadline_time_, deadline_);
  const auto timeout = std::min(connect_timeout_, time_left());
  const auto connected_by = Socket::Clock::now() + timeout;
  Descriptor fd = connect_to(address_, ips, timeout, interrupt_.get());
  std::unique_ptr<Stream> stream = tls_.context == nullptr
                                       ? std::make_unique<PlainStream>(std::move(fd))
                                       : tls_.context->connect(std::move(fd), address_.host);
  socket_ = std::make_shared<Socket>(std::move(stream), address_.text(), traffic_);
  handshake(renewed(connected_by, timeout));
  socket_->set_spin_wait(spin_.get());
  socket_->set_adaptive_deadline(renewed(deadline_time_, deadline_), interrupt_.get());
  return std::make_shared<Protocol>(
      std::make_shared<FramedTransport>(socket_, std::nullopt, budget_));
}

void ClientChannel::handshake(Socket::Clock::time_point deadline) {
  socket_->set_deadline(deadline, interrupt_.get());
  try {
    socket_->handshake();
  } catch (const TTransportException& error) {
    if (error.getType() == TTransportException::TIMED_OUT) {
      throw TlsFailure(ErrorCode::kUnreachable, "TLS handshake timed out");
    }
    throw;
  }
  const std::optional<PeerIdentity> peer = socket_->peer();
  if (peer && tls_.names != nullptr && !tls_.names->names.contains(peer->name)) {
    const std::string why = "its certificate was issued to '" + peer->name + "', which " +
                            tls_.names->option + " does not list";
    if (peer->has_our_certificate) {
      throw UnexpectedServer(
          address_.text() + ": " + why + ", and is the certificate that this process uses",
          ErrorCode::kNotAllowed);
    }
    throw TlsFailure(ErrorCode::kNotAllowed, why);
  }
  if (tls_.authorize) {
    peer_name_ = peer.value_or(PeerIdentity()).name;
    tls_.authorize(peer_name_);
  }
}

void ClientChannel::handle_exception(bool established) {
  if (established && is_declared()) {
    throw;
  }
  const bool stale = reused_ && socket_ != nullptr && socket_->closed_by_peer() &&
                     socket_->bytes_read() == bytes_read_before_;
  if (stale && !interrupt_->triggered()) {
    drop();
    return;
  }
  const bool closed_immediately = !established && !peer_is_known_ && socket_ != nullptr &&
                                  socket_->closed_by_peer() && socket_->bytes_read() == 0;
  try {
    if (closed_immediately) {
      throw ClosedImmediately(address_.text() + ": closed the connection immediately");
    }
    translate();
  } catch (...) {
    drop();
    throw;
  }
}

void ClientChannel::drop() noexcept {
  if (socket_ != nullptr) {
    socket_->close();
    socket_ = nullptr;
  }
}

void ClientChannel::fail(const std::string& why) const {
  throw Error(ErrorCode::kUnreachable, address_.text() + ": " + why);
}

void ClientChannel::fail_interrupted() const {
  throw Error(ErrorCode::kUnavailable, address_.text() + ": the call was interrupted");
}

void ClientChannel::translate() const {
  try {
    throw;
  } catch (const MessageTooLarge& error) {
    throw invalid_input(address_.text() + ": " + error.what());
  } catch (const TlsFailure& error) {
    throw Error(error.code(), address_.text() + ": " + error.what());
  } catch (const UnexpectedProtocol& error) {
    throw UnexpectedServer(address_.text() + ": " + error.what());
  } catch (const MessageBudgetExhausted& error) {
    throw OutOfResources(address_.text() + ": " + error.what());
  } catch (const TTransportException& error) {
    if (error.getType() == TTransportException::TIMED_OUT) {
      throw DeadlineExceeded(address_.text() + ": no response within " + duration_text(deadline_));
    }
    if (error.getType() == TTransportException::INTERRUPTED) {
      fail_interrupted();
    }
    if (socket_ != nullptr && socket_->closed_by_peer()) {
      throw ClosedByServer(address_.text() + ": closed the connection");
    }
    if (socket_ != nullptr && socket_->failure() != 0) {
      fail(error_text(socket_->failure()));
    }
    fail(kMalformedResponse);
  } catch (const TProtocolException&) {
    fail(kMalformedResponse);
  } catch (const TApplicationException& error) {
    if (error.getType() == TApplicationException::PROTOCOL_ERROR) {
      throw Error(ErrorCode::kFailed,
                  address_.text() + ": the response exceeds the maximum message size");
    }
    if (error.what() == kTooManyClients) {
      throw Error(ErrorCode::kUnavailable,
                  address_.text() + ": has reached its connection limit (see its --max-clients)");
    }
    if (error.what() == kMessageBudgetExhausted) {
      throw Error(ErrorCode::kUnavailable,
                  address_.text() + ": the server's " + MessageBudgetExhausted().what());
    }
    fail(reason(error));
  } catch (const TException& error) {
    if (typeid(error) == typeid(TException)) {
      fail(kMalformedResponse);
    }
    throw;
  }
}

std::chrono::milliseconds ClientChannel::time_left() const {
  return std::chrono::milliseconds(poll_timeout_ms(deadline_time_));
}

}  // namespace gradmill::rpc::internal
