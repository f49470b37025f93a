#include "base/program/plain_output.h"

#include <sstream>

#include <gtest/gtest.h>

namespace gradmill::program {
namespace {

TEST(PlainOutput, EscapesControlCharacters) {
  std::ostringstream terminal;
  {
    std::ostream stream(terminal.rdbuf());
    PlainOutput filter(stream);
    stream << "label " << std::string("cat\x1b]0;owned\x07\u009b2J\x9b\u202e\r") << ' ' << 0.5
           << '\n'
           << '\x1b' << "Grüße" << std::flush;
    EXPECT_TRUE(stream.good());
  }
  EXPECT_EQ(terminal.str(),
            R"(label cat\x1b]0;owned\x07\u009b2J\x9b\u202e\x0d 0.5)"
            "\n"
            R"(\x1bGrüße)");
}

TEST(PlainOutput, RestoresTheStreamOnDestruction) {
  std::ostringstream terminal;
  std::ostream stream(terminal.rdbuf());
  {
    PlainOutput filter(stream);
  }
  stream << "\x1b";
  EXPECT_EQ(terminal.str(), "\x1b");
}

TEST(PlainOutput, EscapesTheTextOfARedrawnLine) {
  std::ostringstream terminal;
  std::ostream stream(terminal.rdbuf());
  PlainOutput filter(stream);
  stream << RedrawnLine{"round 1\x1b[2J\n"};
  EXPECT_EQ(terminal.str(), "\rround 1\\x1b[2J\\x0a\x1b[K");
}

/// Rejects every write, like a full disk.
class FullBuffer final : public std::streambuf {};

TEST(PlainOutput, PropagatesWriteFailures) {
  FullBuffer full;
  std::ostream stream(&full);
  PlainOutput filter(stream);
  stream << "a\x1b";
  EXPECT_FALSE(stream.good());
}

}  // namespace
}  // namespace gradmill::program
