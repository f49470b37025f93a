#include "table/dialect.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>

#include "table/cell_text.h"
#include "table/decimal_vote.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kRowsLookedAt = 200;

bool is_blank(char byte) { return byte == ' ' || byte == '\t'; }
bool ends_row(char byte) { return byte == '\n' || byte == '\r'; }

/// Skips blanks that are no delimiter.
void skip_blanks(const char*& at, const char* end, const Dialect& dialect) {
  while (at != end && is_blank(*at) && (*at != dialect.delimiter || dialect.delimiter == ' ')) {
    ++at;
  }
}

/// Skips what ends a field, once its last character is behind `at`.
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
      return FieldEnd::kText;  // Perhaps amid a CRLF.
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

/// Where a field without quotes ends, with the blanks behind it.
const char* end_of_plain(const char* at, const char* end, const Dialect& dialect) {
  const bool by_blanks = dialect.delimiter == ' ';
  while (at != end && !ends_row(*at) && *at != dialect.delimiter && !(by_blanks && *at == '\t')) {
    ++at;
  }
  return at;
}

/// Reads what is in quotes, of which the first is behind `at`. Nothing if no quote ends it.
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
    // Between blanks a backslash escapes a quote, as R's write.table has it.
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

/// The first rows without the comments among them.
std::vector<Fields> sample_rows(std::string_view sample, const Dialect& dialect) {
  std::vector<Fields> rows = first_rows(sample, dialect, kRowsLookedAt);
  const auto is_comment = [](const Fields& row) {
    return row[0] == "#" || row[0].starts_with("# ");
  };
  std::erase_if(rows, is_comment);
  return rows;
}

std::size_t commonest_width(const std::vector<Fields>& rows) {
  std::map<std::size_t, std::size_t> counts;
  std::size_t width = 1;
  for (const Fields& row : rows) {
    const std::size_t count = ++counts[row.size()];
    width = std::pair(count, row.size()) > std::pair(counts[width], width) ? row.size() : width;
  }
  return width;
}

/// How much a field looks like a value, from 0 to 1. A wrong delimiter leaves the right one in the
/// fields, and quotes: of 3,5;2,1 commas make as even rows as semicolons do.
double plausibility_of(const std::string& field) {
  if (spells_number(field) && field.back() != ',' && field.front() != ',') {
    return 1;
  }
  if (field.find('"') != std::string::npos) {
    return 0;
  }
  return field.find_first_of(",;\t|") == std::string::npos ? 0.75 : 0.25;
}

/// How well a delimiter cuts the rows of a text.
struct Cut {
  double evenness = 0;      ///< The share of rows of the usual width; 0 if that is one field.
  double plausibility = 0;  ///< The mean of the fields.

  /// A single row that differs may be the header, which says more than others.
  [[nodiscard]] double worth() const {
    return evenness + plausibility + (evenness == 1 ? 0.25 : 0);
  }
};

Cut cut_of(std::string_view sample, char delimiter) {
  const std::vector<Fields> rows = sample_rows(sample, {delimiter});
  const std::size_t width = commonest_width(rows);
  if (width == 1) {
    return {};
  }
  // R names all columns but that of the names of rows.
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
  // What a header of one field lacks stands within the values.
  const bool is_in_values = rows[0].size() == 1 && !has_row_names;
  return {even / static_cast<double>(rows.size()), plausible / fields / (is_in_values ? 2 : 1)};
}

