#include "client/report/node_tables.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

std::string ago_text(bool is_known, double seconds) {
  constexpr double kMinute = 60;
  if (!is_known) {
    return "never";
  }
  return (seconds < kMinute ? fmt::format("{:.1f} s", seconds) : time_text(seconds)) + " ago";
}

/// Describes a task by its batch, its fit, or its round and shard.
std::string task_text(const wire::NodeTask& task) {
  return task.kind == "training"
             ? fmt::format("round {} shard {}", task.round, task.shard)
             : fmt::format("{} {}", task.kind == "prediction" ? "batch" : "fit", task.shard);
}

/// Names the main library of each runtime. JSON has the whole fingerprints.
std::string runtimes_text(const wire::NodeStatus& node) {
  std::vector<std::string> libraries;
  for (const std::string& runtime : {node.runtime, node.finetune_runtime}) {
    if (!runtime.empty()) {
      libraries.push_back(runtime.substr(0, runtime.find(',')));
    }
  }
  return fmt::to_string(fmt::join(libraries, ", "));
}

/// A fault takes precedence over the problems that do not stop the node.
std::string node_problem_text(const wire::NodeStatus& node) {
  if (node.status_message.empty() && !node.relay_reason.empty()) {
    return "the coordinator relays its data: " + node.relay_reason;
  }
  return !node.status_message.empty() || node.sandbox_missing.empty()
             ? node.status_message
             : fmt::format("incomplete sandbox: no {}", fmt::join(node.sandbox_missing, " or "));
}

void write_in_json(std::ostream& to, const std::vector<wire::NodeStatus>& nodes) {
  auto list = nlohmann::ordered_json::array();
  for (const wire::NodeStatus& node : nodes) {
    list.push_back(wire::to_json(node));
  }
  write_json(to, list);
}

}  // namespace

void write_nodes(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format) {
  if (format == Format::kJson) {
    write_in_json(to, nodes);
    return;
  }
  Table table = {{"NODE"},
                 {"NAME"},
                 {"STATE"},
                 {"SOURCE"},
                 {"SLOTS", Table::Align::kRight},
                 {"RUNNING", Table::Align::kRight},
                 {"CPU", Table::Align::kRight},
                 {"MEMORY", Table::Align::kRight},
                 {"TRAFFIC", Table::Align::kRight},
                 {"LAST SEEN", Table::Align::kRight},
                 {"RUNTIME"},
                 {"MODELS"},
                 {"PROBLEM"}};
  table.omit_if_too_wide({"SOURCE", "TRAFFIC", "LAST SEEN", "MEMORY", "CPU", "RUNTIME"});
  for (const wire::NodeStatus& node : nodes) {
    const bool is_alive = node.state == wire::NodeState::ALIVE;  // Otherwise its usage is stale.
    table.add({node.node,
               node.name,
               wire::enum_name(node.state),
               wire::enum_name(node.source),
               std::to_string(node.slots),
               std::to_string(node.running),
               is_alive ? fmt::format("{:.0f} %", node.cpu_percent) : "",
               is_alive ? bytes_text(static_cast<std::uint64_t>(node.memory_bytes)) : "",
               is_alive ? bytes_text(static_cast<std::uint64_t>(node.bytes_per_second)) + "/s" : "",
               ago_text(node.__isset.last_contact_seconds_ago, node.last_contact_seconds_ago),
               runtimes_text(node),
               fmt::format("{}", fmt::join(node.models, ", ")),
               node_problem_text(node)});
  }
  table.write(to);
}

void write_tasks(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format) {
  if (format == Format::kJson) {
    // `tasks` is normally a count, but with --tasks it is the list of running tasks.
    auto list = nlohmann::ordered_json::array();
    for (const wire::NodeStatus& node : nodes) {
      list.push_back(wire::to_json(node));
      list.back()["tasks"] = list.back().at("active_tasks");
      list.back().erase("active_tasks");
    }
    write_json(to, list);
    return;
  }
  Table table = {{"NODE"},
                 {"STATE"},
                 {"MEMBER SINCE"},
                 {"LAST QUERY", Table::Align::kRight},
                 {"JOB"},
                 {"TASK"},
                 {"ELAPSED", Table::Align::kRight}};
  table.omit_if_too_wide({"MEMBER SINCE"});
  for (const wire::NodeStatus& node : nodes) {
    std::vector<std::string> cells = {
        node.node,
        wire::enum_name(node.state),
        local_time_text(node.member_since),
        ago_text(node.__isset.last_query_seconds_ago, node.last_query_seconds_ago)};
    if (node.active_tasks.empty()) {
      cells.insert(cells.end(), 3, "");
      table.add(cells);
    }
    for (const wire::NodeTask& task : node.active_tasks) {
      std::vector<std::string> row = cells;
      row.push_back(task.job_id);
      row.push_back(task_text(task));
      row.push_back(duration_text(task.seconds));
      table.add(std::move(row));
    }
  }
  table.write(to);
}

void write_stats(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format) {
  if (format == Format::kJson) {
    write_in_json(to, nodes);
    return;
  }
  using Align = Table::Align;
  Table table = {{"NODE"},
                 {"TASKS", Align::kRight},
                 {"REFUSED", Align::kRight},
                 {"FAILED", Align::kRight},
                 {"SPECULATIVE", Align::kRight},
                 {"MISSED HEARTBEATS", Align::kRight},
                 {"FALSE ALARMS", Align::kRight},
                 {"SENT", Align::kRight},
                 {"RECEIVED", Align::kRight},
                 {"UPTIME", Align::kRight}};
  table.omit_if_too_wide({"UPTIME", "SPECULATIVE", "RECEIVED", "SENT"});
  for (const wire::NodeStatus& node : nodes) {
    table.add({node.node,
               std::to_string(node.tasks),
               std::to_string(node.refused),
               std::to_string(node.failed),
               std::to_string(node.speculative_attempts),
               std::to_string(node.heartbeats_missed),
               std::to_string(node.false_suspicions),
               bytes_text(static_cast<std::uint64_t>(node.bytes_sent)),
               bytes_text(static_cast<std::uint64_t>(node.bytes_received)),
               time_text(node.uptime_seconds)});
  }
  table.write(to);
}

void write_node(std::ostream& to, const wire::NodeStatus& node, Format format) {
  if (format == Format::kJson) {
    write_json(to, wire::to_json(node));
  } else {
    write_nodes(to, {node}, format);
  }
}

void write_stats(std::ostream& to, const wire::NodeStatus& node, Format format) {
  if (format == Format::kJson) {
    write_json(to, wire::to_json(node));
  } else {
    write_stats(to, std::vector{node}, format);
  }
}

}  // namespace gradmill::client
