// Command tables, and dispatch from a group such as `job` to a subcommand such as `follow`.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/program/arguments.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Describes a command or subcommand: its name, its line in the help, and its parser.
struct Command {
  /// Parses the command line after the group and command names have been removed.
  ///
  /// Returns std::nullopt after printing help or the version. Throws Error(kInvalidInput) naming
  /// the invalid argument, or program::Completion if the shell requested completion.
  using Parse = std::function<std::optional<Request>(const std::vector<std::string>& words)>;

  std::string_view name;
  std::string_view alias;  ///< An alternative command name such as "rm"; empty if there is none.
  /// The subcommand's usage text without its parent command, such as "follow ID" for `job follow`.
  std::string_view synopsis;
  std::string_view purpose;  ///< A short description for the command list in the help.
  Parse parse;
};

/// Returns the names of the commands, without their aliases.
[[nodiscard]] std::vector<std::string_view> names_of(std::span<const Command> commands);

/// Returns the index of the first word at or after `from` that is neither an option nor an option's
/// value, or words.size() if there is none. This locates command names, which options may precede.
[[nodiscard]] std::size_t find_positional(const std::vector<std::string>& words,
                                          std::size_t from = 0);

/// Removes all positional arguments after the first `kept` from `words` and returns them. Commands
/// use this to accept any number of files.
[[nodiscard]] std::vector<std::string> take_extra_positionals(std::vector<std::string>& words,
                                                              std::size_t kept);

/// Throws Error(kInvalidInput) for the unknown command `name`. The message suggests a similar name
/// from `known`, or lists them all. `group` is empty for a top-level command.
[[noreturn]] void throw_unknown_command(const std::string& group,
                                        const std::string& name,
                                        std::span<const std::string_view> known);

/// Finds the subcommand named in `words`, which excludes the group name, and runs its parser on the
/// remaining words. Returns std::nullopt after printing help or the version. Throws
/// Error(kInvalidInput) if the subcommand is missing or unknown, or if its arguments are invalid.
[[nodiscard]] std::optional<Request> parse_subcommand(const std::string& group,
                                                      std::span<const Command> commands,
                                                      const std::vector<std::string>& words);

/// Handles a command line that names no command. Passes --help, --version and completion requests
/// to the parser `line`; otherwise throws Error(kInvalidInput) with the message `missing`.
std::nullopt_t handle_missing_command(program::CommandLine line,
                                      std::vector<std::string_view> commands,
                                      const std::vector<std::string>& words,
                                      const std::string& missing);

/// Formats commands for the help, one per line. `group` is empty for top-level commands.
[[nodiscard]] std::string format_command_list(const std::string& group,
                                              std::span<const Command> commands);

}  // namespace gradmill::client
