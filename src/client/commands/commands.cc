#include "client/commands/commands.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/number.h"
#include "base/overload.h"
#include "base/program/arguments.h"
#include "base/program/completion.h"
#include "base/program/exit_code.h"
#include "client/commands/backup_commands.h"
#include "client/commands/describe_command.h"
#include "client/commands/enrollment_commands.h"
#include "client/commands/evaluate_command.h"
#include "client/commands/explain_command.h"
#include "client/commands/fault_commands.h"
#include "client/commands/file_commands.h"
#include "client/commands/garbage_command.h"
#include "client/commands/job_commands.h"
#include "client/commands/job_control.h"
#include "client/commands/job_following.h"
#include "client/commands/job_logs.h"
#include "client/commands/job_scheduling.h"
#include "client/commands/model_commands.h"
#include "client/commands/node_commands.h"
#include "client/commands/predict_command.h"
#include "client/commands/prediction_job.h"
#include "client/commands/query_commands.h"
#include "client/commands/samples_command.h"
#include "client/commands/serve_command.h"
#include "client/commands/staging.h"
#include "client/commands/token_commands.h"
#include "client/commands/training_command.h"
#include "client/commands/up_command.h"
#include "client/commands/user_commands.h"
#include "client/report/output_file.h"
#include "client/request/command.h"
#include "client/request/describe_request.h"
#include "client/request/explain_request.h"
#include "client/request/fault_request.h"
#include "client/request/job_request.h"
#include "client/request/model_request.h"
#include "client/request/node_request.h"
#include "client/request/predict_request.h"
#include "client/request/program_name.h"
#include "client/request/train_request.h"
#include "client/request/training_options.h"
#include "protocol/output_place.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

/// A command that has subcommands, such as `job` or `model`.
struct CommandGroup {
  std::string_view name;
  std::vector<Command> commands;
};

/// Returns all command groups. Within a group, read-only subcommands come first.
std::vector<CommandGroup> command_groups() {
  std::vector<CommandGroup> all;
  const auto add = [&](std::string_view name, const Command& command) {
    auto group = std::find_if(
        all.begin(), all.end(), [&](const CommandGroup& known) { return known.name == name; });
    if (group == all.end()) {
      group = all.insert(group, {name, {}});
    }
    group->commands.push_back(command);
  };
  for (const auto& [group, command] : query_commands()) {
    add(group, command);
  }
  for (const auto& [group, commands] : {std::pair("job", job_subcommands()),
                                        std::pair("model", model_subcommands()),
                                        std::pair("file", file_subcommands()),
                                        std::pair("node", node_subcommands()),
                                        std::pair("fault", fault_subcommands()),
                                        std::pair("user", user_verbs()),
                                        std::pair("token", token_subcommands())}) {
    for (const Command& command : commands) {
      add(group, command);
    }
  }
  return all;
}

/// The number of entries at the start of top_level_commands() that the help lists as the main
/// commands.
constexpr std::size_t kMainCommandCount = 3;

std::optional<Request> parse_help(const Words& words);

/// Returns the commands that have no subcommands.
std::span<const Command> top_level_commands() {
  static const auto commands = std::to_array<Command>({
      {"train", "", "train FILE", "Train a model on a table", parse_train},
      {"predict", "", "predict MODEL FILE", "Predict for rows, images or texts", parse_predict},
      {"up", "", "up", "Start a cluster and the web UI", parse_up},
      {"serve", "", "serve MODEL", "Serve one model over HTTP", parse_serve},
      {"describe", "", "describe FILE", "Summarise data and report problems", parse_describe},
      {"evaluate", "", "evaluate MODEL... DATA", "Measure and compare models", parse_evaluate},
      {"explain", "", "explain MODEL FILE", "Show which columns matter", parse_explain},
      {"embed",
       "",
       "embed MODEL DATA --output FILE",
       "Compute embeddings of images or texts",
       parse_embed},
      {"samples", "", "samples [DIR]", "Write the sample data sets", parse_samples},
      {"gc", "", "gc", "Delete old jobs, versions and unused data", parse_collect_garbage},
      {"backup", "", "backup FILE", "Back up a cluster's store", parse_backup},
      {"restore", "", "restore FILE", "Load a backup into an empty store", parse_restore},
      {"join",
       "",
       "join HOST:PORT --token TOKEN",
       "Add this machine to a cluster",
       parse_cluster_join},
      {"login",
       "",
       "login HOST:PORT --token TOKEN",
       "Use a cluster from this machine",
       parse_login},
      {"logout", "", "logout", "Revoke and delete the login", parse_logout},
      {"help", "", "help [COMMAND...]", "Show the options of a command", parse_help},
  });
  return commands;
}

std::vector<std::string_view> top_level_names() {
  std::vector<std::string_view> names = names_of(top_level_commands());
  for (const CommandGroup& group : command_groups()) {
    names.push_back(group.name);
  }
  return names;
}