/// Whether a single name stands above numbers with decimal commas, as a spreadsheet writes one
/// column. Rows that count 1, 2, 3 before their commas have the names that R gives them.
bool is_column_of_fractions(std::string_view sample) {
  const std::vector<Fields> whole = sample_rows(sample, {';'});
  const std::vector<Fields> cut = sample_rows(sample, {','});
  const bool has_quoted_row_names = sample.find("\",") != std::string_view::npos;
  if (whole.size() != cut.size() || has_quoted_row_names) {
    return false;
  }
  std::size_t first = 0;
  for (; first < whole.size() && !spells_number(whole[first][0]); ++first) {
    if (cut[first].size() > 1) {
      return false;  // Several names, perhaps below a title.
    }
  }
  std::size_t fractions = 0;
  std::size_t counted = 0;
  for (std::size_t n = first; n < whole.size(); ++n) {
    const Vote vote =
        whole[n].size() == 1 && cut[n].size() > 1 ? vote_of(whole[n][0]) : Vote::kWord;
    fractions += vote == Vote::kComma || vote == Vote::kUnsureComma ? 1 : 0;
    counted += cut[n][0] == std::to_string(n) ? 1 : 0;
  }
  return first > 0 && 4 * fractions >= whole.size() &&
         counted < std::max<std::size_t>(whole.size() - 1, 2);
}

std::vector<Votes> votes_in(const std::vector<Fields>& rows) {
  std::vector<Votes> columns;
  for (const Fields& row : rows) {
    columns.resize(std::max(columns.size(), row.size()));
    for (std::size_t n = 0; n < row.size(); ++n) {
      columns[n].add(vote_of(row[n]), row[n], 1);
    }
  }
  return columns;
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
  const char* const behind = at;
  const FieldEnd how = skip_end(at, end, dialect);
  if (how != FieldEnd::kText || at == end || *at == '\r') {
    return how;
  }
  // What stands behind the quotes belongs to the field, as other readers have it.
  at = end_of_plain(behind, end, dialect);
  unquoted = std::string(field).append(behind, at);
  field = unquoted;
  return skip_end(at, end, dialect);
}

bool ends_in_quotes(std::string_view written, const Dialect& dialect) {
  const char* at = written.data() + written.find('"') + 1;
  const char* const end = written.data() + written.size();
  std::string unquoted;
  const std::string behind = {' ', '\t', '\r', '\n', '\x1A', dialect.delimiter};
  return read_quoted(at, end, dialect, unquoted) &&
         std::string_view(at, end).find_first_not_of(behind) == std::string_view::npos;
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

Dialect dialect_of(std::string_view sample, std::optional<char> delimiter) {
  if (delimiter) {
    return {*delimiter};
  }
  Dialect dialect;
  Cut best;
  for (const char candidate : {',', ';', '\t', '|', ' '}) {
    // Blanks stand within texts and dates, too, so that they count only where nothing else fits.
    const bool is_last_resort = candidate == ' ';
    if (sample.find(candidate) == std::string_view::npos ||
        (is_last_resort && best.evenness == 1 && best.plausibility > 0.5)) {
      continue;
    }
    const Cut cut = cut_of(sample, candidate);
    const bool is_clear =
        cut.plausibility > best.plausibility || cut.evenness > best.evenness + 0.4;
    if (cut.worth() > best.worth() && (!is_last_resort || is_clear)) {
      dialect.delimiter = candidate;
      best = cut;
    }
  }
  // A semicolon cuts no row of one column, and goes with decimal commas.
  return dialect.delimiter == ',' && is_column_of_fractions(sample) ? Dialect{';'} : dialect;
}

std::vector<bool> number_columns(std::string_view sample, char delimiter) {
  const std::vector<Fields> rows = sample_rows(sample, {delimiter});
  std::vector<bool> are_numbers;
  for (const Votes& votes : votes_in(rows)) {
    are_numbers.push_back(votes.are_of_numbers(rows.size()));
  }
  return are_numbers;
}

std::optional<char> decimal_of(std::string_view sample, char delimiter) {
  if (sample.find('.') == std::string_view::npos &&
      sample.find(delimiter == ',' ? '"' : ',') == std::string_view::npos) {
    return std::nullopt;
  }
  const std::vector<Fields> rows = sample_rows(sample, {delimiter});
  return decimal_by(votes_in(rows), rows.size(), delimiter);
}

std::size_t usual_width(std::string_view sample, const Dialect& dialect) {
  return commonest_width(sample_rows(sample, dialect));
}

}  // namespace gradmill::table
