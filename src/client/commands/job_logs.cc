#include "client/commands/job_logs.h"

#include <cstdint>
#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "client/commands/job_reference.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

std::string line_of(const wire::JobEvent& event) {
  std::string line = local_time_text(event.time) + ' ' + event.level + ' ' + event.event;
  const auto add = [&](const char* name, bool is_known, const std::string& value) {
    if (is_known) {
      line += std::string(" ") + name + ' ' + value;
    }
  };
  add("round", event.__isset.round, std::to_string(event.round));
  add("shard", event.__isset.shard, std::to_string(event.shard));
  add("attempt", event.__isset.attempt, std::to_string(event.attempt));
  add("node", event.__isset.node, event.node);
  add("reason", event.__isset.reason, event.reason);
  return plain_line(line + (event.__isset.message ? ": " + event.message : ""));
}

/// Streams events as they arrive, except that a JSON array is buffered until finish().
class LogWriter {
 public:
  LogWriter(std::ostream& to, const JobLogsRequest& request) : to_(to), request_(request) {}

  void write(const wire::JobEvent& event) {
    if (request_.format == Format::kText) {
      to_ << line_of(event) << '\n';
    } else if (request_.follow) {
      write_json_line(to_, without_nulls(wire::to_json(event)));
    } else {
      array_.push_back(without_nulls(wire::to_json(event)));
    }
  }

  void finish() {
    if (request_.format == Format::kJson && !request_.follow) {
      write_json(to_, array_);
    }
    to_ << std::flush;
  }

 private:
  std::ostream& to_;
  const JobLogsRequest& request_;
  nlohmann::ordered_json array_ = nlohmann::ordered_json::array();
};

}  // namespace

int run(const JobLogsRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = resolve_job_id(request.job, link);
  LogWriter writer(console.out, request);
  std::int64_t last = 0;
  std::int64_t submitted = 0;
  for (bool more = true; more;) {
    if (console.interrupted) {
      return program::kDetached;
    }
    const auto fill = [&](auto& rpc_request) {
      rpc_request.job_id = id;
      rpc_request.after = last;
    };
    const wire::JobLogsResponse log =
        request.follow ? link.long_poll(&Service::jobLogs,
                                        fill,
                                        [](const auto& update) {
                                          return update.ended || !update.events.empty();
                                        })
                       : link.call(&Service::jobLogs, fill);
    check_same_job(id, submitted, log.submitted);
    submitted = log.submitted;
    for (const wire::JobEvent& event : log.events) {
      writer.write(event);
      last = event.sequence;
    }
    console.out << std::flush;
    more = !log.ended && (request.follow || !log.events.empty());
  }
  writer.finish();
  return program::kSucceeded;
}

}  // namespace gradmill::client