constexpr const char* kExamplesHelp = R"(
Examples:
  gradmill train houses.csv --label price
  gradmill predict houses.safetensors new.csv --output prices.csv
  gradmill up
)";

constexpr const char* kExitCodesHelp =
    "Exit codes: 0 succeeded, 1 the job failed, 2 usage or bad input, 3 cancelled,\n"
    "4 coordinator unreachable, 5 not allowed, 6 no such job, model, node or file,\n"
    "130 detached by Ctrl-C.\n";

std::string command_overview() {
  std::string text = "Main commands:\n" +
                     format_command_list("", top_level_commands().first(kMainCommandCount)) +
                     kExamplesHelp + "\nOther commands:\n" +
                     format_command_list("", top_level_commands().subspan(kMainCommandCount)) +
                     "\nCluster commands (run gradmill up, log in, or set --coordinator or "
                     "GRADMILL_COORDINATOR):\n";
  for (const CommandGroup& group : command_groups()) {
    text += format_command_list(std::string(group.name), group.commands) + '\n';
  }
  return text +
         "Use 'latest' as the ID of the most recent job.\n"
         "Use store:NAME[@VERSION] in place of a local path to read or write a stored file.\n";
}

CommandLine positional_command_line() {
  CommandLine line("client", "Train an MLP on a cluster and report its validation error.");
  line.positional("<coordinator_ip>", "host name or IP address of the coordinator")
      .values(top_level_names())
      .positional("<coordinator_port>", "port of the coordinator")
      .positional("<dir>", "directory containing train_*.txt and validate_*.txt, or any table")
      .optional_positional("<rounds>", "number of rounds; a round trains all shards and averages")
      .optional_positional("<epochs>", "epochs per round; --steps-per-round overrides this")
      .optional_positional("<h>", "hidden layer sizes, e.g. 24 or 256,128")
      .optional_positional("<eta>", "learning rate; see --learning-rate");
  add_training_options(line);
  line.epilogue(std::string("With --preset, the arguments after <dir> are optional.\n"
                            "client also accepts all gradmill commands; see gradmill --help.\n\n") +
                kExitCodesHelp);
  return line;
}

std::optional<Request> parse_without_command(const Words& words) {
  CommandLine line(
      program_name(),
      "Train and serve neural networks and boosted trees for tables, locally or on a cluster.");
  line.prologue(command_overview()).epilogue(kExitCodesHelp);
  return handle_missing_command(
      line,
      top_level_names(),
      words,
      "a command is required, such as train, predict or up; see " + program_name() + " --help");
}

/// Treats `help COMMAND...` as `COMMAND... --help`.
std::optional<Request> parse_help(const Words& words) {
  Words topic = words;
  std::erase(topic, "help");
  std::erase(topic, "--help");
  if (topic.empty() || !topic.front().starts_with(program::kCompleteOption)) {
    topic.insert(topic.begin(), "--help");
  }
  return parse_request(topic, InvokedAs::kGradmill);
}

