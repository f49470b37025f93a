#include "client/commands/commands.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/number.h"
#include "client/commands/describe_command.h"
#include "client/commands/fault_commands.h"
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
#include "client/commands/questions.h"
#include "client/commands/training_command.h"
#include "client/commands/up_command.h"
#include "client/commands/user_commands.h"
#include "client/request/describe_request.h"
#include "client/request/fault_request.h"
#include "client/request/job_request.h"
#include "client/request/model_request.h"
#include "client/request/node_request.h"
#include "client/request/predict_request.h"
#include "client/request/program_name.h"
#include "client/request/train_request.h"
#include "client/request/training_options.h"
#include "client/request/training_reader.h"
#include "client/request/verb.h"
#include "formats/text.h"
#include "program/arguments.h"
#include "program/completion.h"
#include "program/exit_code.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

/// What the first word of a command may be, and what can be done with it.
struct Noun {
  std::string_view name;
  std::vector<Verb> verbs;
};

/// Of each noun the questions come first.
std::vector<Noun> nouns() {
  std::vector<Noun> all;
  const auto add = [&](std::string_view name, const Verb& verb) {
    auto noun =
        std::find_if(all.begin(), all.end(), [&](const Noun& one) { return one.name == name; });
    if (noun == all.end()) {
      noun = all.insert(noun, {name, {}});
    }
    noun->verbs.push_back(verb);
  };
  for (const auto& [noun, verb] : questions()) {
    add(noun, verb);
  }
  for (const auto& [noun, verbs] : {std::pair("job", job_verbs()),
                                    std::pair("model", model_verbs()),
                                    std::pair("node", node_verbs()),
                                    std::pair("fault", fault_verbs()),
                                    std::pair("user", user_verbs())}) {
    for (const Verb& verb : verbs) {
      add(noun, verb);
    }
  }
  return all;
}

/// Commands of one word.
std::span<const Verb> lone_verbs() {
  static const std::array<Verb, 5> verbs = {{
      {"describe", "", "describe FILE", "what a table holds, and what looks wrong", parse_describe},
      {"gc", "", "gc", "as job gc", parse_collect_garbage},
      {"train", "", "train FILE", "a model of any table", parse_train},
      {"predict", "", "predict MODEL", "classes or amounts of rows, by a model", parse_predict},
      {"up", "", "up", "a cluster on this machine, and its page", parse_up},
  }};
  return verbs;
}

std::vector<std::string_view> first_words() {
  std::vector<std::string_view> words;
  for (const Noun& noun : nouns()) {
    words.push_back(noun.name);
  }
  for (const Verb& verb : lone_verbs()) {
    words.push_back(verb.name);
  }
  return words;
}

std::string all_verbs_text() {
  std::string text;
  for (const Noun& noun : nouns()) {
    text += verbs_text(std::string(noun.name), noun.verbs);
  }
  return text + verbs_text("", lone_verbs());
}

CommandLine train_line() {
  CommandLine line("client", "Trains a perceptron on a folder of data and shows how well it does.");
  line.positional("<coordinator_ip>", "host of the coordinator")
      .values(first_words())
      .positional("<coordinator_port>", "its port")
      .positional("<dir>", "folder with train_*.txt and validate_*.txt, or any table")
      .optional_positional("<rounds>", "rounds of training on all shards and averaging")
      .optional_positional("<epochs>",
                           "passes of a task over its shard in a round; --steps-per-round wins")
      .optional_positional("<h>", "units of the hidden layer, or of several: 256,128")
      .optional_positional("<eta>", "step size: of the summed gradient for gd, else the mean");
  add_training_options(line);
  add_weight_option(line);
  line.epilogue(
      "With --preset, what follows <dir> may be left out.\n"
      "\n"
      "Other commands, with --coordinator HOST:PORT or GRADMILL_COORDINATOR; each has --help:\n" +
      all_verbs_text() +
      "\n"
      "ID may be latest: the newest job.\n"
      "\n"
      "Exit codes: 0 succeeded, 1 the job failed, 2 usage or bad input, 3 cancelled,\n"
      "4 coordinator unreachable, 5 not allowed, 6 no such job, model, node or file,\n"
      "130 detached by Ctrl-C.\n");
  return line;
}

