#include "table/text_input.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <bit>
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
#include "table/unicode.h"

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

/// Returns the encoding that a byte-order mark names, or else `given`.
std::string encoding_of(std::string_view start, const std::string& given) {
  using namespace std::string_view_literals;
  if (start.starts_with("\xFF\xFE\0\0"sv) || start.starts_with("\0\0\xFE\xFF"sv)) {
    return "UTF-32";
  }
  if (start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF")) {
    return "UTF-16";
  }
  const std::string name = to_lower_ascii(given);
  return start.starts_with(kUtf8Mark) || name.empty() || name == "utf-8" || name == "utf8" ? "UTF-8"
                                                                                           : given;
}

/// Returns the number of bytes at the end of `text` that start a UTF-8 character without ending it.
std::size_t incomplete_character(std::string_view text) {
  for (std::size_t bytes = 1; bytes <= std::min<std::size_t>(3, text.size()); ++bytes) {
    const int length = std::countl_one(static_cast<unsigned char>(text[text.size() - bytes]));
    if (length != 1) {
      return std::cmp_greater(length, bytes) ? bytes : 0;
    }
  }
  return 0;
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

void reject_other_formats(const ByteInput& bytes) {
  const std::string_view start = bytes.start();
  if (is_arff(start)) {
    throw invalid_input(bytes.name() + ": is a Weka ARFF file; " + kSaveAsCsv);
  }
  if (is_libsvm(start)) {
    throw invalid_input(bytes.name() + ": is a libsvm (svmlight) file; " + kSaveAsCsv);
  }
  for (const UnsupportedFormat& format : kUnsupportedFormats) {
    if (start.starts_with(format.start)) {
      throw invalid_input(fmt::format("{}: is {}; {}", bytes.name(), format.what, format.advice));
    }
  }
}

TextInput::TextInput(ByteInput& bytes, const ReadOptions& options)
    : bytes_(bytes), encoding_(encoding_of(bytes.start(), options.format.encoding)) {
  if (encoding_ != "UTF-8") {
    converter_ = std::make_unique<Converter>(encoding_.c_str());
    if (!converter_->is_ok()) {
      throw invalid_option(
          "encoding",
          "'" + encoding_ +
              "' is unknown; use a name that iconv -l lists, such as utf-8 or cp1252");
    }
    doubts_encoding_ = options.has_independent_rows() &&
                       !std::ranges::contains(options.explicit_options, "encoding") &&
                       !to_lower_ascii(encoding_).starts_with("utf");
  }
  const bool has_binary_start = converter_ == nullptr && is_binary(bytes.start());
  decode_chunk(first_);
  if (first_.starts_with(kUtf8Mark)) {
    first_.erase(0, kUtf8Mark.size());
  }
  if (has_binary_start || is_binary(first_)) {
    throw invalid_input(
        Diagnostic{.code = "invalid_encoding",
                   .message = fmt::format("{}: line 1 is not {} text; if it is a binary file, {}",
                                          bytes_.name(),
                                          encoding_,
                                          kSaveAsCsv),
                   .remedy = {"encoding", "utf-16le", "or name its encoding, as in {}"}});
  }
}

TextInput::~TextInput() = default;

bool TextInput::read(std::string& text, std::uint64_t line) {
  const std::size_t before = text.size();
  const bool has_more = !first_.empty() || (!is_invalid_ && decode_chunk(text));
  text += std::exchange(first_, {});
  if (is_invalid_) {
    throw invalid_input(Diagnostic{
        .code = "invalid_encoding",
        .message = fmt::format("{}: line {} is not valid {}; save the file as UTF-8",
                               bytes_.name(),
                               line + count_line_endings(text),
                               encoding_),
        .remedy = {"encoding", converts() ? "utf-8" : "cp1252", "or name its encoding, as in {}"}});
  }
  if (has_more) {
    last_ = text.size() > before ? text.back() : last_;
    return true;
  }
  if (last_ == '\n') {
    return false;
  }
  text += last_ = '\n';
  return true;
}

bool TextInput::decode_chunk(std::string& text) {
  if (converter_ != nullptr) {
    const bool has_more = bytes_.read(rest_);
    if (doubts_encoding_ && !is_ascii(rest_)) {
      doubts_encoding_ = false;
      // Most encodings would decode UTF-8 without an error, and garble it.
      if (is_utf8(std::string_view(rest_).substr(0, rest_.size() - incomplete_character(rest_)))) {
        throw invalid_input(Diagnostic{
            .code = "invalid_encoding",
            .message = fmt::format("{}: could be UTF-8, or {} like the model's training data",
                                   bytes_.name(),
                                   encoding_),
            .remedy = {"encoding", "utf-8", "name its encoding, as in {}"}});
      }
    }
    is_invalid_ = !converter_->convert(rest_, text) || (!has_more && !rest_.empty());
    return has_more;
  }
  const std::size_t before = text.size();
  text += std::exchange(rest_, {});
  const bool has_more = bytes_.read(text);
  if (std::string_view chunk = std::string_view(text).substr(before); !is_ascii(chunk)) {
    rest_ = chunk.substr(chunk.size() - (has_more ? incomplete_character(chunk) : 0));
    chunk.remove_suffix(rest_.size());
    const std::size_t valid = utf8_prefix(chunk);
    is_invalid_ = valid < chunk.size();
    text.resize(before + valid);
  }
  return has_more;
}

std::string to_utf8(std::string text) { return is_utf8(text) ? std::move(text) : plain_line(text); }

void replace_encoding_remedy(const Error& error, std::string_view advice) {
  if (const Diagnostic& cause = error.diagnostic(); cause.code == "invalid_encoding") {
    throw invalid_input(
        Diagnostic{.code = cause.code, .message = cause.message + std::string(advice)});
  }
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
