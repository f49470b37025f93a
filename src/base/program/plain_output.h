// Protects the terminal from escape sequence injection on stdout and stderr.
#pragma once

#include <ostream>
#include <streambuf>
#include <string>

#include "base/plain_text.h"

namespace gradmill::program {

struct RedrawnLine;

/// Escapes control characters in everything written to a stream while this object exists, so that
/// untrusted names, labels and messages cannot control the terminal (see plain_lines()).
///
/// Each write must contain complete UTF-8 characters. As thread-safe as the underlying stream.
class PlainOutput final : public std::streambuf {
 public:
  /// Starts escaping control characters written to `stream`, which must outlive this object.
  explicit PlainOutput(std::ostream& stream) : stream_(stream), target_(stream.rdbuf(this)) {}
  PlainOutput(const PlainOutput&) = delete;
  PlainOutput& operator=(const PlainOutput&) = delete;
  ~PlainOutput() override { stream_.rdbuf(target_); }

 private:
  friend std::ostream& operator<<(std::ostream& to, const RedrawnLine& line);

  int overflow(int c) override;
  std::streamsize xsputn(const char* text, std::streamsize bytes) override;
  int sync() override { return target_->pubsync(); }

  std::ostream& stream_;
  std::streambuf* const target_;
};

/// Overwrites the terminal's current line with `text` when written to a stream, for progress
/// display. This is the only way to send a control sequence through PlainOutput.
struct RedrawnLine {
  std::string text;
};
std::ostream& operator<<(std::ostream& to, const RedrawnLine& line);

}  // namespace gradmill::program
