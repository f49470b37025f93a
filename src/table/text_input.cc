#include "table/text_input.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::table {
namespace {

/// How other files begin that people take for tables, and what to do about them.
struct Foreign {
  std::string_view start;
  const char* what;
  const char* advice;
};
constexpr const char* kSaveAsCsv = "save the table as CSV";
constexpr const char* kUnpackFirst = "unpack it first, or pack it with gzip";

constexpr auto kForeign = std::to_array<Foreign>({
    {"PK\x03\x04", "a spreadsheet, or another zip archive", kSaveAsCsv},
    {"\xD0\xCF\x11\xE0", "a spreadsheet of an old Excel", kSaveAsCsv},
    {"PAR1\x15", "a Parquet file", kSaveAsCsv},
    {"ARROW1", "an Arrow file", kSaveAsCsv},
    {"\x89HDF", "an HDF5 file", kSaveAsCsv},
    {"SQLite format 3", "an SQLite database", kSaveAsCsv},
    {"%PDF", "a PDF", kSaveAsCsv},
    {"\x89PNG", "a picture", kSaveAsCsv},
    {"\xFF\xD8\xFF", "a picture", kSaveAsCsv},
    {"\x80\x04\x95", "a pickle of Python", kSaveAsCsv},
    {"\x80\x05\x95", "a pickle of Python", kSaveAsCsv},
    {"RDX3\n", "a workspace of R", kSaveAsCsv},
    {"MATLAB 5.0", "a file of MATLAB", kSaveAsCsv},
    {"{\"", "JSON", kSaveAsCsv},
    {"{\n", "JSON", kSaveAsCsv},
    {"[{", "JSON", kSaveAsCsv},
    {"[\n", "JSON", kSaveAsCsv},
    {"<?xml", "XML", kSaveAsCsv},
    {"<!DOCTYPE", "a web page", "download the raw file"},
    {"<!doctype", "a web page", "download the raw file"},
    {"<html", "a web page", "download the raw file"},
    {"version https://git-lfs", "a pointer of Git LFS", "git lfs pull fetches the file"},
    {"BZh", "packed with bzip2", kUnpackFirst},
    {std::string_view("\xFD"
                      "7zXZ"),
     "packed with xz",
     kUnpackFirst},
    {"\x28\xB5\x2F\xFD", "packed with zstd", kUnpackFirst},
});

/// Whether there are more control characters than the odd one that gets into a text, or zero bytes
/// as in the header of a database's file.
bool is_binary(std::string_view start) {
  const std::string_view sample = start.substr(0, 4096);
  const auto controls = std::count_if(sample.begin(), sample.end(), [](unsigned char byte) {
    return byte < '\t' || (byte > '\r' && byte < ' ');
  });
  const std::string_view first_line = sample.substr(0, sample.find_first_of("\r\n"));
  return controls > 1 + std::ssize(sample) / 32 || std::ranges::count(first_line, '\0') > 1;
}

bool is_arff(std::string_view start) {
  return (start.starts_with('%') || start.starts_with('@')) &&
         in_lower_case(std::string(start)).find("\n@attribute") != std::string::npos;
}

enum class Encoding { kUtf8, kUtf16Little, kUtf16Big };

/// By the byte-order mark, which is taken off; UTF-16 also without one, since every other byte of
/// numbers is 0 in it.
Encoding encoding_of(std::string& start) {
  for (const auto& [mark, encoding] :
       {std::pair(std::string_view("\xEF\xBB\xBF"), Encoding::kUtf8),
        std::pair(std::string_view("\xFF\xFE"), Encoding::kUtf16Little),
        std::pair(std::string_view("\xFE\xFF"), Encoding::kUtf16Big)}) {
    if (start.starts_with(mark)) {
      start.erase(0, mark.size());
      return encoding;
    }
  }
  const auto alternates = [&](std::size_t text, std::size_t zero) {
    return start.size() >= 4 && start[zero] == '\0' && start[zero + 2] == '\0' &&
           start[text] >= '\t' && start[text + 2] >= '\t';
  };
  if (alternates(0, 1)) {
    return Encoding::kUtf16Little;
  }
  if (alternates(1, 0)) {
    return Encoding::kUtf16Big;
  }
  return Encoding::kUtf8;
}

}  // namespace

