#include "client/commands/questions.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "client/commands/job_profile.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_commands.h"
#include "client/commands/model_source.h"
#include "client/link/lookups.h"
#include "client/report/console.h"
#include "client/report/explanation_table.h"
#include "client/report/fault_table.h"
#include "client/report/figures.h"
#include "client/report/job_tables.h"
#include "client/report/json_output.h"
#include "client/report/model_tables.h"
#include "client/report/node_tables.h"
#include "client/report/statistics_tables.h"
#include "client/report/table.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "protocol/model_name.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;

struct Question {
  std::string_view noun;
  Verb verb;                            ///< Its parse() is made of the following.
  const char* help;                     ///< A sentence.
  void (*add)(CommandLine& line);       ///< What it takes besides the common options.
  Ask (*read)(const Arguments& given);  ///< Throws Error(kInvalidInput).
  decltype(&parse_common) parse = parse_common;
};

Ask list_jobs(const Arguments& given) {
  constexpr std::uint64_t kMost = std::numeric_limits<std::int32_t>::max();
  const auto limit = static_cast<std::uint32_t>(given.integer("--limit", 0, kMost));
  return [=](auto& link, auto& console, Format format) {
    write_jobs(console.out, find_jobs(link, limit), format);
  };
}

void add_forms_of_a_job(CommandLine& line) {
  add_job_argument(line);
  line.flag("--explain", "which node has what of it, and why the others do not")
      .flag("--profile", "where its time went, and whether sharing it out was worth it")
      .option("--plot", "FILE", "", "draw the profile, as SVG");
}

Ask show_job(const Arguments& given) {
  const std::string& job = given.text(kJob);
  const std::string& plot = given.text("--plot");
  if (given.flag("--explain") && (given.flag("--profile") || !plot.empty())) {
    contradict("--explain", given.flag("--profile") ? "--profile" : "--plot");
  }
  if (given.given("--plot") && !plot.ends_with(".svg")) {
    throw invalid_input("--plot: '" + plot + "' does not end with .svg");
  }
  if (given.flag("--profile") || !plot.empty()) {
    return [options = ProfileOptions{job, plot}](auto& link, auto& console, Format format) {
      show_profile(options, link, console, format);
    };
  }
  if (given.flag("--explain")) {
    return [job](auto& link, auto& console, Format format) {
      const std::string id = job_called(job, link);
      write_explanation(console.out,
                        link.call(&Service::explainJob, [&](auto& ask) { ask.job_id = id; }),
                        format);
    };
  }
  return [job](auto& link, auto& console, Format format) {
    const wire::GetJobResponse details = find_job(link, job_called(job, link));
    write_details(console.out,
                  details,
                  format,
                  details.status.kind == "search" ? reports_of(link, details.status)
                                                  : std::vector<wire::RoundReport>());
  };
}

Ask show_job_statistics(const Arguments& given) {
  return [job = given.text(kJob)](auto& link, auto& console, Format format) {
    const std::string id = job_called(job, link);
    write_statistics(console.out,
                     link.call(&Service::jobStatistics, [&](auto& ask) { ask.job_id = id; }),
                     format);
  };
}

Ask list_models(const Arguments& given) {
  const std::string model = given.given(kModel) ? given.text(kModel) : "";
  if (given.given(kModel)) {
    check_model_name(model);
  }
  return [=](auto& link, auto& console, Format format) {
    write_models(console.out, find_models(link, model), format);
  };
}

Ask show_model(const Arguments& given) {
  return [model = given.text(kModel), local = is_local(given)](
             auto& link, auto& console, Format format) {
    const std::optional<std::string> file =
        local ? local_model_file(model) : model_file_beside(link, model);
    file ? show_model_file(*file, format, console) : show_version(model, format, link, console);
  };
}

Ask show_model_statistics(const Arguments& given) {
  return [model = version_in(given)](auto& link, auto& console, Format format) {
    write_statistics(
        console.out,
        link.call(&Service::modelStatistics, [&](auto& ask) { ask.reference = model; }),
        format);
  };
}

Ask list_nodes(const Arguments& given) {
  return [tasks = given.flag("--tasks")](auto& link, auto& console, Format format) {
    tasks ? write_tasks(console.out, find_nodes(link), format)
          : write_nodes(console.out, find_nodes(link), format);
  };
}

Ask show_node_statistics(const Arguments& given) {
  const std::string address = given.given(kNode) ? given.address(kNode).text() : "";
  return [=](auto& link, auto& console, Format format) {
    const std::vector<wire::NodeStatus> nodes = find_nodes(link);
    if (address.empty()) {
      return write_stats(console.out, nodes, format);
    }
    const auto node = std::find_if(nodes.begin(), nodes.end(), [&](const wire::NodeStatus& one) {
      return one.node == address;
    });
    if (node == nodes.end()) {
      throw Error(ErrorCode::kNotFound,
                  "there is no node " + address + "; see " + program_name() + " node list");
    }
    write_stats(console.out, *node, format);
  };
}

