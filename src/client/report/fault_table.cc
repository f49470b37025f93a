#include "client/report/fault_table.h"

#include <cstdint>
#include <string>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

/// Formats a fault's setting, if any, followed by its non-zero injection count in parentheses.
std::string cell(bool is_set, const std::string& value, std::int64_t injection_count) {
  const std::string count = injection_count > 0 ? "(" + std::to_string(injection_count) + ")" : "";
  return is_set ? value + (injection_count > 0 ? " " : "") + count : count;
}

std::vector<std::string> row(const wire::FaultReport& report) {
  const wire::FaultSettings& faults = report.faults;
  const wire::FaultCounts& injected = report.injected;
  const auto share = [](double value, std::int64_t injection_count) {
    return cell(value > 0, fmt::format("{:g}", value), injection_count);
  };
  return {report.server,
          share(faults.drop_requests, injected.drop_requests),
          share(faults.drop_replies, injected.drop_replies),
          cell(faults.delay_ms > 0, std::to_string(faults.delay_ms) + " ms", injected.delay),
          share(faults.corrupt, injected.corrupt),
          cell(faults.slow > 1, fmt::format("{:g} x", faults.slow), injected.slow),
          cell(faults.crash_after > 0, std::to_string(faults.crash_after), 0),
          report.problem};
}

}  // namespace

void write_faults(std::ostream& to, const std::vector<wire::FaultReport>& reports, Format format) {
  if (format == Format::kJson) {
    auto list = nlohmann::ordered_json::array();
    for (const wire::FaultReport& report : reports) {
      list.push_back(without_nulls(wire::to_json(report)));
    }
    write_json(to, list);
    return;
  }
  Table table = {{"SERVER"},
                 {"DROP REQUESTS"},
                 {"DROP REPLIES"},
                 {"DELAY"},
                 {"CORRUPT"},
                 {"SLOW"},
                 {"CRASH AFTER"},
                 {"PROBLEM"}};
  for (const wire::FaultReport& report : reports) {
    table.add(row(report));
  }
  table.write(to);
}

}  // namespace gradmill::client
