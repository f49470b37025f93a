#include "client/commands/completion.h"

#include <stdlib.h>

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "client/fake_coordinator.h"
#include "client/request/command.h"

namespace gradmill::client {
namespace {

using program::Completion;
using Words = std::vector<std::string>;

Completion complete(const Words& before, const std::string& cursor) {
  Words words = {std::string(program::kCompleteOption) + cursor};
  words.insert(words.end(), before.begin(), before.end());
  try {
    static_cast<void>(parse_request(words));
  } catch (const Completion& completion) {
    return completion;
  }
  throw std::logic_error("no completion");
}

/// Returns the static candidates that start with `cursor`.
Words values(const Words& before, const std::string& cursor = "") {
  const Completion completion = complete(before, cursor);
  Words fitting;
  std::copy_if(completion.values.begin(),
               completion.values.end(),
               std::back_inserter(fitting),
               [&](const std::string& value) { return value.starts_with(completion.typed); });
  return fitting;
}

/// Returns the candidates that come from the coordinator.
Words known(FakeCoordinator& link, Words before, const std::string& cursor = "") {
  before.insert(before.begin(), {"--coordinator", "h:1"});
  const Completion completion = complete(before, cursor);
  EXPECT_TRUE(completion_needs_coordinator(completion));
  return fetch_completions(completion, link.client());
}

/// Enumerates all commands through completion, except `help`, which completes the other commands.
std::vector<Words> commands() {
  std::vector<Words> all;
  std::vector<Words> open = {{}};
  while (!open.empty()) {
    const Words words = open.back();
    open.pop_back();
    const Completion next = complete(words, "");
    if (words == Words{"help"}) {
      continue;
    }
    if (words.empty() || next.argument == "<command>") {
      for (const std::string& value : next.values) {
        open.push_back(words);
        open.back().push_back(value);
      }
    } else {
      all.push_back(words);
    }
  }
  return all;
}

TEST(ClientCompletion, CompletesCommandsSubcommandsAndArguments) {
  EXPECT_EQ(values({}, "jo"), (Words{"join", "job"}));
  EXPECT_EQ(values({}, "--early"), Words{"--early-stop"});
  EXPECT_EQ(values({"help"}, "tr"), Words{"train"});
  EXPECT_EQ(values({"help", "job"}, "pa"), Words{"pause"});
  EXPECT_EQ(values({"train"}, "--et"), Words());
  EXPECT_EQ(complete({"train", "--lr"}, "").argument, "--learning-rate");
  EXPECT_EQ(values({"node"}), (Words{"list", "stats", "join", "leave"}));
  EXPECT_EQ(values({"job", "--coordinator", "h:1"}, "pa"), Words{"pause"});
  EXPECT_EQ(values({"job", "submit"}), (Words{"train", "predict"}));
  EXPECT_EQ(values({"job", "show"}), Words{"latest"});
  EXPECT_EQ(values({"job", "show", "j"}, "--p"), (Words{"--profile"}));
  EXPECT_EQ(values({"job", "submit", "train", "--preset"}),
            (Words{"auto", "fast", "accurate", "best"}));
  EXPECT_EQ(values({"job", "submit", "train"}, "--server-optimizer=m"), Words{"momentum"});
  EXPECT_EQ(values({"fault", "set", "all"}), (Words{"low", "mid", "high"}));
  EXPECT_TRUE(complete({"model", "import"}, "").is_file);
  EXPECT_TRUE(complete({"h", "9000"}, "").is_file);
  EXPECT_TRUE(complete({"predict", "m", "--file"}, "").is_file);
}

TEST(ClientCompletion, EveryCommandHasFormatsAndTheOtherCommonOptions) {
  const std::vector<Words> all = commands();
  EXPECT_GE(all.size(), 28U);
  const Words without_connection_options = {"join", "login", "logout"};
  for (const Words& command : all) {
    if (std::ranges::count(without_connection_options, command.front()) > 0) {
      continue;
    }
    const std::string name = command.front() + ' ' + command.back();
    const Words options = values(command, "--");

    for (const char* const option :
         {"--coordinator", "--format", "--reconnect-timeout", "--help"}) {
      EXPECT_EQ(std::count(options.begin(), options.end(), option), 1) << name << ' ' << option;
    }
    EXPECT_EQ(values(command, "--format="), (Words{"text", "json"})) << name;
  }
}

TEST(ClientCompletion, EveryCommandHasHelpAndRejectsUnknownOptions) {
  for (const Words& command : commands()) {
    Words words = command;
    words.emplace_back("--help");
    testing::internal::CaptureStdout();
    EXPECT_FALSE(parse_request(words).has_value());
    const std::string help = testing::internal::GetCapturedStdout();
    EXPECT_EQ(help.rfind("usage: gradmill ", 0), 0U) << help;
    EXPECT_NE(help.find(command.back()), std::string::npos) << help;
    words.back() = "--no-such-option";
    try {
      static_cast<void>(parse_request(words));
      ADD_FAILURE() << command.back() << " takes --no-such-option";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_EQ(std::string(error.what())
                    .rfind("unrecognised option '--no-such-option'; see gradmill ", 0),
                0U)
          << error.what();
    }
  }
}

TEST(ClientCompletion, EveryPositionalArgumentHasCandidates) {
  for (const Words& command : commands()) {
    Words words = command;
    for (Completion next = complete(words, ""); !next.argument.empty();
         next = complete(words, "")) {
      if (next.argument == "<address>") {
        break;  // Before `join` or `login`, there is no cluster to ask.
      }
      next.arguments = complete({"job", "list", "--coordinator", "h:1"}, "").arguments;
      EXPECT_TRUE(next.is_file || !next.values.empty() || completion_needs_coordinator(next))
          << command.front() << ' ' << command.back() << ": " << next.argument
          << " has neither values() nor a source in commands/completion.cc";
      words.emplace_back("word");
    }
  }
}

// The word after a flag is not its value, so it may be a command name.
TEST(ClientCompletion, FindsCommandsAfterFlags) {
  for (const Words& command : commands()) {
    for (const std::string& option : values(command, "--")) {
      Words words = command;
      words.push_back(option);
      const bool is_flag = complete(words, "--").argument.empty();
      EXPECT_EQ(find_positional({option, "job", "list"}), is_flag ? 1U : 2U)
          << option << " must be listed in kFlags in request/command.cc";
    }
  }
}

TEST(ClientCompletion, AsksTheCoordinatorForNames) {
  FakeCoordinator link;
  link.summaries.resize(2);
  link.summaries[0].job_id = "new";
  link.summaries[1].job_id = "old";
  EXPECT_EQ(known(link, {"job", "logs"}), (Words{"new", "old"}));

  link.all_models.resize(2);
  link.all_models[0].model = "letters";
  link.all_models[0].version = 2;
  link.all_models[0].aliases = {"best", "champion"};
  link.all_models[1].model = "digits";
  EXPECT_EQ(known(link, {"predict"}), (Words{"letters", "digits"}));
  EXPECT_EQ(known(link, {"job", "submit", "predict", "--model"}), (Words{"letters", "digits"}));
  link.all_models.pop_back();
  EXPECT_EQ(known(link, {"model", "show"}, "letters@"),
            (Words{"letters@2", "letters@best", "letters@champion"}));
  EXPECT_EQ(link.calls.back(), "models letters");

  EXPECT_EQ(known(link, {"model", "rollback", "letters", "--alias"}), (Words{"best", "champion"}));
  EXPECT_EQ(known(link, {"model", "rollback", "--alias"}), Words());

  link.all_nodes.resize(1);
  link.all_nodes[0].node = "10.0.0.1:9001";
  EXPECT_EQ(known(link, {"node", "leave"}), Words{"10.0.0.1:9001"});
}

TEST(ClientCompletion, MakesNoCallWithoutACoordinator) {
  ::unsetenv("GRADMILL_COORDINATOR");  // NOLINT(concurrency-mt-unsafe): before any thread
  EXPECT_FALSE(completion_needs_coordinator(complete({"job", "show"}, "")));
  EXPECT_FALSE(completion_needs_coordinator(complete({"job", "list", "--coordinator", "h:1"}, "")));
  ::setenv("GRADMILL_COORDINATOR", "h:1", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_TRUE(completion_needs_coordinator(complete({"job", "show"}, "")));
  ::unsetenv("GRADMILL_COORDINATOR");  // NOLINT(concurrency-mt-unsafe)
}

}  // namespace
}  // namespace gradmill::client
