#include "table/read/source/dialect.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>

#include "table/cell_text.h"
#include "table/read/source/decimal_separator.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kSampleRows = 200;

bool is_blank(char byte) { return byte == ' ' || byte == '\t'; }
bool ends_row(char byte) { return byte == '\n' || byte == '\r'; }

/// Skips spaces and tabs, except for tabs that delimit fields.
void skip_blanks(const char*& at, const char* end, const Dialect& dialect) {
  while (at != end && is_blank(*at) && (*at != dialect.delimiter || dialect.delimiter == ' ')) {
    ++at;
  }
}

/// Consumes the terminator of a field. `at` must point just past the field's last character.
FieldEnd skip_end(const char*& at, const char* end, const Dialect& dialect) {
  const char* const before = at;
  skip_blanks(at, end, dialect);
  if (at == end) {
    return FieldEnd::kText;
  }
  if (*at == '\n') {
    ++at;
    return FieldEnd::kRow;
  }
  if (*at == '\r') {
    if (at + 1 == end) {
      return FieldEnd::kText;  // The buffer may end in the middle of a CRLF.
    }
    at += at[1] == '\n' ? 2 : 1;
    return FieldEnd::kRow;
  }
  if (*at == dialect.delimiter) {
    ++at;
    return FieldEnd::kDelimiter;
  }
  return dialect.delimiter == ' ' && at != before ? FieldEnd::kDelimiter : FieldEnd::kText;
}

/// Returns the end of an unquoted field, including trailing whitespace.
const char* end_of_plain(const char* at, const char* end, const Dialect& dialect) {
  const bool by_blanks = dialect.delimiter == ' ';
  while (at != end && !ends_row(*at) && *at != dialect.delimiter && !(by_blanks && *at == '\t')) {
    ++at;
  }
  return at;
}

/// Reads a quoted field from just past its opening quote. Returns nullopt if it is unterminated.
std::optional<std::string_view> read_quoted(const char*& at,
                                            const char* end,
                                            const Dialect& dialect,
                                            std::string& unquoted) {
  const char* const begin = at;
  unquoted.clear();
  const char* copied = at;
  for (;;) {
    const char* const quote = std::find(at, end, '"');
    if (quote == end) {
      return std::nullopt;
    }
    // In space-delimited files a backslash escapes a quote, as in R's write.table.
    if (dialect.delimiter == ' ' && quote[-1] == '\\') {
      unquoted.append(copied, quote - 1) += '"';
      at = copied = quote + 1;
      continue;
    }
    if (quote + 1 == end || quote[1] != '"') {
      at = quote + 1;
      if (copied == begin) {
        return std::string_view(begin, static_cast<std::size_t>(quote - begin));
      }
      return unquoted.append(copied, quote);
    }
    unquoted.append(copied, quote + 1);
    at = copied = quote + 2;
  }
}

std::size_t most_common_width(const std::vector<Fields>& rows) {
  std::map<std::size_t, std::size_t> counts;
  std::size_t width = 1;
  for (const Fields& row : rows) {
    const std::size_t count = ++counts[row.size()];
    width = std::pair(count, row.size()) > std::pair(counts[width], width) ? row.size() : width;
  }
  return width;
}

/// Scores from 0 to 1 how much a field looks like a value. Splitting on the wrong delimiter leaves
/// quotes and the real delimiter inside fields. Row widths alone are not enough: lines like 3,5;2,1
/// split as consistently on commas as on semicolons.
double plausibility_of(const std::string& field) {
  if (is_numeric_field(field) && field.back() != ',' && field.front() != ',') {
    return 1;
  }
  if (field.contains('"')) {
    return 0;
  }
  return field.find_first_of(",;\t|") == std::string::npos ? 0.75 : 0.25;
}

/// Measures how well a candidate delimiter splits a sample.
struct SplitScore {
  /// Fraction of rows with the most common width; 0 if that width is 1.
  double consistency = 0;
  double plausibility = 0;  ///< Mean plausibility score of the fields.

  /// Returns the combined score. Perfect consistency earns a bonus, because a single mismatched row
  /// may be the header, which is stronger evidence than a data row.
  [[nodiscard]] double total() const {
    return consistency + plausibility + (consistency == 1 ? 0.25 : 0);
  }
};

SplitScore score_split(std::string_view sample, char delimiter) {
  const std::vector<Fields> rows = sample_rows(sample, {delimiter});
  const std::size_t width = most_common_width(rows);
  if (width == 1) {
    return {};
  }
  // R omits the row name column from the header.
  const bool has_row_names = rows[0].size() + 1 == width &&
                             (width > 2 || sample.starts_with('"')) &&
                             plausibility_of(rows[0][0]) > 0.5;
  double even = has_row_names ? 1 : 0;
  double plausible = 0;
  double fields = 0;
  for (const Fields& row : rows) {
    even += row.size() == width ? 1 : 0;
    for (const std::string& field : row) {
      plausible += plausibility_of(field);
      ++fields;
    }
  }
  // A character that does not split the header is probably part of the values.
  const bool is_in_values = rows[0].size() == 1 && !has_row_names;
  return {even / static_cast<double>(rows.size()), plausible / fields / (is_in_values ? 2 : 1)};
}

