#include "client/commands/query_commands.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "client/commands/job_profile.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_commands.h"
#include "client/commands/model_source.h"
#include "client/commands/staging.h"
#include "client/report/console.h"
#include "client/report/explanation_table.h"
#include "client/report/fault_table.h"
#include "client/report/formatting.h"
#include "client/report/job_tables.h"
#include "client/report/json_output.h"
#include "client/report/model_tables.h"
#include "client/report/node_tables.h"
#include "client/report/report.h"
#include "client/report/statistics_tables.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/sdk/link/lookups.h"
#include "protocol/model_name.h"
#include "wire/diagnostic_convert.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;

struct QueryCommand {
  std::string_view noun;
  Command verb;                           ///< Its `parse` is built from the fields below.
  const char* help;                       ///< The description shown by --help.
  void (*add)(CommandLine& line);         ///< Declares the command's own arguments.
  Query (*read)(const Arguments& given);  ///< Throws Error(kInvalidInput).
  decltype(&parse_common) parse = parse_common;
};

constexpr std::array<std::string_view, 7> kJobStateNames = {
    "pending", "running", "recovering", "paused", "succeeded", "failed", "cancelled"};

void add_job_list_arguments(CommandLine& line) {
  line.option("--limit", "N", "20", "maximum number of jobs; 0 lists all")
      .option("--state",
              "STATE",
              "",
              fmt::format("list only the jobs in one state: {}", fmt::join(kJobStateNames, ", ")))
      .values(kJobStateNames);
}

Query list_jobs(const Arguments& given) {
  constexpr std::uint64_t kMax = std::numeric_limits<std::int32_t>::max();
  const auto limit = static_cast<std::uint32_t>(given.integer("--limit", 0, kMax));
  const std::string& state = given.text("--state");
  require_input(
      !given.given("--state") || std::ranges::contains(kJobStateNames, state),
      fmt::format("--state: '{}' is not one of {}", state, fmt::join(kJobStateNames, ", ")));
  return [=](auto& link, auto& console, Format format) {
    std::vector<wire::JobSummary> jobs = find_jobs(link, state.empty() ? limit : 0);
    if (!state.empty()) {
      std::erase_if(jobs, [&](const auto& job) { return wire::enum_name(job.state) != state; });
    }
    if (limit > 0 && jobs.size() > limit) {
      jobs.resize(limit);
    }
    write_jobs(console.out, jobs, format);
  };
}

void add_job_show_arguments(CommandLine& line) {
  add_job_argument(line);
  line.flag("--explain", "show which nodes run the job's tasks, and why others do not")
      .flag("--profile", "show a timing breakdown and the parallel speed-up");
}

Query show_job(const Arguments& given) {
  const std::string& job = given.text(kJob);
  if (given.flag("--explain") && given.flag("--profile")) {
    throw_conflict("--explain", "--profile");
  }
  if (given.flag("--profile")) {
    return [job](auto& link, auto& console, Format format) {
      show_profile(job, link, console, format);
    };
  }
  if (given.flag("--explain")) {
    return [job](auto& link, auto& console, Format format) {
      const std::string id = resolve_job_id(job, link);
      write_explanation(
          console.out,
          link.call(&Service::explainJob, [&](auto& rpc_request) { rpc_request.job_id = id; }),
          format);
    };
  }
  return [job](auto& link, auto& console, Format format) {
    const wire::GetJobResponse details = find_job(link, resolve_job_id(job, link));
    write_details(console.out,
                  details,
                  format,
                  FollowedJob{details.status, {}}.is_single_fit()
                      ? fetch_round_reports(link, details.status)
                      : std::vector<wire::RoundReport>());
  };
}

Query show_job_statistics(const Arguments& given) {
  return [job = given.text(kJob)](auto& link, auto& console, Format format) {
    const std::string id = resolve_job_id(job, link);
    write_statistics(
        console.out,
        link.call(&Service::jobStatistics, [&](auto& rpc_request) { rpc_request.job_id = id; }),
        format);
  };
}

Query list_models(const Arguments& given) {
  const std::string model = given.given(kModel) ? given.text(kModel) : "";
  if (given.given(kModel)) {
    check_model_name(model);
  }
  return [=](auto& link, auto& console, Format format) {
    write_models(console.out, find_models(link, model), format);
  };
}

Query show_model(const Arguments& given) {
  return [model = given.text(kModel), local = is_local(given)](
             auto& link, auto& console, Format format) {
    std::string name = model;
    with_staged_inputs(
        {&name},
        link,
        console,
        [&](const Console& labelled, const auto&) {
          const std::optional<std::string> file = resolve_model_file(name, local, link);
          file ? show_model_file(*file, format, labelled)
               : show_version(name, format, link, labelled);
        },
        !local);
  };
}

Query show_model_statistics(const Arguments& given) {
  return [model = read_model_reference(given)](auto& link, auto& console, Format format) {
    const wire::ModelStatisticsResponse statistics = link.call(
        &Service::modelStatistics, [&](auto& rpc_request) { rpc_request.reference = model; });
    write_statistics(console.out, statistics, format);
    if (format == Format::kText) {
      console.print_line(
          "requests to gradmill serve are not included; see its home page or /statistics");
    }
    for (const wire::Diagnostic& warning : statistics.inputs.warnings) {
      console.warn(Diagnostics{wire::from_wire(warning)});
    }
  };
}

Query list_nodes(const Arguments& given) {
  return [tasks = given.flag("--tasks")](auto& link, auto& console, Format format) {
    tasks ? write_tasks(console.out, find_nodes(link), format)
          : write_nodes(console.out, find_nodes(link), format);
  };
}

