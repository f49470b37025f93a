#include "client/commands/job_scheduling.h"

#include <ostream>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/program/exit_code.h"
#include "client/report/json_output.h"
#include "wire/json.h"
#include "wire/scheduling_convert.h"

namespace gradmill::client {

int run(const SchedulingRequest& request, CoordinatorClient& link, const Console& console) {
  if (request.mode) {
    link.call(&Service::setScheduling,
              [&](auto& rpc_request) { rpc_request.mode = wire::to_wire(*request.mode); });
  }
  const SchedulingMode mode =
      request.mode ? *request.mode : wire::scheduling_from(link.call(&Service::getScheduling).mode);
  if (request.format == Format::kJson) {
    wire::SchedulingShown shown;
    shown.scheduling = name_of(mode);
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << "scheduling: " << name_of(mode) << '\n' << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
