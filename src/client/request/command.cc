#include "client/request/command.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/program/completion.h"
#include "base/program/suggestion.h"
#include "client/request/program_name.h"
#include "pipeline/options/option_table.h"

namespace gradmill::client {
namespace {

// Options without a value. Every other option consumes the next word unless it contains '='.
constexpr std::array<std::string_view, 20> kFlags = {
    "--help",     "--version",      "--no-wait",     "--no-open",
    "--local",    "--access-log",   "--stop-on-eof", "--no-input-monitoring",
    "--insecure", "--skip-corrupt", "--help-all",    "--dry-run",
    "--follow",   "--force",        "--yes",         "--recursive",
    "--labelled", "--profile",      "--explain",     "--tasks"};

bool is_flag(const std::string& word) {
  return std::ranges::contains(kFlags, word) ||
         std::ranges::any_of(pipeline::option_table(), [&](const pipeline::Option& option) {
           return option.type == OptionType::kFlag && command_line_spelling(option.name) == word;
         });
}

std::string comma_separated(std::span<const std::string_view> names) {
  std::string text;
  for (const std::string_view name : names) {
    text += (text.empty() ? "" : ", ") + std::string(name);
  }
  return text;
}

std::optional<Request> parse_without_subcommand(const std::string& group,
                                                std::span<const Command> commands,
                                                const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " " + group, "Run one of the " + group + " commands.");
  line.prologue("Commands:\n" + format_command_list(group, commands));
  return handle_missing_command(
      line,
      names_of(commands),
      words,
      group + ": a subcommand is required: " + comma_separated(names_of(commands)) + "; see " +
          program_name() + " " + group + " --help");
}

}  // namespace

std::vector<std::string_view> names_of(std::span<const Command> commands) {
  std::vector<std::string_view> names;
  names.reserve(commands.size());
  for (const Command& command : commands) {
    names.push_back(command.name);
  }
  return names;
}

std::size_t find_positional(const std::vector<std::string>& words, std::size_t from) {
  while (from < words.size() && words[from].starts_with("--")) {
    const std::string& option = words[from];
    const bool alone = option.contains('=') || is_flag(option);
    from += alone ? 1 : 2;
  }
  return std::min(from, words.size());
}

std::vector<std::string> take_extra_positionals(std::vector<std::string>& words, std::size_t kept) {
  std::size_t at = find_positional(words);
  for (std::size_t n = 0; n < kept; ++n) {
    at = find_positional(words, at + 1);
  }
  std::vector<std::string> extra_files;
  for (; at < words.size(); at = find_positional(words, at)) {
    extra_files.push_back(words[at]);
    words.erase(words.begin() + static_cast<std::ptrdiff_t>(at));
  }
  return extra_files;
}

void throw_unknown_command(const std::string& group,
                           const std::string& name,
                           std::span<const std::string_view> known) {
  const std::string choices = "choose from " + comma_separated(known) + "; see " + program_name() +
                              (group.empty() ? "" : " " + group) + " --help";
  throw invalid_input((group.empty() ? "unknown command " : group + ": unknown subcommand ") +
                      formats::in_quotes(name) + "; " +
                      program::suggestion_or(name, known, choices));
}

std::optional<Request> parse_subcommand(const std::string& group,
                                        std::span<const Command> commands,
                                        const std::vector<std::string>& words) {
  const std::size_t at = find_positional(words);
  if (at == words.size()) {
    return parse_without_subcommand(group, commands, words);
  }
  const std::string& name = words[at];
  const auto command =
      std::find_if(commands.begin(), commands.end(), [&](const Command& candidate) {
        return candidate.name == name || (!candidate.alias.empty() && candidate.alias == name);
      });
  if (command == commands.end()) {
    throw_unknown_command(group, name, names_of(commands));
  }
  std::vector<std::string> rest = words;
  rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(at));
  return command->parse(rest);
}

std::nullopt_t handle_missing_command(program::CommandLine line,
                                      std::vector<std::string_view> commands,
                                      const std::vector<std::string>& words,
                                      const std::string& missing) {
  const auto info_option = std::find_if(words.begin(), words.end(), [](const std::string& word) {
    return word == "--help" || word == "--version" || word.starts_with(program::kCompleteOption);
  });
  if (info_option == words.end()) {
    // Other options may be valid for the command that is missing, so only these are suggested.
    constexpr std::array<std::string_view, 2> kStandalone = {"--help", "--version"};
    const std::string hint = words.empty() ? "" : program::suggestion_or(words[0], kStandalone, "");
    if (!hint.empty()) {
      throw invalid_input("unrecognised option " + program::in_quotes(words[0]) + "; " + hint);
    }
    throw invalid_input(missing);
  }
  line.positional("<command>", "one of the commands above").values(std::move(commands));
  static_cast<void>(line.parse({*info_option}));
  return std::nullopt;
}

std::string format_command_list(const std::string& group, std::span<const Command> commands) {
  constexpr std::size_t kWidth = 48;
  std::string text;
  for (const Command& command : commands) {
    std::string left = "  " + program_name() + " " + group + (group.empty() ? "" : " ") +
                       std::string(command.synopsis);
    left.resize(std::max(left.size() + 2, kWidth), ' ');
    text += left + std::string(command.purpose);
    text += command.alias.empty() ? "\n" : " (alias: " + std::string(command.alias) + ")\n";
  }
  return text;
}

}  // namespace gradmill::client