std::optional<Request> parse_positional(const Words& words) {
  const std::optional<Arguments> arguments = positional_command_line().parse(words);
  if (!arguments) {
    return std::nullopt;
  }
  TrainRequest request = read_training_options(*arguments);
  request.coordinators = {
      Address{arguments->host("<coordinator_ip>"),
              static_cast<std::uint16_t>(arguments->integer("<coordinator_port>", 1, 65'535))}};
  request.tables = {arguments->text("<dir>")};
  request.is_positional = true;
  return request;
}

/// Distinguishes a misspelt command from the host of the positional form. It is a command if
/// nothing follows it, or if a word stands in place of the port and few arguments follow.
bool is_unknown_command(const Words& words, std::size_t group) {
  for (const std::string& word : words) {
    if (word.starts_with("--help") || word == "--version" ||
        word.starts_with(program::kCompleteOption)) {
      return false;
    }
  }
  const std::size_t command = find_positional(words, group + 1);
  if (command == words.size()) {
    return true;
  }
  const bool is_word = !words[command].empty() &&
                       std::isalpha(static_cast<unsigned char>(words[command].front())) != 0;
  return is_word && find_positional(words, find_positional(words, command + 1) + 1) == words.size();
}

/// Returns true if a number follows words[host], which is then a host name: no subcommand is a
/// number.
bool has_port(const Words& words, std::size_t host) {
  const std::size_t port = find_positional(words, host + 1);
  return port < words.size() && !words[port].empty() &&
         words[port].find_first_not_of("0123456789") == std::string::npos;
}

/// Names the alternative to --search without a value, which release 0.3 accepted.
void reject_bare_search(const Words& words) {
  const auto search = std::find(words.begin(), words.end(), "--search");
  const bool is_completion = !words.empty() && words.front().starts_with(program::kCompleteOption);
  if (search != words.end() &&
      (search + 1 == words.end() ? !is_completion : !parse_real<double>(search[1]))) {
    throw invalid_input("--search needs a number of candidates; or use --preset best");
  }
}

/// Spells -h as --help, unless it is an option's value, so that it is not taken for a command.
Words with_long_help(Words words) {
  for (auto at = find_positional(words); at < words.size(); at = find_positional(words, at + 1)) {
    if (words[at] == "-h") {
      words[at] = "--help";
    }
  }
  return words;
}

int run(const QueryRequest& request, CoordinatorClient& link, const Console& console) {
  request.execute(link, console, request.format);
  return program::kSucceeded;
}

/// Returns the members of a request that name input files.
std::vector<std::string*> input_paths(Request& request) {
  using Paths = std::vector<std::string*>;
  const auto all = [](Words& tables, Paths paths) {
    std::transform(
        tables.begin(), tables.end(), std::inserter(paths, paths.begin()), [](std::string& table) {
          return &table;
        });
    return paths;
  };
  return std::visit(
      Overload{[&](TrainRequest& train) {
                 Paths paths = all(train.tables, {&train.validation});
                 std::erase_if(paths, [&](const std::string* path) {
                   return !needs_local_copy(train, *path);
                 });
                 return paths;
               },
               [&](PredictRequest& predict) {
                 return is_between_buckets(predict) ? Paths{&predict.model}
                                                    : all(predict.tables, {&predict.model});
               },
               [&](EmbedRequest& embed) { return all(embed.paths, {&embed.model}); },
               [&](EvaluateRequest& evaluate) { return all(evaluate.models, {&evaluate.data}); },
               [&](ExplainRequest& explain) { return all(explain.tables, {&explain.model}); },
               [&](DescribeRequest& describe) { return all(describe.tables, {}); },
               [](ExportModelRequest& exported) { return Paths{&exported.model}; },
               [](ImportModelRequest& imported) { return Paths{&imported.file, &imported.labels}; },
               [](PromoteModelRequest& promote) { return Paths{&promote.validation}; },
               [](CommonRequest&) { return Paths(); }},
      request);
}

/// Compares the paths as the user wrote them, before local copies replace the remote ones.
void check_output_places(const Request& request) {
  const auto check = [](const std::string& output, const Words& inputs) {
    for (const std::string& input : inputs) {
      check_output_outside(output, input);
    }
  };
  std::visit(Overload{[&](const TrainRequest& train) {
                        Words inputs = train.tables;
                        inputs.push_back(train.validation);
                        check(train.output, inputs);
                        check(train.timing, inputs);
                        for (const std::string& input : inputs) {
                          check_outside_directory(train.timing, input);
                        }
                      },
                      [&](const PredictRequest& predict) {
                        check(predict.output, predict.tables);
                        check(predict.output, {predict.model});
                      },
                      [&](const EmbedRequest& embed) { check(embed.output, embed.paths); },
                      [](const CommonRequest&) {}},
             request);
}

}  // namespace

std::optional<Request> parse_request(const Words& given, InvokedAs invoked_as) {
  const bool allows_positional = invoked_as == InvokedAs::kClient;
  reject_bare_search(given);
  const Words words = with_long_help(given);
  const std::size_t group = find_positional(words);
  if (group == words.size()) {
    return allows_positional ? parse_positional(words) : parse_without_command(words);
  }
  const std::string& name = words[group];
  Words rest = words;
  rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(group));
  for (const CommandGroup& candidate : command_groups()) {
    if (candidate.name == name && !has_port(words, group)) {
      return parse_subcommand(name, candidate.commands, rest);
    }
  }
  for (const Command& command : top_level_commands()) {
    if (command.name == name) {
      return command.parse(rest);
    }
  }
  if (!(allows_positional || has_port(words, group)) || is_unknown_command(words, group)) {
    throw_unknown_command("", name, top_level_names());
  }
  return parse_positional(words);
}

int run(const Request& request, CoordinatorClient& link, const Console& console) {
  check_output_places(request);
  Request staged = request;
  int code = program::kSucceeded;
  const auto execute = [&](const Console& labelled, const std::vector<FileRef>& inputs) {
    if (auto* const training = std::get_if<TrainRequest>(&staged)) {
      training->stored_inputs = inputs;
    } else if (auto* const embedding = std::get_if<EmbedRequest>(&staged)) {
      embedding->stored_inputs = inputs;
    }
    code = std::visit([&](const auto& command) { return run(command, link, labelled); }, staged);
  };
  const bool has_cluster =
      std::visit([](const CommonRequest& common) { return !common.coordinators.empty(); }, request);
  with_staged_inputs(input_paths(staged), link, console, execute, has_cluster);
  return code;
}

}  // namespace gradmill::client
