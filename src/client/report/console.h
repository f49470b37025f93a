// Where output goes.
#pragma once

#include <atomic>
#include <ostream>
#include <sstream>
#include <stop_token>

#include "base/plain_text.h"
#include "client/request/program_name.h"

namespace gradmill::client {

/// Where output goes, and whether the user has had enough.
struct Console {
  std::ostream& out;                     ///< Results.
  std::ostream& err;                     ///< Progress, hints.
  unsigned columns = 0;                  ///< Width of the terminal behind `err`; 0: none.
  const std::atomic<bool>& interrupted;  ///< Ctrl-C: leave the job and end.
  std::stop_token stop{};                ///< The same, for work in this process.

  /// Writes the parts to `err` as one line, whatever names of files or texts of others they hold.
  template <class... Parts>
  void say(const Parts&... parts) const {
    std::ostringstream line;
    (line << ... << parts);
    err << plain_line(line.str()) << '\n' << std::flush;
  }

  /// As say(), after the name of the program.
  template <class... Parts>
  void tell(const Parts&... parts) const {
    say(program_name(), ": ", parts...);
  }
};

}  // namespace gradmill::client