Ask list_faults(const Arguments& /*given*/) {
  return [](auto& link, auto& console, Format format) {
    write_faults(console.out, link.call(&Service::listFaults).reports, format);
  };
}

/// Those that there are, as in `2 running, 5 succeeded`.
std::string counts_text(const std::map<std::string, std::int32_t>& counts) {
  std::string text;
  for (const auto& [state, count] : counts) {
    if (count > 0) {
      text += (text.empty() ? "" : ", ") + std::to_string(count) + ' ' + state;
    }
  }
  return text;
}

Ask show_coordinator(const Arguments& /*given*/) {
  return [](auto& link, auto& console, Format format) {
    const wire::CoordinatorStatus status = link.call(&Service::getCoordinator);
    if (format == Format::kJson) {
      write_json(console.out, wire::to_json(status));
      return;
    }
    write_properties(console.out,
                     {{"version", status.version},
                      {"uptime", time_text(status.uptime_seconds)},
                      {"policy", status.policy},
                      {"epoch", std::to_string(status.epoch)},
                      {"state folder", bytes_text(static_cast<std::uint64_t>(status.folder_bytes))},
                      {"jobs", counts_text(status.jobs)},
                      {"nodes", counts_text(status.nodes)}});
  };
}

/// To ask for more is one more entry.
std::vector<Question> table() {
  return {
      {"job",
       {"list", "ls", "list", "jobs, newest first", {}},
       "Lists jobs, newest first.",
       [](CommandLine& line) { line.option("--limit", "N", "20", "the newest so many; 0: all"); },
       list_jobs},
      {"job",
       {"show", "", "show ID", "how a job stands and what it is", {}},
       "Shows how a job stands and what it is.",
       add_forms_of_a_job,
       show_job},
      {"job",
       {"stats", "", "stats ID", "how long its tasks took", {}},
       "Shows how many tasks a job has done, and how long they took.",
       add_job_argument,
       show_job_statistics},
      {"model",
       {"list", "ls", "list [NAME]", "models, or the versions of one", {}},
       "Lists models with their champions, or the versions of one.",
       [](CommandLine& line) {
         line.optional_positional(kModel, "NAME: list its versions, newest first");
       },
       list_models},
      {"model",
       {"show", "", "show NAME[@V|@ALIAS]", "lineage, metrics, columns; also of a FILE", {}},
       "Shows where a model comes from, what it takes, and how good it is.",
       [](CommandLine& line) { line.positional(kModel, kModelOrFileHelp); },
       show_model,
       parse_local_or_common},
      {"model",
       {"stats", "", "stats NAME[@V|@ALIAS]", "how long its predictions took", {}},
       "Shows how many predictions a version was asked for, and how long they took.",
       add_version_argument,
       show_model_statistics},
      {"node",
       {"list", "ls", "list [--tasks]", "nodes and how they stand", {}},
       "Lists the nodes and how they stand.",
       [](CommandLine& line) {
         line.flag("--tasks", "what each works on now, and when it last answered a query");
       },
       list_nodes},
      {"node",
       {"stats", "", "stats [HOST:PORT]", "what nodes did", {}},
       "Shows what nodes did since the coordinator's start.",
       [](CommandLine& line) {
         line.optional_positional(kNode, "HOST:PORT of one node; all if not given");
       },
       show_node_statistics},
      {"fault",
       {"list", "ls", "list", "faults, and how often they struck", {}},
       "Lists the faults that are set, and in brackets how often each struck so far.",
       [](CommandLine& /*line*/) {},
       list_faults},
      {"coordinator",
       {"show", "", "show", "version, uptime, policy, disk, jobs, nodes", {}},
       "Shows how the coordinator itself stands, and counts its jobs and nodes by state.",
       [](CommandLine& /*line*/) {},
       show_coordinator},
  };
}

std::optional<Request> parse(const Question& question, const std::vector<std::string>& words) {
  CommandLine line(
      program_name() + " " + std::string(question.noun) + ' ' + std::string(question.verb.name),
      question.help);
  question.add(line);
  AskRequest request;
  const std::optional<Arguments> given = question.parse(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.ask = question.read(*given);
  return request;
}

}  // namespace

std::vector<std::pair<std::string_view, Verb>> questions() {
  std::vector<std::pair<std::string_view, Verb>> all;
  for (const Question& question : table()) {
    all.emplace_back(question.noun, question.verb);
    all.back().second.parse = [question](const auto& words) { return parse(question, words); };
  }
  return all;
}

}  // namespace gradmill::client