/// A conversion of the C library's.
class Converter {
 public:
  explicit Converter(const char* from) : handle_(::iconv_open("UTF-8", from)) {}
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;
  ~Converter() {
    if (is_there()) {
      ::iconv_close(handle_);
    }
  }

  /// Appends what `bytes` mean, and leaves there what is cut off. False if they mean nothing.
  bool convert(std::string& bytes, std::string& text) const {
    std::array<char, 4096> piece{};
    char* from = bytes.data();
    std::size_t left = bytes.size();
    while (left > 0 && is_there()) {
      char* to = piece.data();
      std::size_t room = piece.size();
      const std::size_t result = ::iconv(handle_, &from, &left, &to, &room);
      const int fault = result == static_cast<std::size_t>(-1) ? errno : 0;
      text.append(piece.data(), piece.size() - room);
      if (fault == EILSEQ) {
        return false;
      }
      if (fault == EINVAL) {
        break;
      }
    }
    bytes.erase(0, bytes.size() - left);
    return is_there();
  }

 private:
  [[nodiscard]] bool is_there() const {
    return handle_ != iconv_t(-1);  // NOLINT(performance-no-int-to-ptr): as iconv(3) has it
  }

  iconv_t handle_;
};

class TextInput::Utf16 {
 public:
  explicit Utf16(Encoding encoding)
      : converter_(encoding == Encoding::kUtf16Little ? "UTF-16LE" : "UTF-16BE") {}

  /// Appends the text of `bytes`, which follow those of the last call.
  bool convert(const std::string& bytes, std::string& text) {
    rest_ += bytes;
    return converter_.convert(rest_, text);
  }

 private:
  Converter converter_;
  std::string rest_;  // half a character
};

TextInput::TextInput(ByteInput& bytes) : bytes_(bytes) {
  std::string start;
  bytes_.read(start);
  if (is_arff(start)) {
    throw invalid_input(bytes_.name() + ": is an ARFF file of Weka; " + kSaveAsCsv);
  }
  for (const Foreign& foreign : kForeign) {
    if (start.starts_with(foreign.start)) {
      throw invalid_input(bytes_.name() + ": is " + foreign.what + "; " + foreign.advice);
    }
  }
  const Encoding encoding = encoding_of(start);
  if (encoding == Encoding::kUtf8) {
    first_ = std::move(start);
  } else {
    utf16_ = std::make_unique<Utf16>(encoding);
    if (!utf16_->convert(start, first_)) {
      throw invalid_input(bytes_.name() + ": is no text");
    }
  }
  if (is_binary(first_)) {
    throw invalid_input(bytes_.name() + ": is no text but a binary file; " + kSaveAsCsv);
  }
}

TextInput::~TextInput() = default;

bool TextInput::read(std::string& text) {
  const std::size_t before = text.size();
  if (read_piece(text)) {
    last_ = text.size() > before ? text.back() : last_;
    return true;
  }
  if (last_ == '\n') {
    return false;
  }
  text += last_ = '\n';
  return true;
}

bool TextInput::read_piece(std::string& text) {
  if (!first_.empty()) {
    text += std::exchange(first_, {});
    return true;
  }
  if (utf16_ == nullptr) {
    return bytes_.read(text);
  }
  std::string bytes;
  const bool is_there = bytes_.read(bytes);
  if (!utf16_->convert(bytes, text)) {
    throw invalid_input(bytes_.name() + ": begins as UTF-16 text and goes on as something else");
  }
  return is_there;
}

std::string in_utf8(std::string text) {
  if (is_utf8(text)) {
    return text;
  }
  static const thread_local Converter windows("WINDOWS-1252");
  std::string converted;
  return windows.convert(text, converted) ? converted : plain_line(text);
}

std::string utf32_in_utf8(std::string text, bool is_big_endian) {
  static const thread_local Converter little("UTF-32LE");
  static const thread_local Converter big("UTF-32BE");
  std::string converted;
  (is_big_endian ? big : little).convert(text, converted);
  return converted;
}

std::string in_lower_case(std::string text) {
  for (char& byte : text) {
    byte = byte >= 'A' && byte <= 'Z' ? static_cast<char>(byte - 'A' + 'a') : byte;
  }
  return text;
}

}  // namespace gradmill::table
