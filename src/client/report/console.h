// The terminal as seen by a command.
#pragma once

#include <atomic>
#include <ostream>
#include <sstream>
#include <stop_token>

#include "base/plain_text.h"
#include "client/request/program_name.h"

namespace gradmill::client {

/// The output streams of a command and its Ctrl-C state.
struct Console {
  std::ostream& out;                     ///< Receives results only (stdout).
  std::ostream& err;                     ///< Receives progress, warnings and hints (stderr).
  unsigned columns = 0;                  ///< The terminal width, or 0 if `err` is no terminal.
  const std::atomic<bool>& interrupted;  ///< Set once the user presses Ctrl-C.
  std::stop_token stop{};                ///< Also signalled by Ctrl-C; cancels local work.

  /// Writes `parts` to `err` as one line. Control characters are escaped, so untrusted text is
  /// safe.
  template <class... Parts>
  void print_line(const Parts&... parts) const {
    std::ostringstream line;
    (line << ... << parts);
    err << plain_line(line.str()) << '\n' << std::flush;
  }

  /// Writes `parts` to `err` as one escaped line, prefixed with the program name.
  template <class... Parts>
  void notify(const Parts&... parts) const {
    print_line(program_name(), ": ", parts...);
  }
};

}  // namespace gradmill::client
