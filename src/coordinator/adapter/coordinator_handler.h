// Implements the CoordinatorService RPC interface.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <semaphore>

#include <thrift/TProcessor.h>

#include "coordinator/access/access_list.h"
#include "coordinator/access/accounts.h"
#include "coordinator/access/audit_log.h"
#include "coordinator/access/enrollments.h"
#include "coordinator/ports/file_store.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/fault_relay.h"
#include "coordinator/serving/remote_predictor.h"

namespace gradmill::wire {
class CoordinatorServiceIf;
}

namespace gradmill::coordinator {

/// The components that request handlers use.
struct CoordinatorParts {
  Coordinator& coordinator;
  const FaultRelay& faults;
  RemotePredictor& predictor;
  Accounts& accounts;
  AuditLog& audit;
  FileStore& files;
  Enrollments* enrollments = nullptr;  ///< Null without --auto-tls.
};

/// Limits the number of concurrent long polls.
using WaitPlaces = std::counting_semaphore<>;

/// Creates a handler for the HTTP API, which does its own authorization and auditing. The handler
/// is not thread-safe, and acts for `user`. The other arguments must outlive it.
[[nodiscard]] std::unique_ptr<wire::CoordinatorServiceIf> make_coordinator_service(
    const CoordinatorParts& parts, WaitPlaces& waits, const UserRef& user);

/// Creates a handler per connection from the result of `parts`, which must outlive the handlers. No
/// caller can occupy all `clients_max` connections, and long polls beyond a limit return at once.
/// With TLS, the enrollments or else `access` define the peers' rights. Without TLS, the
/// coordinator's own account may do everything. So may other peers, unless `same_account_only` is
/// set or Accounts::requires_authentication().
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessorFactory> make_coordinator_handlers(
    std::function<CoordinatorParts()> parts,
    int clients_max,
    std::shared_ptr<const AccessList> access = nullptr,
    bool same_account_only = false);

}  // namespace gradmill::coordinator
