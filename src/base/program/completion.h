// Shell completion: the programs' side of completions/gradmill.bash.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/program/arguments.h"

namespace gradmill::program {

/// The hidden option that requests shell completion. Its value is the partial word at the cursor.
inline constexpr std::string_view kCompleteOption = "--complete=";

/// Describes what can be completed at the shell's cursor. CommandLine::parse() throws it so that
/// command parsers need no completion logic; run_program() catches it and prints the candidates.
struct Completion {
  std::string prefix;  ///< Text to prepend to each shell completion candidate, such as `--format=`.
  std::string typed;   ///< The part of the value or option name that is already typed.
  /// The argument whose value is being completed, such as `--format` or `<id>`. Empty when an
  /// option name is being completed.
  std::string argument;
  /// The shell completion candidates known without a server, not yet filtered by the typed prefix.
  std::vector<std::string> values;
  bool is_file = false;  ///< True if the shell should also offer file names.
  /// The command-line arguments before the cursor during shell completion, not validated.
  Arguments arguments;
};

/// Returns the shell completion candidates in `values` that match the typed text and need no shell
/// quoting, one per line.
[[nodiscard]] std::string candidates(const Completion& request,
                                     const std::vector<std::string>& values);

/// Formats the response for the shell completion script: a line `files` (also offer file names) or
/// `words`, followed by the matching static candidates.
[[nodiscard]] std::string completion_response(const Completion& request);

}  // namespace gradmill::program
