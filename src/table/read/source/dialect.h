// Dialect detection and field splitting for CSV and other delimited text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

inline constexpr std::size_t kColumnsMax = 100'000;

/// The text fields of one row, with quoting removed.
using Fields = std::vector<std::string>;

struct Dialect {
  char delimiter = ',';  ///< Field delimiter. A space means any run of spaces and tabs.
  /// Whether a backslash escapes a quote in a quoted field, as Spark writes it. Otherwise it does
  /// so only in a field that would be malformed.
  bool has_escapes = false;

  friend bool operator==(const Dialect&, const Dialect&) = default;
};

/// Detects the CSV dialect from `sample`, the start of a file, which may end mid-row. Unless
/// `delimiter` is given, picks the delimiter that best yields equally wide rows of plausible
/// values, below any titles.
[[nodiscard]] Dialect detect_dialect(std::string_view sample, std::optional<char> delimiter = {});

/// Returns up to 200 rows from the start of `sample`, excluding comment lines.
[[nodiscard]] std::vector<Fields> sample_rows(std::string_view sample, const Dialect& dialect);

/// Returns the most common number of fields in the first rows of `sample`, and at least 1.
[[nodiscard]] std::size_t detect_column_count(std::string_view sample, const Dialect& dialect);

/// What follows a parsed CSV field, such as a delimiter or the end of the row.
enum class FieldEnd {
  kDelimiter,
  kRow,
  kText,  ///< The buffer ended mid-field; the caller must retry with more input.
};

/// Reads the RFC 4180 field that starts at `at` and advances `at` past its terminator.
///
/// A quoted field may contain delimiters, line breaks and doubled quotes. Surrounding whitespace is
/// ignored, and rows end with LF, CRLF or CR. `field` is set to a view of the input, or of the
/// scratch buffer `unquoted` if the field had to be unescaped.
FieldEnd read_field(const char*& at,
                    const char* end,
                    const Dialect& dialect,
                    std::string& unquoted,
                    std::string_view& field);

/// Returns whether a quoted field ends at its closing quote, unlike the malformed `"a"b`. `raw`
/// is the raw text that read_field() consumed.
[[nodiscard]] bool ends_in_quotes(std::string_view raw, const Dialect& dialect);

/// Removes the first non-blank row from `text` and returns its fields, at most kColumnsMax + 1.
/// Returns no fields and leaves `text` unchanged if it contains no complete row.
[[nodiscard]] Fields take_row(std::string_view& text, const Dialect& dialect);

/// Parses up to `rows` rows from the start of `text`, skipping blank lines and an incomplete last
/// row.
[[nodiscard]] std::vector<Fields> first_rows(std::string_view text,
                                             const Dialect& dialect,
                                             std::size_t rows);

}  // namespace gradmill::table
