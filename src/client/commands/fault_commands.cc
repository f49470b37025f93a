#include "client/commands/fault_commands.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "base/program/exit_code.h"
#include "client/report/fault_table.h"
#include "client/sdk/link/lookups.h"
#include "wire/fault_convert.h"

namespace gradmill::client {
namespace {

template <class FaultRequest>
int set(const FaultRequest& request,
        const FaultSettings& faults,
        CoordinatorClient& link,
        const Console& console) {
  FaultTarget target = request.target;
  if (!request.node_name.empty()) {
    target.node = find_node_address(link, request.node_name);
  }
  const std::vector<wire::FaultReport> reports =
      link.call(&Service::setFaults,
                [&](auto& rpc_request) { rpc_request = wire::to_wire(target, faults); })
          .reports;
  const auto failed = std::find_if(reports.begin(), reports.end(), [](const auto& report) {
    return report.reason != wire::FaultProblem::NONE;
  });
  if (failed == reports.end()) {
    write_faults(console.out, reports, request.format);
    return program::kSucceeded;
  }
  const ErrorCode code = failed->reason == wire::FaultProblem::NOT_ENABLED
                             ? ErrorCode::kNotAllowed
                             : ErrorCode::kUnreachable;
  if (reports.size() == 1) {
    throw Error(code, failed->problem);
  }
  write_faults(console.out, reports, request.format);
  return program::exit_code_of(code);
}

}  // namespace

int run(const SetFaultsRequest& request, CoordinatorClient& link, const Console& console) {
  return set(request, request.faults, link, console);
}

int run(const ClearFaultsRequest& request, CoordinatorClient& link, const Console& console) {
  return set(request, {}, link, console);
}

}  // namespace gradmill::client
