// Exception containment and fault injection for Thrift processors.
#pragma once

#include <memory>

#include <thrift/TProcessor.h>

#include "net/rpc/call_faults.h"

namespace gradmill::rpc {

/// Wraps the generated processor of one connection to contain exceptions from its handler.
///
/// An exception that the IDL does not declare is logged and closes only that connection; plain
/// Thrift would terminate the process or leak what() to the peer. An oversized response is replaced
/// with an error. The wrapper also runs the fault injection hooks. Not thread-safe.
class GuardedProcessor final : public apache::thrift::TProcessor {
 public:
  /// Wraps the Thrift processor `guarded` so that its exceptions cannot crash the server. Replaces
  /// the processor's event handler.
  GuardedProcessor(std::shared_ptr<apache::thrift::TProcessor> guarded, CallFaults faults);

  /// Processes one Thrift request. Throws only TException and its subclasses.
  bool process(std::shared_ptr<apache::thrift::protocol::TProtocol> in,
               std::shared_ptr<apache::thrift::protocol::TProtocol> out,
               void* context) override;

 private:
  std::shared_ptr<apache::thrift::TProcessor> guarded_;
};

}  // namespace gradmill::rpc
