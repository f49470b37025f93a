// The first byte selects a program. Each following line is an argument.
#include <iostream>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/program/completion.h"
#include "client/commands/commands.h"
#include "compute_node/command_line/command_line.h"
#include "coordinator/command_line/command_line.h"
#include "fuzz/target.h"

namespace gradmill::fuzz {
namespace {

std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    words.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

void parse(std::uint8_t program, const std::vector<std::string>& words) {
  try {
    switch (program % 3) {
      case 0:
        return static_cast<void>(client::parse_request(words));
      case 1:
        return static_cast<void>(coordinator::parse_command_line(words));
      default:
        return static_cast<void>(node::parse_command_line(words));
    }
  } catch (const program::Completion& asked) {
    GRADMILL_CHECK(!program::completion_response(asked).empty());
  } catch (const Error& error) {
    GRADMILL_CHECK(error.code() == ErrorCode::kInvalidInput);
    check_message(error.what());
  }
}

}  // namespace
}  // namespace gradmill::fuzz

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::cout.setstate(std::ios::failbit);  // Suppresses help output.
  std::string_view input = gradmill::fuzz::text_of(data, size);
  const std::uint8_t program = gradmill::fuzz::take_byte(input);
  gradmill::fuzz::parse(program, gradmill::fuzz::words_of(input));
  return 0;
}