/// Whether the words may be those of the first release: <coordinator_ip> <coordinator_port> <dir>
/// ... That is how a client is called; for people it is gradmill, and begins with a verb.
bool may_be_positional() { return program_name() == "client"; }

/// Without a verb: for help, the version and completion.
std::optional<Request> parse_bare(const Words& words) {
  CommandLine line(program_name(),
                   "Learns models from tables, on this machine or on a cluster of them.");
  line.epilogue(all_verbs_text() +
                "\nup, train, predict and describe need nothing else. Those that begin with job, "
                "model, node, fault or\nuser take --coordinator HOST:PORT or GRADMILL_COORDINATOR. "
                "Each has --help.\n");
  return answer(
      line,
      first_words(),
      words,
      "what to do is missing: train FILE, for example; see " + program_name() + " --help");
}

std::optional<Request> parse_positional(const Words& words) {
  const std::optional<Arguments> arguments = train_line().parse(words);
  if (!arguments) {
    return std::nullopt;
  }
  TrainRequest request = read_training_options(*arguments);
  request.coordinator = {
      arguments->host("<coordinator_ip>"),
      static_cast<std::uint16_t>(arguments->integer("<coordinator_port>", 1, 65'535))};
  request.tables = {arguments->text("<dir>")};
  read_weight_option(*arguments, request);
  return request;
}

/// The positional form has a port behind its first word. Nothing or a word there, and not all that
/// the form needs behind that, is a noun that there is not.
bool is_unknown_noun(const Words& words, std::size_t noun) {
  for (const std::string& word : words) {
    if (word == "--help" || word == "--version" || word.starts_with(program::kCompleteOption)) {
      return false;
    }
  }
  const std::size_t verb = plain_word(words, noun + 1);
  if (verb == words.size()) {
    return true;
  }
  const bool is_word =
      !words[verb].empty() && std::isalpha(static_cast<unsigned char>(words[verb].front())) != 0;
  return is_word && plain_word(words, plain_word(words, verb + 1) + 1) == words.size();
}

/// Whether a port is behind the word, which is then a host: no verb is a number.
bool has_port(const Words& words, std::size_t host) {
  const std::size_t port = plain_word(words, host + 1);
  return port < words.size() && !words[port].empty() &&
         words[port].find_first_not_of("0123456789") == std::string::npos;
}

/// --search is the one option whose value may be left out.
Words with_search_value(Words words) {
  const auto search = std::find(words.begin(), words.end(), "--search");
  const bool is_completion = !words.empty() && words.front().starts_with(program::kCompleteOption);
  if (search != words.end() &&
      (search + 1 == words.end() ? !is_completion : !parse_real<double>(search[1]))) {
    *search += "=32";
  }
  return words;
}

int run(const AskRequest& request, CoordinatorClient& link, const Console& console) {
  request.ask(link, console, request.format);
  return program::kSucceeded;
}

}  // namespace

std::optional<Request> parse_request(const Words& given) {
  const Words words = with_search_value(given);
  const std::size_t noun = plain_word(words);
  if (noun == words.size()) {
    return may_be_positional() ? parse_positional(words) : parse_bare(words);
  }
  const std::string& name = words[noun];
  Words rest = words;
  rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(noun));
  for (const Noun& one : nouns()) {
    if (one.name == name && !has_port(words, noun)) {
      return parse_verb(name, one.verbs, rest);
    }
  }
  for (const Verb& verb : lone_verbs()) {
    if (verb.name == name) {
      return verb.parse(rest);
    }
  }
  if (!may_be_positional() || is_unknown_noun(words, noun)) {
    std::string known;
    for (const std::string_view word : first_words()) {
      known += std::string(word) + ", ";
    }
    throw invalid_input(formats::in_quotes(name) + " is none of " + known +
                        (may_be_positional() ? "<coordinator_ip>" : "--help") + "; see " +
                        program_name() + " --help");
  }
  return parse_positional(words);
}

int run(const Request& request, CoordinatorClient& link, const Console& console) {
  return std::visit([&](const auto& one) { return run(one, link, console); }, request);
}

}  // namespace gradmill::client
