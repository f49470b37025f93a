#include "client/report/statistics_tables.h"

#include <algorithm>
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
  wire::DurationStatistics wire::QueryStatistics::* durations;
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
  const auto overall = [&](std::int64_t count) {
    return queries.seconds > 0 ? static_cast<double>(count) / queries.seconds : 0;
  };
  if (queries.queries == 0) {
    to << (is_active ? "none so far\n" : "none\n");
    return;
  }
  to << count_text(queries.queries, unit.singular, unit.plural) << ", "
     << count_text(queries.rows, "row", "rows") << " in " << duration_text(queries.seconds)
     << fmt::format("\n{:.1f} rows per second overall ({:.1f} {}/s)",
                    overall(queries.rows),
                    overall(queries.queries),
                    unit.plural);
  if (is_active) {
    to << fmt::format(", {:.1f} over the last 10 s ({:.1f} {}/s)",
                      queries.rows_per_second,
                      queries.queries_per_second,
                      unit.plural);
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

/// Formats a share so that a rare event does not look like none.
std::string monitored_percent(double share) {
  return share == 0 ? "0%" : share < 0.001 ? "<0.1%" : fmt::format("{:.1f}%", 100 * share);
}

std::string shares_text(const wire::MonitoredShare& of) {
  return monitored_percent(of.share) +
         (of.__isset.training_share ? " (" + monitored_percent(of.training_share) + ')' : "");
}

/// Prints `table` with a row for each entry. Of many entries, it has those with the highest counts.
template <class Entry>
void write_monitored(std::ostream& to,
                     Table table,
                     std::vector<Entry> entries,
                     const auto& count_of,
                     const auto& cells_of) {
  constexpr std::size_t kRowsMax = 30;
  const std::size_t all = entries.size();
  if (all > kRowsMax) {
    std::ranges::stable_sort(entries, std::greater(), count_of);
    entries.resize(kRowsMax);
  }
  for (const Entry& entry : entries) {
    table.add(cells_of(entry));
  }
  if (all > 0) {
    table.write(to << '\n');
  }
  if (all > kRowsMax) {
    to << "and " << all - kRowsMax << " more; --format json lists all\n";
  }
}

void write_inputs(std::ostream& to, const wire::InputStatistics& inputs) {
  constexpr auto kRight = Table::Align::kRight;
  const wire::MonitoredShare& any =
      inputs.columns.empty() ? inputs.classes.front().predicted : inputs.columns.front().missing;
  to << "\nshares of " << count_text(inputs.rows, "row", "rows") << " predicted online"
     << (any.__isset.training_share ? " (and of the training rows):\n"
                                    : "; the model file has no training shares:\n");
  write_monitored(
      to,
      {{"COLUMN"},
       {"MISSING", kRight},
       {"UNKNOWN", kRight},
       {"OUT OF RANGE", kRight},
       {"TRAINING RANGE"}},
      inputs.columns,
      [](const wire::MonitoredColumn& column) {
        return column.missing.count + column.unknown.count + column.out_of_range.count;
      },
      [](const wire::MonitoredColumn& column) -> std::vector<std::string> {
        const bool has_range = column.__isset.out_of_range;
        return {
            column.name,
            shares_text(column.missing),
            column.__isset.unknown ? shares_text(column.unknown) : "",
            has_range ? shares_text(column.out_of_range) : "",
            has_range
                ? fmt::format("{:.7g} to {:.7g}", column.training_minimum, column.training_maximum)
                : ""};
      });
  write_monitored(
      to,
      {{"PREDICTED CLASS"}, {"ROWS", kRight}, {"SHARE", kRight}},
      inputs.classes,
      [](const wire::MonitoredClass& entry) { return entry.predicted.count; },
      [](const wire::MonitoredClass& entry) -> std::vector<std::string> {
        return {entry.label, std::to_string(entry.predicted.count), shares_text(entry.predicted)};
      });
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
  if (!model.inputs.columns.empty() || !model.inputs.classes.empty()) {
    write_inputs(to, model.inputs);
  }
  to << std::flush;
}

}  // namespace gradmill::client
