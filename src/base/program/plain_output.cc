#include "base/program/plain_output.h"

#include <algorithm>
#include <string_view>

namespace gradmill::program {
namespace {

bool is_plain_ascii(std::string_view text) {
  return std::all_of(
      text.begin(), text.end(), [](char c) { return (c >= ' ' && c <= '~') || c == '\n'; });
}

}  // namespace

int PlainOutput::overflow(int c) {
  if (traits_type::eq_int_type(c, traits_type::eof())) {
    return traits_type::not_eof(c);
  }
  const char character = traits_type::to_char_type(c);
  return xsputn(&character, 1) == 1 ? c : traits_type::eof();
}

std::streamsize PlainOutput::xsputn(const char* text, std::streamsize bytes) {
  const std::string_view all(text, static_cast<std::size_t>(bytes));
  if (is_plain_ascii(all)) {
    return target_->sputn(text, bytes);
  }
  const std::string plain = plain_lines(all);
  const auto length = static_cast<std::streamsize>(plain.size());
  return target_->sputn(plain.data(), length) == length ? bytes : 0;
}

std::ostream& operator<<(std::ostream& to, const RedrawnLine& line) {
  const std::string text = '\r' + plain_line(line.text) + "\x1b[K";
  auto* const filter = dynamic_cast<PlainOutput*>(to.rdbuf());
  std::streambuf& terminal = filter == nullptr ? *to.rdbuf() : *filter->target_;
  if (terminal.sputn(text.data(), static_cast<std::streamsize>(text.size())) !=
      static_cast<std::streamsize>(text.size())) {
    to.setstate(std::ios::badbit);
  }
  return to;
}

}  // namespace gradmill::program
