#include "table/read/source/dialect.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <span>

#include "table/cell_text.h"
#include "table/separators.h"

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

/// Like read_quoted(), if a backslash escapes quotes and backslashes.
std::optional<std::string_view> read_escaped(const char*& at,
                                             const char* end,
                                             const Dialect& dialect,
                                             std::string& unquoted) {
  unquoted.clear();
  for (const char* next = at; next != end; ++next) {
    const char after = next + 1 == end ? '\0' : next[1];
    // R's write.table, whose delimiter is a space, leaves backslashes as they are.
    const bool is_escape =
        *next == '\\' && (after == '"' || (after == '\\' && dialect.delimiter != ' '));
    if (is_escape || (*next == '"' && after == '"')) {
      ++next;
    } else if (*next == '"') {
      at = next + 1;
      return unquoted;
    }
    unquoted += *next;
  }
  return std::nullopt;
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
    const auto is_malformed = [&] {
      const char* next = quote + 1;
      skip_blanks(next, end, dialect);
      return next != end && quote[1] != '"' && *next != dialect.delimiter && !ends_row(*next);
    };
    if ((dialect.has_escapes && std::find(at, quote, '\\') != quote) ||
        (quote[-1] == '\\' && (dialect.delimiter == ' ' || is_malformed()))) {
      return read_escaped(at = begin, end, dialect, unquoted);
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

constexpr double kPlausibleName = 0.75;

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
  return field.find_first_of(",;\t|") == std::string::npos ? kPlausibleName : 0.25;
}

/// Measures how well a candidate delimiter splits a sample.
struct SplitScore {
  /// Fraction of the body's rows with the most common width; 0 if that width is 1.
  double consistency = 0;
  double plausibility = 0;  ///< Mean plausibility score of the body's fields.
  std::size_t titles = 0;   ///< The rows above the body.

  /// Returns the combined score. Perfect consistency earns a bonus, because a single mismatched row
  /// may be the header, which is stronger evidence than a data row.
  [[nodiscard]] double total() const {
    const double bonus = titles == 0 ? 0.25 : 0.1 / static_cast<double>(titles);
    return consistency + plausibility + (consistency == 1 ? bonus : 0);
  }
};

/// Returns the index of the first row of the body: a header of the given `width` above a number, or
/// else a run of rows with that width. Returns 0 if there is neither.
std::size_t start_of_body(std::span<const Fields> rows, std::size_t width) {
  const auto has_width = [&](const Fields& row) { return row.size() == width; };
  const auto has_number = [](const Fields& row) {
    return std::ranges::any_of(row, is_numeric_field);
  };
  constexpr std::size_t kRun = 4;
  for (std::size_t n = 0; n + 1 < rows.size(); ++n) {
    const std::span<const Fields> run = rows.subspan(n, std::min(kRun, rows.size() - n));
    if (std::ranges::all_of(run, has_width) &&
        (run.size() == kRun || (!has_number(run[0]) && has_number(run[1])))) {
      return n;
    }
  }
  return 0;
}

SplitScore score_split(std::string_view sample, const Dialect& dialect) {
  const std::vector<Fields> all = sample_rows(sample, dialect);
  const std::size_t width = most_common_width(all);
  if (width == 1) {
    return {};
  }
  // R omits the row name column from the header.
  const bool has_row_names = all[0].size() + 1 == width && (width > 2 || sample.starts_with('"')) &&
                             plausibility_of(all[0][0]) > 0.5;
  const std::size_t start = start_of_body(all, width);
  const std::size_t titles = has_row_names && start == 1 ? 0 : start;
  const std::span<const Fields> rows = std::span(all).subspan(titles);
  double even = has_row_names && titles == 0 ? 1 : 0;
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
  const bool has_header = titles > 0 && std::ranges::all_of(rows[0], [](const std::string& field) {
                            return plausibility_of(field) == kPlausibleName;
                          });
  const bool is_in_values =
      all[titles - std::min<std::size_t>(1, titles)].size() == 1 && !has_row_names && !has_header;
  return {
      even / static_cast<double>(rows.size()), plausible / fields / (is_in_values ? 2 : 1), titles};
}

/// Returns whether the quotes of `sample` are escaped with backslashes, and not doubled.
bool has_backslash_escapes(std::string_view sample, char delimiter) {
  if (delimiter == ' ' || !sample.contains("\\\"")) {
    return false;
  }
  // Complete rows of one width are the evidence. The wrong reading merges or splits some of them.
  const auto regular_rows = [&](const Dialect& dialect) {
    const std::vector<Fields> rows = first_rows(sample, dialect, SIZE_MAX);
    return std::ranges::count(rows, most_common_width(rows), &Fields::size);
  };
  const auto with_escapes = regular_rows({delimiter, true});
  const auto without = regular_rows({delimiter});
  const std::size_t after = sample.find("\\\"") + 2;
  const bool is_inside_text = after < sample.size() && sample[after] != '"' &&
                              sample[after] != delimiter && !ends_row(sample[after]);
  return with_escapes > without || (with_escapes == without && is_inside_text);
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
    const std::optional<NumberForm> form =
        whole[n].size() == 1 && split[n].size() > 1 ? number_form(whole[n][0]) : std::nullopt;
    fractions += form && (form->proven.comma == Use::kDecimals || form->ambiguous == ',') ? 1 : 0;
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
    return {*delimiter, has_backslash_escapes(sample, *delimiter)};
  }
  Dialect dialect;
  SplitScore best;
  for (const char candidate : {',', ';', '\t', '|', ' '}) {
    // Spaces also occur inside text and dates, so use them only if no other delimiter fits.
    const bool is_last_resort = candidate == ' ';
    if (!sample.contains(candidate) ||
        (is_last_resort && best.consistency == 1 && best.titles == 0 && best.plausibility > 0.5)) {
      continue;
    }
    const Dialect tried = {candidate, has_backslash_escapes(sample, candidate)};
    const SplitScore split = score_split(sample, tried);
    const bool is_clear =
        split.plausibility > best.plausibility || split.consistency > best.consistency + 0.4;
    if (split.total() > best.total() &&
        (!is_last_resort || (is_clear && !is_column_of_sentences(sample)))) {
      dialect = tried;
      best = split;
    }
  }
  // For a single column, ';' leaves rows unsplit.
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
