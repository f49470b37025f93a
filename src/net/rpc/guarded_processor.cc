#include "net/rpc/guarded_processor.h"

#include <cstdint>
#include <exception>
#include <string>
#include <string_view>
#include <utility>

#include <thrift/TApplicationException.h>
#include <thrift/protocol/TProtocol.h>
#include <thrift/transport/TTransportException.h>

#include "net/rpc/framed_transport.h"
#include "net/rpc/process_setup.h"
#include "net/rpc/protocol.h"

namespace gradmill::rpc {
namespace {

using apache::thrift::TApplicationException;
using apache::thrift::TException;
using apache::thrift::transport::TTransportException;

// Logs the current exception. Call only from a catch block.
void log_current_exception(const char* where) noexcept {
  try {
    throw;
  } catch (const std::exception& error) {
    try {
      warn_rate_limited(std::string(where) + " failed: " + error.what());
    } catch (...) {  // Skip the log message if there is no memory to build it.
    }
  } catch (...) {
    warn_rate_limited("a handler threw an exception of unknown type");
  }
}

// Throws an exception that makes the server close the connection without a response.
[[noreturn]] void close_connection(const char* why) {
  throw TTransportException(TTransportException::INTERRUPTED, why);
}

// Generated code names a method "Service.method".
std::string_view method_of(std::string_view name) { return name.substr(name.rfind('.') + 1); }

// Generated code calls handlerError() from the catch block for an undeclared exception, and then
// sends what() to the peer unless the hook throws. Likewise, throwing from postRead() skips the
// handler and throwing from preWrite() suppresses the response.
class HandlerEvents final : public apache::thrift::TProcessorEventHandler {
 public:
  explicit HandlerEvents(CallFaults faults) : faults_(std::move(faults)) {}

  void postRead(void* /*context*/, const char* method, std::uint32_t /*bytes*/) override {
    if (faults_.admit && !faults_.admit(method_of(method))) {
      close_connection("request dropped by fault injection");
    }
  }

  void preWrite(void* /*context*/, const char* method) override {
    if (faults_.respond && !faults_.respond(method_of(method))) {
      close_connection("response dropped by fault injection");
    }
  }

  void handlerError(void* /*context*/, const char* method) override {
    log_current_exception(method);
    close_connection("a handler failed");
  }

 private:
  const CallFaults faults_;
};

}  // namespace

GuardedProcessor::GuardedProcessor(std::shared_ptr<apache::thrift::TProcessor> guarded,
                                   CallFaults faults)
    : guarded_(std::move(guarded)) {
  guarded_->setEventHandler(std::make_shared<HandlerEvents>(std::move(faults)));
}

bool GuardedProcessor::process(std::shared_ptr<apache::thrift::protocol::TProtocol> in,
                               std::shared_ptr<apache::thrift::protocol::TProtocol> out,
                               void* context) {
  try {
    return guarded_->process(std::move(in), out, context);
  } catch (const MessageTooLarge&) {
    log_current_exception("sending a response");
    // No part of the response has been sent, so an error can replace it.
    send_exception(*out, {TApplicationException::PROTOCOL_ERROR, "the response is too large"});
    return true;
  } catch (const TException&) {
    throw;
  } catch (...) {
    log_current_exception("a call");
    close_connection("a handler failed");
  }
}

}  // namespace gradmill::rpc
