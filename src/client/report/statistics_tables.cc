#include "client/report/statistics_tables.h"

#include <array>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/description.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

/// One component of a query's latency.
struct Part {
  std::string_view name;
  wire::DurationStatistics wire::QueryStatistics::*durations;
};
constexpr std::array<Part, 3> kParts = {{{"queue", &wire::QueryStatistics::queue_seconds},
                                         {"compute", &wire::QueryStatistics::compute_seconds},
                                         {"total", &wire::QueryStatistics::total_seconds}}};

constexpr std::array kStatistics = {&wire::DurationStatistics::mean,
                                    &wire::DurationStatistics::sd,
                                    &wire::DurationStatistics::p50,
                                    &wire::DurationStatistics::p90,
                                    &wire::DurationStatistics::p95,
                                    &wire::DurationStatistics::p99};

bool is_active_state(wire::JobState::type state) {
  return state != wire::JobState::SUCCEEDED && state != wire::JobState::FAILED &&
         state != wire::JobState::CANCELLED;
}

std::string count_text(std::int64_t count, const std::string& singular, const std::string& plural) {
  return std::to_string(count) + ' ' + (count == 1 ? singular : plural);
}

/// The singular and plural name of what is counted, such as "task" and "tasks".
struct Unit {
  std::string singular;
  std::string plural;
};

void write_text(std::ostream& to,
                const wire::QueryStatistics& queries,
                const Unit& unit,
                bool is_active) {
  const double all =
      queries.seconds > 0 ? static_cast<double>(queries.queries) / queries.seconds : 0;
  if (queries.queries == 0) {
    to << (is_active ? "none so far\n" : "none\n");
    return;
  }
  to << count_text(queries.queries, unit.singular, unit.plural) << ", "
     << count_text(queries.rows, "row", "rows") << " in " << duration_text(queries.seconds)
     << fmt::format("; {:.1f} {} per second overall", all, unit.plural);
  if (is_active) {
    to << fmt::format(", {:.1f} over the last 10 s ({:.1f} rows/s)",
                      queries.queries_per_second,
                      queries.rows_per_second);
  }
  to << '\n';
  Table table = {{"TIME"},
                 {"MEAN", Table::Align::kRight},
                 {"SD", Table::Align::kRight},
                 {"P50", Table::Align::kRight},
                 {"P90", Table::Align::kRight},
                 {"P95", Table::Align::kRight},
                 {"P99", Table::Align::kRight}};
  for (const Part& part : kParts) {
    std::vector<std::string> cells = {std::string(part.name)};
    for (const auto statistic : kStatistics) {
      cells.push_back(duration_text(queries.*part.durations.*statistic));
    }
    table.add(std::move(cells));
  }
  table.write(to);
}

}  // namespace

void write_statistics(std::ostream& to, const wire::JobStatisticsResponse& job, Format format) {
  if (format == Format::kJson) {
    write_json(to, wire::to_json(job));
    return;
  }
  to << "job " << plain_line(job.job_id) << ", " << wire::enum_name(job.state) << ": ";
  if (!job.__isset.tasks) {
    to << "- (no statistics were recorded)\n" << std::flush;
    return;
  }
  const Unit unit = job.kind == "prediction" ? Unit{"batch", "batches"} : Unit{"task", "tasks"};
  write_text(to, job.tasks, unit, is_active_state(job.state));
  to << std::flush;
}

void write_statistics(std::ostream& to, const wire::ModelStatisticsResponse& model, Format format) {
  if (format == Format::kJson) {
    write_json(to, wire::to_json(model));
    return;
  }
  const std::string name = model.model + '@' + std::to_string(model.version);
  to << "model " << plain_line(name) << ", online predictions: ";
  write_text(to, model.requests, {"request", "requests"}, true);
  to << "model " << plain_line(name) << ", prediction jobs: ";
  write_text(to, model.batches, {"batch", "batches"}, true);
  to << std::flush;
}

}  // namespace gradmill::client
