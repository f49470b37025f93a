// CoordinatorService over the coordinator.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <semaphore>

#include <thrift/TProcessor.h>

#include "coordinator/access/access_list.h"
#include "coordinator/access/accounts.h"
#include "coordinator/access/audit_log.h"
#include "coordinator/ports/file_store.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/fault_relay.h"
#include "coordinator/service/prediction/remote_predictor.h"

namespace gradmill::wire {
class CoordinatorServiceIf;
}

namespace gradmill::coordinator {

/// What handlers work on.
struct CoordinatorParts {
  Coordinator& coordinator;
  const FaultRelay& faults;
  RemotePredictor& predictor;
  Accounts& accounts;
  AuditLog& audit;
  FileStore& files;
};

/// Places of calls that wait for news.
using WaitPlaces = std::counting_semaphore<>;

/// The calls for another way in than Thrift, which has to ask the table of calls, and to keep the
/// audit log, itself. For one thread; the arguments must outlive it.
[[nodiscard]] std::unique_ptr<wire::CoordinatorServiceIf> make_coordinator_service(
    const CoordinatorParts& parts, WaitPlaces& waits);

/// Makes a handler for each connection, over what `parts` returns then; that must outlive all of
/// them. Of the server's `clients_max` connections no caller keeps all busy, and only some wait for
/// news; the others are answered at once. With `access`, for a server with TLS, peers may do what
/// it says. Without TLS, the coordinator's own account may do everything, and so may other peers
/// unless Accounts::requires_authentication().
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessorFactory> make_coordinator_handlers(
    std::function<CoordinatorParts()> parts,
    int clients_max,
    std::shared_ptr<const AccessList> access = nullptr);

}  // namespace gradmill::coordinator