Query show_node_statistics(const Arguments& given) {
  const std::string wanted = given.given(kNode) ? read_node(given) : "";
  return [=](auto& link, auto& console, Format format) {
    const std::vector<wire::NodeStatus> nodes = find_nodes(link);
    if (wanted.empty()) {
      return write_stats(console.out, nodes, format);
    }
    const std::string address = find_node_address(link, wanted).text();
    const auto node = std::find_if(nodes.begin(), nodes.end(), [&](const wire::NodeStatus& status) {
      return status.node == address;
    });
    if (node == nodes.end()) {
      throw Error(ErrorCode::kNotFound,
                  "there is no node " + address + "; see " + program_name() + " node list");
    }
    write_stats(console.out, *node, format);
  };
}

Query list_faults(const Arguments& /*given*/) {
  return [](auto& link, auto& console, Format format) {
    write_faults(console.out, link.call(&Service::listFaults).reports, format);
  };
}

/// Formats the non-zero counts, as in `2 running, 5 succeeded`.
std::string counts_text(const std::map<std::string, std::int32_t>& counts) {
  std::string text;
  for (const auto& [state, count] : counts) {
    if (count > 0) {
      text += (text.empty() ? "" : ", ") + std::to_string(count) + ' ' + state;
    }
  }
  return text;
}

std::string space_text(const std::map<std::string, std::int64_t>& space) {
  std::string text;
  for (const auto& [kind, bytes] : space) {
    if (bytes > 0) {
      text +=
          (text.empty() ? "" : ", ") + kind + ' ' + bytes_text(static_cast<std::uint64_t>(bytes));
    }
  }
  return text;
}

Query show_coordinator(const Arguments& /*given*/) {
  return [](auto& link, auto& console, Format format) {
    const wire::CoordinatorStatus status = link.call(&Service::getCoordinator);
    if (format == Format::kJson) {
      write_json(console.out, wire::to_json(status));
      return;
    }
    write_properties(
        console.out,
        {{"version", status.version},
         {"uptime", time_text(status.uptime_seconds)},
         {"policy", status.policy},
         {"epoch", std::to_string(status.epoch)},
         {"blob store size", bytes_text(static_cast<std::uint64_t>(status.stored_bytes))},
         {"space used", space_text(status.space)},
         {"jobs", counts_text(status.jobs)},
         {"nodes", counts_text(status.nodes)}});
  };
}

/// Defines the read-only commands. A new command needs only an entry here.
std::vector<QueryCommand> table() {
  return {
      {"job",
       {"list", "ls", "list", "List jobs, newest first", {}},
       "List jobs, newest first.",
       add_job_list_arguments,
       list_jobs},
      {"job",
       {"show", "", "show ID", "Show a job's status and settings", {}},
       "Show a job's status and settings.",
       add_job_show_arguments,
       show_job},
      {"job",
       {"stats", "", "stats ID", "Show task throughput and latency", {}},
       "Show the throughput and latency of a job's tasks.",
       add_job_argument,
       show_job_statistics},
      {"model",
       {"list", "ls", "list [NAME]", "List models, or one model's versions", {}},
       "List models with their champion versions, or all versions of one model.",
       [](CommandLine& line) {
         line.optional_positional(kModel, "list the versions of this model, newest first");
       },
       list_models},
      {"model",
       {"show", "", "show NAME[@V|@ALIAS]", "Show a registered model or a model file", {}},
       "Show a model's lineage, input columns and metrics.",
       [](CommandLine& line) { line.positional(kModel, kModelOrFileHelp); },
       show_model,
       parse_local_or_common},
      {"model",
       {"stats", "", "stats NAME[@V|@ALIAS]", "Show latency and input statistics", {}},
       "Show a model version's throughput and latency, and compare its inputs with the training "
       "data.",
       add_version_argument,
       show_model_statistics},
      {"node",
       {"list", "ls", "list [--tasks]", "List compute nodes", {}},
       "List the compute nodes and their states.",
       [](CommandLine& line) {
         line.flag("--tasks", "show each node's running tasks and the time of its last query");
       },
       list_nodes},
      {"node",
       {"stats", "", "stats [NAME|HOST:PORT]", "Show task and traffic counters", {}},
       "Show each node's task and traffic counters since the coordinator started.",
       [](CommandLine& line) {
         line.optional_positional(kNode, "name or HOST:PORT of a node (default: all nodes)");
       },
       show_node_statistics},
      {"fault",
       {"list", "ls", "list", "List injected faults", {}},
       "List the fault injection settings, with injection counts in parentheses.",
       [](CommandLine& /*line*/) {},
       list_faults},
      {"coordinator",
       {"show", "", "show", "Show the coordinator's status", {}},
       "Show the coordinator's version, uptime, policy, disk usage, and job and node counts.",
       [](CommandLine& /*line*/) {},
       show_coordinator},
  };
}

std::optional<Request> parse(const QueryCommand& query, const std::vector<std::string>& words) {
  CommandLine line(
      program_name() + " " + std::string(query.noun) + ' ' + std::string(query.verb.name),
      query.help);
  query.add(line);
  QueryRequest request;
  const std::optional<Arguments> given = query.parse(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.execute = query.read(*given);
  return request;
}

}  // namespace

std::vector<std::pair<std::string_view, Command>> query_commands() {
  std::vector<std::pair<std::string_view, Command>> all;
  for (const QueryCommand& query : table()) {
    all.emplace_back(query.noun, query.verb);
    all.back().second.parse = [query](const auto& words) { return parse(query, words); };
  }
  return all;
}

}  // namespace gradmill::client
