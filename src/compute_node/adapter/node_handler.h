// The Thrift server interface of a compute node.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include <thrift/TProcessor.h>

#include "compute_node/worker/worker.h"
#include "net/faults/fault_injector.h"
#include "net/rpc/tls.h"

namespace gradmill::node {

/// The components that handle requests.
struct NodeParts {
  Worker& worker;
  faults::FaultInjector* faults;  ///< Null if fault injection is disabled.
};

/// Creates a handler per connection, from components that must outlive it. `coordinators` restricts
/// a TLS server to those certificate names. `same_account_only` restricts the server to local
/// processes of the same user.
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessorFactory> make_node_handlers(
    std::function<NodeParts()> parts,
    std::shared_ptr<const rpc::AllowedNames> coordinators = nullptr,
    bool same_account_only = false);

/// Returns whether a NodeService method serves a task or a prediction, and is thus subject to all
/// injected faults. Heartbeats are only dropped, and the other methods are exempt.
[[nodiscard]] bool is_task_call(std::string_view method);

}  // namespace gradmill::node
