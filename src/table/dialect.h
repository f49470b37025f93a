// How a text spells a table: CSV and its kin.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

inline constexpr std::size_t kColumnsMax = 100'000;

/// A row as it is written, without its quotes.
using Fields = std::vector<std::string>;

struct Dialect {
  char delimiter = ',';  ///< A blank stands for any number of blanks and tabs.

  friend bool operator==(const Dialect&, const Dialect&) = default;
};

/// The dialect of a text, by its first rows, of which the last may be cut off. The delimiter is
/// what cuts rows into equally many fields that look like values, unless it is given.
[[nodiscard]] Dialect dialect_of(std::string_view sample, std::optional<char> delimiter = {});

/// For each column, whether half of its fields in the first rows are numbers, gaps aside.
/// Others say nothing of the decimal sign: "1,2" in a remark is no fraction.
[[nodiscard]] std::vector<bool> number_columns(std::string_view sample, char delimiter);

/// The decimal sign of most numbers in number_columns() that show one: a point, or a comma.
[[nodiscard]] std::optional<char> decimal_of(std::string_view sample, char delimiter);

/// The number of fields that most of the first rows have, 1 at least.
[[nodiscard]] std::size_t usual_width(std::string_view sample, const Dialect& dialect);

/// What ended a field.
enum class FieldEnd {
  kDelimiter,
  kRow,
  kText,  ///< The text ends before the field does: it goes on with the next piece.
};

/// Reads the field at `at`, by RFC 4180: in quotes it may hold delimiters and ends of lines, and
/// two quotes for one. Blanks around it do not count. Leaves `at` behind its end, and in `field` a
/// view of the text, or of `unquoted` where that had to be changed. A row ends with LF, CRLF or CR.
FieldEnd read_field(const char*& at,
                    const char* end,
                    const Dialect& dialect,
                    std::string& unquoted,
                    std::string_view& field);

/// Whether nothing of a field in quotes stands behind the one that closes them. `written` is what
/// read_field() has read.
[[nodiscard]] bool ends_in_quotes(std::string_view written, const Dialect& dialect);

/// Takes the first row that is not blank off the text; empty if there is no whole one. It has at
/// most one field more than kColumnsMax.
[[nodiscard]] Fields take_row(std::string_view& text, const Dialect& dialect);

/// The fields of the first rows of the text, `rows` at most; what is cut off at its end is left
/// out, and so are blank lines.
[[nodiscard]] std::vector<Fields> first_rows(std::string_view text,
                                             const Dialect& dialect,
                                             std::size_t rows);

}  // namespace gradmill::table
