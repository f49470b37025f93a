// The terminal as seen by a command.
#pragma once

#include <atomic>
#include <ostream>
#include <sstream>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "base/diagnostic.h"
#include "base/plain_text.h"
#include "client/request/program_name.h"

namespace gradmill::client {

/// The output streams of a command and its Ctrl-C state.
struct Console {
  std::ostream& out;                     ///< The stream for a command's results (stdout).
  std::ostream& err;                     ///< The stream for progress, warnings and hints (stderr).
  unsigned columns = 0;                  ///< The terminal width, or 0 if stderr is not a terminal.
  const std::atomic<bool>& interrupted;  ///< Set once the user presses Ctrl-C.
  /// A token that cancels in-process work when the user presses Ctrl-C.
  std::stop_token stop{};
  /// The temporary copies of stored files, each with the `store:` name that the user should see.
  std::vector<std::pair<std::string, std::string>> path_labels{};
  bool is_out_terminal = false;  ///< Whether stdout is a terminal.

  /// Replaces the paths of temporary copies in `text` with their `store:` names.
  [[nodiscard]] std::string label_paths(std::string text) const {
    for (const auto& [path, label] : path_labels) {
      for (auto at = text.find(path); at != std::string::npos;
           at = text.find(path, at + label.size())) {
        text.replace(at, path.size(), label);
      }
    }
    return text;
  }

  /// Writes `parts` to stderr as one line. Control characters are escaped, so untrusted text is
  /// safe.
  template <class... Parts>
  void print_line(const Parts&... parts) const {
    std::ostringstream line;
    (line << ... << parts);
    err << plain_line(label_paths(line.str())) << '\n' << std::flush;
  }

  /// Writes `parts` to stderr as one line, prefixed with the program name and with control
  /// characters escaped.
  template <class... Parts>
  void notify(const Parts&... parts) const {
    print_line(program_name(), ": ", parts...);
  }

  /// Writes each warning to stderr as one line.
  void warn(const Diagnostics& warnings) const {
    for (const Diagnostic& warning : warnings) {
      print_line("warning: ", warning.text());
    }
  }
};

}  // namespace gradmill::client