/// Returns whether the sample is one named column of numbers with decimal commas, as exported by a
/// spreadsheet. If the parts before the commas count 1, 2, 3, they are R row names instead.
bool is_column_of_fractions(std::string_view sample) {
  const std::vector<Fields> whole = sample_rows(sample, {';'});
  const std::vector<Fields> split = sample_rows(sample, {','});
  const bool has_quoted_row_names = sample.contains("\",");
  if (whole.size() != split.size() || has_quoted_row_names) {
    return false;
  }
  std::size_t first = 0;
  for (; first < whole.size() && !is_numeric_field(whole[first][0]); ++first) {
    if (split[first].size() > 1) {
      return false;  // The header, possibly below a title, has several columns.
    }
  }
  std::size_t fractions = 0;
  std::size_t counted = 0;
  for (std::size_t n = first; n < whole.size(); ++n) {
    const Vote vote =
        whole[n].size() == 1 && split[n].size() > 1 ? vote_of(whole[n][0]) : Vote::kText;
    fractions += vote == Vote::kComma || vote == Vote::kAmbiguousComma ? 1 : 0;
    counted += split[n][0] == std::to_string(n) ? 1 : 0;
  }
  return first > 0 && 4 * fractions >= whole.size() &&
         counted < std::max<std::size_t>(whole.size() - 1, 2);
}

/// Returns whether the sample is one column of sentences: mostly words, below a one-word header.
bool is_column_of_sentences(std::string_view sample) {
  const std::vector<Fields> rows = sample_rows(sample, {' '});
  std::ptrdiff_t fields = 0;
  std::ptrdiff_t numbers = 0;
  for (const Fields& row : rows) {
    fields += std::ssize(row);
    numbers += std::ranges::count_if(row, is_numeric_field);
  }
  // R quotes a header that lacks the column of row names.
  return 4 * numbers < fields && rows[0].size() == 1 && !sample.starts_with('"');
}

}  // namespace

FieldEnd read_field(const char*& at,
                    const char* end,
                    const Dialect& dialect,
                    std::string& unquoted,
                    std::string_view& field) {
  skip_blanks(at, end, dialect);
  if (at == end || *at != '"') {
    const char* const begin = at;
    at = end_of_plain(at, end, dialect);
    const char* last = at;
    while (last != begin && is_blank(last[-1])) {
      --last;
    }
    field = {begin, static_cast<std::size_t>(last - begin)};
    return skip_end(at, end, dialect);
  }
  ++at;
  const std::optional<std::string_view> quoted = read_quoted(at, end, dialect, unquoted);
  if (!quoted) {
    return FieldEnd::kText;
  }
  field = *quoted;
  const char* const after = at;
  const FieldEnd how = skip_end(at, end, dialect);
  if (how != FieldEnd::kText || at == end || *at == '\r') {
    return how;
  }
  // Like other CSV readers, keep any text after the closing quote as part of the field.
  at = end_of_plain(after, end, dialect);
  unquoted = std::string(field).append(after, at);
  field = unquoted;
  return skip_end(at, end, dialect);
}

bool ends_in_quotes(std::string_view raw, const Dialect& dialect) {
  const char* at = raw.data() + raw.find('"') + 1;
  const char* const end = raw.data() + raw.size();
  std::string unquoted;
  const std::string after = {' ', '\t', '\r', '\n', '\x1A', dialect.delimiter};
  return read_quoted(at, end, dialect, unquoted) &&
         std::string_view(at, end).find_first_not_of(after) == std::string_view::npos;
}

Fields take_row(std::string_view& text, const Dialect& dialect) {
  const char* at = text.data();
  const char* const end = at + text.size();
  Fields row;
  std::string unquoted;
  std::string_view field;
  for (;;) {
    const FieldEnd how = read_field(at, end, dialect, unquoted, field);
    if (how == FieldEnd::kText) {
      return {};
    }
    const bool is_blank_line = how == FieldEnd::kRow && row.empty() && field.empty();
    if (!is_blank_line && row.size() <= kColumnsMax) {
      row.emplace_back(field);
    }
    if (how == FieldEnd::kRow && !is_blank_line) {
      text = {at, static_cast<std::size_t>(end - at)};
      return row;
    }
  }
}

std::vector<Fields> first_rows(std::string_view text, const Dialect& dialect, std::size_t rows) {
  std::vector<Fields> all;
  while (all.size() < rows) {
    Fields row = take_row(text, dialect);
    if (row.empty()) {
      break;
    }
    all.push_back(std::move(row));
  }
  return all;
}

Dialect detect_dialect(std::string_view sample, std::optional<char> delimiter) {
  if (delimiter) {
    return {*delimiter};
  }
  Dialect dialect;
  SplitScore best;
  for (const char candidate : {',', ';', '\t', '|', ' '}) {
    // Spaces also occur inside text and dates, so use them only if no other delimiter fits.
    const bool is_last_resort = candidate == ' ';
    if (!sample.contains(candidate) ||
        (is_last_resort && best.consistency == 1 && best.plausibility > 0.5)) {
      continue;
    }
    const SplitScore split = score_split(sample, candidate);
    const bool is_clear =
        split.plausibility > best.plausibility || split.consistency > best.consistency + 0.4;
    if (split.total() > best.total() &&
        (!is_last_resort || (is_clear && !is_column_of_sentences(sample)))) {
      dialect.delimiter = candidate;
      best = split;
    }
  }
  // For a single column, ';' leaves rows unsplit and makes the decimal comma the default.
  return dialect.delimiter == ',' && is_column_of_fractions(sample) ? Dialect{';'} : dialect;
}

std::vector<Fields> sample_rows(std::string_view sample, const Dialect& dialect) {
  std::vector<Fields> rows = first_rows(sample, dialect, kSampleRows);
  const auto is_comment = [](const Fields& row) {
    return row[0] == "#" || row[0].starts_with("# ");
  };
  std::erase_if(rows, is_comment);
  return rows;
}

std::size_t detect_column_count(std::string_view sample, const Dialect& dialect) {
  return most_common_width(sample_rows(sample, dialect));
}

}  // namespace gradmill::table
