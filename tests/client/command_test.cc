#include "client/request/command.h"

#include <stdlib.h>

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/program/arguments.h"
#include "client/commands/query_commands.h"
#include "client/parse_error.h"
#include "client/request/job_request.h"

namespace gradmill::client {
namespace {

Words at(Words words) {
  words.insert(words.end(), {"--coordinator", "host:9000"});
  return words;
}

template <class R>
R read(const Words& words) {
  return std::get<R>(parse_request(words).value());
}

/// Returns what `gradmill WORDS...` prints instead of running a command.
std::string printed_help(const Words& words) {
  testing::internal::CaptureStdout();
  EXPECT_FALSE(parse_request(words, InvokedAs::kGradmill).has_value());
  return testing::internal::GetCapturedStdout();
}

TEST(Command, AcceptsThePositionalFormUnderBothNames) {
  const Words words = {"head", "9000", "data", "3", "75", "24", "0.0001"};
  EXPECT_TRUE(
      std::get<TrainRequest>(parse_request(words, InvokedAs::kGradmill).value()).is_positional);
}

TEST(Command, ParsesJobSubcommands) {
  EXPECT_EQ(read<FollowJobRequest>(at({"job", "follow", "j"})).job, "j");
  EXPECT_EQ(read<DeleteJobRequest>(at({"job", "delete", "j"})).job, "j");
  EXPECT_EQ(read<DeleteJobRequest>(at({"job", "rm", "j"})).job, "j");
  for (const auto& [name, command] : {std::pair("cancel", JobCommand::kCancel),
                                      std::pair("pause", JobCommand::kPause),
                                      std::pair("resume", JobCommand::kResume)}) {
    const auto request = read<ControlJobRequest>(at({"job", name, "j"}));
    EXPECT_EQ(request.job, "j");
    EXPECT_EQ(request.command, command);
  }
  EXPECT_FALSE(read<SchedulingRequest>(at({"job", "scheduling"})).mode.has_value());
  EXPECT_EQ(read<SchedulingRequest>(at({"job", "scheduling", "local"})).mode,
            SchedulingMode::kLocal);
  EXPECT_FALSE(read<JobLogsRequest>(at({"job", "logs", "j"})).follow);
  EXPECT_TRUE(read<JobLogsRequest>(at({"job", "logs", "--follow", "j"})).follow);
  const auto output = read<JobOutputRequest>(at({"job", "output", "j", "--output", "m"}));
  EXPECT_EQ(output.job, "j");
  EXPECT_EQ(output.output, "m");
}

TEST(Command, ParsesNodeSubcommands) {
  EXPECT_EQ(read<JoinNodeRequest>(at({"node", "join", "h:1"})).node, "h:1");
  EXPECT_EQ(read<LeaveNodeRequest>(at({"node", "leave", "h:1"})).node, "h:1");
}

TEST(Command, GcOptionsReplaceTheWholeRetentionPolicy) {
  EXPECT_FALSE(read<CollectGarbageRequest>(at({"gc"})).rule.has_value());
  EXPECT_TRUE(read<CollectGarbageRequest>(at({"gc", "--dry-run"})).dry_run);
  EXPECT_FALSE(read<CollectGarbageRequest>(at({"job", "gc"})).dry_run);
  const auto jobs = read<CollectGarbageRequest>(at({"gc", "--keep-jobs", "7"})).rule;
  EXPECT_EQ(jobs->jobs, 7U);
  EXPECT_EQ(jobs->age.count(), 0);
  const auto age = read<CollectGarbageRequest>(at({"gc", "--keep-for", "2min"})).rule;
  EXPECT_EQ(age->jobs, 0U);
  EXPECT_EQ(age->age.count(), 120'000);
}

TEST(Command, CommonOptionsMayAppearAnywhere) {
  for (const Words& words : {Words{"--coordinator", "h:1", "--format=json", "job", "logs", "j"},
                             Words{"job", "--coordinator", "h:1", "--format", "json", "logs", "j"},
                             Words{"job", "logs", "--format=json", "--coordinator=h:1", "j"},
                             Words{"job", "logs", "j", "--format=json", "--coordinator", "h:1"}}) {
    const auto request = read<JobLogsRequest>(words);
    EXPECT_EQ(request.job, "j");
    EXPECT_EQ(request.format, Format::kJson);
    EXPECT_EQ(program::address_list(request.coordinators), "h:1");
    EXPECT_EQ(request.reconnect_timeout.count(), 60'000);
  }
  const Words values = {"--reconnect-timeout", "0s", "job", "--data", "list", "submit", "train"};
  const auto request = read<TrainRequest>(at([&] {
    Words words = values;
    words.insert(words.end(), {"--preset", "fast"});
    return words;
  }()));
  EXPECT_EQ(request.tables.at(0), "list");
  EXPECT_EQ(request.reconnect_timeout.count(), 0);
}

TEST(Command, ErrorsNameTheInvalidArgument) {
  ::unsetenv("GRADMILL_COORDINATOR");  // NOLINT(concurrency-mt-unsafe): before any thread
  const std::string of_jobs =
      "list, show, stats, submit, follow, logs, cancel, pause, resume, set, scheduling, output, "
      "delete, gc; see gradmill job --help";
  const std::vector<std::pair<Words, std::string>> wrong = {
      {{"job"}, "job: a subcommand is required: " + of_jobs},
      {at({"job"}), "job: a subcommand is required: " + of_jobs},
      {{"job", "stop"}, "job: unknown subcommand 'stop'; choose from " + of_jobs},
      {{"node", "kill"},
       "node: unknown subcommand 'kill'; choose from list, stats, join, leave; see gradmill node "
       "--help"},
      {{"xyzzy"},
       "unknown command 'xyzzy'; choose from train, predict, up, serve, describe, evaluate, "
       "explain, embed, "
       "samples, gc, backup, restore, join, login, logout, help, job, model, node, fault, "
       "coordinator, "
       "file, user, token; see gradmill --help"},
      {{"jobs", "list"}, "unknown command 'jobs'; did you mean 'job'?"},
      {{"models"}, "unknown command 'models'; did you mean 'model'?"},
      {{"jobs", "show", "j"}, "unknown command 'jobs'; did you mean 'job'?"},
      {{"job", "list"},
       "no cluster found; start one with gradmill up, run gradmill login, or set --coordinator "
       "HOST:PORT or GRADMILL_COORDINATOR"},
      {{"job", "list", "--coordinator", "host"}, "--coordinator: 'host' is not HOST:PORT"},
      {at({"job", "list", "--limit", "-1"}), "--limit: '-1' is not an integer"},
      {at({"job", "list", "j"}), "unexpected argument 'j'; see gradmill job list --help"},
      {at({"job", "show"}), "<id> is required; see gradmill job show --help"},
      {at({"job", "show", ""}), "<id>: must not be empty"},
      {at({"job", "scheduling", "fair"}), "<mode>: 'fair' is neither global nor local"},
      {at({"job", "show", "j", "--explain", "--profile"}), "--explain"},
      {at({"job", "show", "j", "k"}), "unexpected argument 'k'"},
      {at({"job", "show", "j", "--format", "xml"}), "--format: 'xml' is not text or json"},
      {at({"job", "show", "j", "--reconnect-timeout", "5"}), "--reconnect-timeout: '5' is not a"},
      {at({"job", "output", "j", "--output", ""}), "--output: must not be empty"},
      {at({"job", "submit"}), "job submit: a job type is required: train or predict; see"},
      {at({"job", "submit", "infer"}),
       "job submit: unknown subcommand 'infer'; choose from train, predict; see gradmill job "
       "submit --help"},
      {at({"job", "submit", "predict", "--data", "f"}),
       "--model is required; see gradmill job submit"},
      {at({"job", "submit", "predict", "--model", "m"}),
       "--data is required; see gradmill job submit"},
      {at({"job", "set", "j"}), "give either --batch-size, or any of --name"},
      {at({"job", "set", "j", "--batch-size", "0"}), "--batch-size: '0' is not"},
      {at({"job", "set", "j", "--batch-size", "1000001"}), "--batch-size: '1000001' is not"},
      {at({"gc", "--keep-jobs", "x"}), "--keep-jobs: 'x' is not an integer"},
      {at({"gc", "--keep-for", "3"}), "--keep-for: '3' is not a duration"},
      {at({"gc", "--keep-for", "2e7min"}),
       "--keep-for: '2e7min' is too long; the maximum is 16666666min"},
      {at({"gc", "now"}), "unexpected argument 'now'"},
      {at({"node", "join"}), "<node> is required; see gradmill node join --help"},
      {at({"node", "join", "h:0"}), "<node>: 'h:0' is not a name or HOST:PORT"},
      {at({"node", "leave", "h:0"}), "<node>: 'h:0' is not a name or HOST:PORT"},
      {at({"node", "stats", "h:0"}), "<node>: 'h:0' is not a name or HOST:PORT"},
  };
  for (const auto& [words, message] : wrong) {
    EXPECT_EQ(parse_error(words).rfind(message, 0), 0U)
        << parse_error(words) << "; wanted: " << message;
  }
}

TEST(Command, TheCoordinatorOptionOverridesTheEnvironment) {
  ::setenv("GRADMILL_COORDINATOR", "h:1", 1);  // NOLINT(concurrency-mt-unsafe): before any thread
  EXPECT_EQ(program::address_list(read<QueryRequest>({"job", "show", "j"}).coordinators), "h:1");
  EXPECT_EQ(program::address_list(read<QueryRequest>(at({"job", "show", "j"})).coordinators),
            "host:9000");
  ::setenv("GRADMILL_COORDINATOR", "h", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(parse_error({"job", "list"}), "GRADMILL_COORDINATOR: 'h' is not HOST:PORT");
  EXPECT_EQ(program::address_list(read<QueryRequest>(at({"job", "list"})).coordinators),
            "host:9000");
  ::unsetenv("GRADMILL_COORDINATOR");  // NOLINT(concurrency-mt-unsafe)
}

TEST(Command, AGroupPrintsTheVersionWithoutASubcommand) {
  for (const Words& words :
       {Words{"job", "--version"}, at({"model", "--version"}), {"job", "submit", "--version"}}) {
    testing::internal::CaptureStdout();
    EXPECT_FALSE(parse_request(words).has_value());
    EXPECT_EQ(testing::internal::GetCapturedStdout().rfind("gradmill ", 0), 0U);
  }
}

TEST(Command, SubmitHelpListsTheJobTypes) {
  testing::internal::CaptureStdout();
  EXPECT_FALSE(parse_request({"job", "submit", "--help"}).has_value());
  EXPECT_FALSE(parse_request(at({"job", "--help", "submit"})).has_value());
  const std::string help = testing::internal::GetCapturedStdout();
  EXPECT_EQ(help.rfind("usage: gradmill job submit", 0), 0U) << help;
  EXPECT_NE(help.find("gradmill job submit train --data FILE"), std::string::npos) << help;
  EXPECT_NE(help.find("gradmill job submit predict --model NAME"), std::string::npos) << help;
}

TEST(Command, HelpListsAllExitCodes) {
  testing::internal::CaptureStdout();
  EXPECT_FALSE(parse_request({"--help"}).has_value());
  const std::string help = testing::internal::GetCapturedStdout();
  EXPECT_NE(help.find("5 not allowed, 6 no such job, model, node or file,\n130 detached"),
            std::string::npos)
      << help;
}

TEST(Command, HelpListsEverySubcommand) {
  std::vector<std::pair<std::string_view, Command>> all = query_commands();
  for (const Command& command : job_subcommands()) {
    all.emplace_back("job", command);
  }
  for (const auto& [group, command] : all) {
    for (const Words& words : {Words{"help"}, Words{std::string(group), "--help"}}) {
      testing::internal::CaptureStdout();
      EXPECT_FALSE(parse_request(words).has_value());
      const std::string line =
          "  gradmill " + std::string(group) + ' ' + std::string(command.synopsis) + ' ';
      EXPECT_NE(testing::internal::GetCapturedStdout().find(line), std::string::npos) << line;
    }
  }
}

TEST(Command, AGroupNameFollowedByAPortIsAHost) {
  for (const std::string host : {"job", "coordinator", "h"}) {
    for (const Words& words :
         {Words{host, "9000", "d", "1", "1", "4", "0.1"},
          Words{"--id", "j", host, "--format=json", "9000", "d", "--preset=fast"}}) {
      const auto request = read<TrainRequest>(words);
      EXPECT_EQ(program::address_list(request.coordinators), host + ":9000");
      EXPECT_EQ(request.tables.at(0), "d");
    }
  }
  EXPECT_EQ(parse_error({"job", "9000"}), "<dir> is required; see client --help");
}

TEST(Command, HelpLeadsWithTheMainCommandsAndExamples) {
  const std::string help = printed_help({"--help"});
  EXPECT_TRUE(help.starts_with("usage: gradmill <command>")) << help;
  std::size_t previous = 0;
  for (const char* const part :
       {"gradmill train", "gradmill predict", "gradmill up", "Examples:", "gradmill job"}) {
    const std::size_t position = help.find(part);
    ASSERT_NE(position, std::string::npos) << part;
    EXPECT_GT(position, previous) << part;
    previous = position;
  }
}

TEST(Command, TheHelpCommandMatchesTheHelpOption) {
  for (const Words& topic :
       {Words{}, Words{"help"}, Words{"train"}, Words{"job"}, Words{"job", "submit", "train"}}) {
    Words with_command = topic;
    with_command.insert(with_command.begin(), "help");
    Words with_option = topic;
    with_option.emplace_back("--help");
    EXPECT_EQ(printed_help(with_command), printed_help(with_option));
  }
  const std::string help = printed_help({"help", "train"});
  EXPECT_NE(help.find("  --learning-rate X"), std::string::npos) << help;
  EXPECT_EQ(help.find("-eta"), std::string::npos) << help;
}

TEST(Command, MisspellingsGetASuggestion) {
  EXPECT_EQ(parse_error({"hlep"}), "unknown command 'hlep'; did you mean 'help'?");
  EXPECT_EQ(parse_error({"help", "trian"}), "unknown command 'trian'; did you mean 'train'?");
  EXPECT_EQ(parse_error({"job", "lsit"}), "job: unknown subcommand 'lsit'; did you mean 'list'?");
  EXPECT_EQ(parse_error({"job", "--hlep"}), "unrecognised option '--hlep'; did you mean '--help'?");
  EXPECT_EQ(parse_error({"train", "a.csv", "--learning_rate", "1"}),
            "unrecognised option '--learning_rate'; did you mean '--learning-rate'?");
}

}  // namespace
}  // namespace gradmill::client
