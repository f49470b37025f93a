#include "table/text_input.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <sstream>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "table/cell_text.h"

namespace gradmill::table {
namespace {

/// The magic bytes of a format that is not plain text, with a description and advice for the user.
struct UnsupportedFormat {
  std::string_view start;
  const char* what;
  const char* advice;
};
constexpr const char* kSaveAsCsv = "save the table as CSV";
constexpr const char* kDecompressFirst = "decompress it first, or use gzip";

constexpr auto kUnsupportedFormats = std::to_array<UnsupportedFormat>({
    {"PK\x03\x04", "a spreadsheet or other zip archive", kSaveAsCsv},
    {"\xD0\xCF\x11\xE0", "a legacy Excel spreadsheet", "save it as .xlsx without a password"},
    {"PAR1\x15", "a Parquet file", kSaveAsCsv},
    {"ARROW1", "an Arrow file", kSaveAsCsv},
    {"\x89HDF", "an HDF5 file", kSaveAsCsv},
    {"SQLite format 3", "an SQLite database", kSaveAsCsv},
    {"%PDF", "a PDF", kSaveAsCsv},
    {"\x89PNG", "a PNG image", kSaveAsCsv},
    {"\xFF\xD8\xFF", "a JPEG image", kSaveAsCsv},
    {"\x80\x04\x95", "a Python pickle", kSaveAsCsv},
    {"\x80\x05\x95", "a Python pickle", kSaveAsCsv},
    {"RDX3\n", "an R workspace", kSaveAsCsv},
    {"MATLAB 5.0", "a MATLAB file", kSaveAsCsv},
    {"{\"", "JSON", kSaveAsCsv},
    {"{\n", "JSON", kSaveAsCsv},
    {"[{", "JSON", kSaveAsCsv},
    {"[\n", "JSON", kSaveAsCsv},
    {"<?xml", "XML", kSaveAsCsv},
    {"<!DOCTYPE", "a web page", "download the raw file"},
    {"<!doctype", "a web page", "download the raw file"},
    {"<html", "a web page", "download the raw file"},
    {"version https://git-lfs", "a Git LFS pointer", "run git lfs pull to fetch the file"},
    {"BZh", "compressed with bzip2", kDecompressFirst},
    {std::string_view("\xFD"
                      "7zXZ"),
     "compressed with xz",
     kDecompressFirst},
    {"\x28\xB5\x2F\xFD", "compressed with zstd", kDecompressFirst},
});

/// Detects binary data by frequent control characters, or by NUL bytes in the first line, which are
/// typical of database file headers.
bool is_binary(std::string_view start) {
  const std::string_view sample = start.substr(0, 4096);
  const auto controls = std::count_if(sample.begin(), sample.end(), [](unsigned char byte) {
    return byte < '\t' || (byte > '\r' && byte < ' ');
  });
  const std::string_view first_line = sample.substr(0, sample.find_first_of("\r\n"));
  return controls > 1 + std::ssize(sample) / 32 || std::ranges::count(first_line, '\0') > 1;
}

/// Detects a first line such as "1 3:0.5 7:2". Times of day look similar, but have two digits
/// after each colon.
bool is_libsvm(std::string_view start) {
  std::istringstream fields(std::string(start.substr(0, start.find_first_of("#\r\n"))));
  std::string label;
  fields >> label;
  bool has_feature = false;
  for (std::string field; fields >> field;) {
    const std::size_t colon = field.find(':');
    const std::string index = field.substr(0, colon);
    const std::string value = field.substr(colon + 1);
    if (colon == std::string::npos || !parse_real<double>(value) ||
        (index != "qid" && !parse_integer<std::uint32_t>(index))) {
      return false;
    }
    has_feature = has_feature || index.size() > 2 || value.size() != 2;
  }
  return has_feature && is_numeric_field(label);
}

bool is_arff(std::string_view start) {
  return (start.starts_with('%') || start.starts_with('@')) &&
         to_lower_ascii(std::string(start)).find("\n@attribute") != std::string::npos;
}

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

/// Returns the iconv name of the encoding if it is UTF-16, and otherwise "". UTF-16 without a
/// byte-order mark is recognised by the alternating NUL bytes of ASCII characters.
std::string detect_utf16(std::string_view start) {
  const auto alternates = [&](std::size_t text, std::size_t zero) {
    return start.size() >= 4 && start[zero] == '\0' && start[zero + 2] == '\0' &&
           start[text] >= '\t' && start[text + 2] >= '\t';
  };
  if (start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF")) {
    return "UTF-16";
  }
  return alternates(0, 1) ? "UTF-16LE" : alternates(1, 0) ? "UTF-16BE" : "";
}

}  // namespace

/// RAII wrapper for an iconv(3) conversion to UTF-8.
class Converter {
 public:
  explicit Converter(const char* from) : handle_(::iconv_open("UTF-8", from)) {}
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;
  ~Converter() {
    if (is_ok()) {
      ::iconv_close(handle_);
    }
  }

  /// Appends the converted `bytes` to `text`, leaving an incomplete final character in `bytes`.
  /// Returns false if the input is invalid or the encoding is unavailable.
  bool convert(std::string& bytes, std::string& text) const {
    std::array<char, 4096> chunk{};
    char* from = bytes.data();
    std::size_t left = bytes.size();
    while (left > 0 && is_ok()) {
      char* to = chunk.data();
      std::size_t available = chunk.size();
      const std::size_t result = ::iconv(handle_, &from, &left, &to, &available);
      const int error_code = result == static_cast<std::size_t>(-1) ? errno : 0;
      text.append(chunk.data(), chunk.size() - available);
      if (error_code == EILSEQ) {
        return false;
      }
      if (error_code == EINVAL) {
        break;
      }
    }
    bytes.erase(0, bytes.size() - left);
    return is_ok();
  }

  [[nodiscard]] bool is_ok() const {
    return handle_ != iconv_t(-1);  // NOLINT(performance-no-int-to-ptr): iconv's error value
  }

 private:
  iconv_t handle_;
};

class TextInput::Decoder {
 public:
  explicit Decoder(std::string encoding)
      : encoding_(std::move(encoding)), converter_(encoding_.c_str()) {
    if (!converter_.is_ok()) {
      throw invalid_option(
          "encoding",
          "'" + encoding_ +
              "' is unknown; use a name that iconv -l lists, such as utf-8 or latin1");
    }
  }

  /// Converts the next chunk of `file` and appends it to `text`. Throws if it is invalid.
  void convert(const std::string& bytes, std::string& text, const std::string& file) {
    rest_ += bytes;
    if (!converter_.convert(rest_, text)) {
      throw invalid_input(
          Diagnostic{.code = "invalid_encoding",
                     .message = fmt::format("{}: is not valid {} text", file, encoding_),
                     .remedy = {.option = "encoding", .advice = "name its encoding with {}"}});
    }
  }

 private:
  std::string encoding_;
  Converter converter_;
  std::string rest_;  // An incomplete character from the end of the previous chunk.
};

TextInput::TextInput(ByteInput& bytes, const std::string& encoding) : bytes_(bytes) {
  std::string start;
  bytes_.read(start);
  if (is_arff(start)) {
    throw invalid_input(bytes_.name() + ": is a Weka ARFF file; " + kSaveAsCsv);
  }
  if (is_libsvm(start)) {
    throw invalid_input(bytes_.name() + ": is a libsvm (svmlight) file; " + kSaveAsCsv);
  }
  for (const UnsupportedFormat& format : kUnsupportedFormats) {
    if (start.starts_with(format.start)) {
      throw invalid_input(fmt::format("{}: is {}; {}", bytes_.name(), format.what, format.advice));
    }
  }
  const std::string source = encoding.empty() ? detect_utf16(start) : encoding;
  if (source.empty() || start.starts_with(kUtf8Mark)) {
    first_ = std::move(start);
  } else {
    decoder_ = std::make_unique<Decoder>(source);
    decoder_->convert(start, first_, bytes_.name());
  }
  if (first_.starts_with(kUtf8Mark)) {
    first_.erase(0, kUtf8Mark.size());
  }
  if (is_binary(first_)) {
    throw invalid_input(bytes_.name() + ": is a binary file; " + kSaveAsCsv);
  }
}

TextInput::~TextInput() = default;

bool TextInput::read(std::string& text) {
  const std::size_t before = text.size();
  if (read_chunk(text)) {
    last_ = text.size() > before ? text.back() : last_;
    return true;
  }
  if (last_ == '\n') {
    return false;
  }
  text += last_ = '\n';
  return true;
}

bool TextInput::read_chunk(std::string& text) {
  if (!first_.empty()) {
    text += std::exchange(first_, {});
    return true;
  }
  if (decoder_ == nullptr) {
    return bytes_.read(text);
  }
  std::string bytes;
  const bool is_ok = bytes_.read(bytes);
  decoder_->convert(bytes, text, bytes_.name());
  return is_ok;
}

std::string to_utf8(std::string text) {
  if (is_utf8(text)) {
    return text;
  }
  static const thread_local Converter windows("WINDOWS-1252");
  std::string converted;
  return windows.convert(text, converted) ? converted : plain_line(text);
}

std::string utf32_to_utf8(std::string text, bool is_big_endian) {
  static const thread_local Converter little("UTF-32LE");
  static const thread_local Converter big("UTF-32BE");
  std::string converted;
  (is_big_endian ? big : little).convert(text, converted);
  return converted;
}

std::string to_lower_ascii(std::string text) {
  for (char& byte : text) {
    byte = byte >= 'A' && byte <= 'Z' ? static_cast<char>(byte - 'A' + 'a') : byte;
  }
  return text;
}

}  // namespace gradmill::table
