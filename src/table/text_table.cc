#include "table/text_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/decimal_vote.h"
#include "table/names.h"
#include "table/plain_number.h"
#include "table/preamble.h"
#include "table/quoted_lines.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kRowBytesMax = std::size_t{16} << 20U;
constexpr std::size_t kTileCells = 16'384;
constexpr std::size_t kTileRowsMin = 32;

/// Counts line endings (LF, CRLF or CR), stopping at `most`.
std::uint64_t count_line_endings(std::string_view text, std::uint64_t most = UINT64_MAX) {
  std::uint64_t count = 0;
  char last = 0;
  for (const char byte : text) {
    count += byte == '\r' || (byte == '\n' && last != '\r') ? 1 : 0;
    if (count == most) {
      break;
    }
    last = byte;
  }
  return count;
}

/// Collects rows with the wrong number of fields, so that one error can report them all.
class RaggedRows {
 public:
  void add(std::uint64_t line, std::size_t fields) {
    constexpr std::uint64_t kNamed = 3;
    if (count_ < kNamed) {
      named_ += fmt::format("{}{} has {}", count_ == 0 ? "line " : ", line ", line, fields);
    }
    ++count_;
  }

  /// Throws if any row was recorded. `which` names the rows that define the expected width.
  void check(const std::string& file, std::size_t columns, const char* which) const {
    if (count_ > 0) {
      throw invalid_input(
          fmt::format("{}: expected {} as in {}, but {}{}{}; include empty fields and quote fields "
                      "that contain the delimiter",
                      file,
                      columns_text(columns),
                      which,
                      count_,
                      count_ == 1 ? " row differs: " : " rows differ: ",
                      named_));
    }
  }

 private:
  std::uint64_t count_ = 0;
  std::string named_;
};

/// Parses one text file. Rows are buffered in a cache-sized tile and appended to the columns in
/// batches, because appending cell by cell would touch one memory page per column for every row.
class TextReader {
 public:
  /// Creates a reader that detects the decimal separator. `raw` may be null.
  TextReader(ByteInput& bytes, RawRows* raw) : input_(bytes), raw_(raw) {
    file_.name = bytes.name();
  }

  /// Creates a reader that uses the given decimal separator instead of detecting it.
  TextReader(ByteInput& bytes, RawRows* raw, std::optional<char> decimal) : TextReader(bytes, raw) {
    file_.decimal = decimal;
    is_guessing_ = false;
  }

  /// Returns the decimal separator. After read(), it reflects all rows.
  [[nodiscard]] std::optional<char> decimal() const { return file_.decimal; }

  /// Parses the file. Returns nullopt if the decimal separator guessed from the first rows was
  /// wrong and the file must be reread.
  std::optional<FileTable> read() {
    read_sample();
    skip_preamble();
    add_columns();
    do {
      read_rows();
    } while (text_.size() <= kRowBytesMax && read_more());
    if (!text_.empty()) {
      throw unfinished_row();
    }
    const bool as_first = file_.first_row.size() == width_;
    ragged_.check(file_.name, width_, as_first ? "the first row" : "most rows");
    if (!as_first) {
      file_.first_row.clear();  // It was blank or a comment, and is not in the table.
    }
    // Report skipped lines, because predictions pasted next to this file would be misaligned.
    if (has_skipped_before_row_) {
      file_.table.notes.push_back(fmt::format(
          "{}: skipped blank or comment lines, first at line {}", file_.name, first_skipped_));
    }
    if (const std::optional<std::string> warning = multiline_rows_.warning()) {
      file_.table.notes.push_back(file_.name + ": " + *warning);
    }
    if (long_comment_ > 0) {
      file_.table.notes.push_back(
          fmt::format("{}: line {} looks like a comment but opens a quote that spans later lines; "
                      "if those lines are separate rows, remove the quote",
                      file_.name,
                      long_comment_));
    }
    flush_tile();
    if (is_guessing_ && !settle_decimal()) {
      return std::nullopt;
    }
    report_decimal_ambiguity();
    return std::move(file_);
  }

 private:
  void report_decimal_ambiguity() {
    const std::size_t rows = file_.table.rows();
    const std::string warning =
        file_.decimal == winning_decimal_separator(votes_, rows, dialect_.delimiter)
            ? decimal_separator_warning(votes_, rows, dialect_.delimiter)
            : std::string("read with a decimal ") + (file_.decimal == ',' ? "comma" : "point") +
                  " to match the training data; values that conflict with it are treated as typos";
    if (!warning.empty()) {
      file_.table.notes.push_back(file_.name + ": " + warning);
    }
    file_.table.decimal_override_cost = cost_to_override_decimal(votes_, rows, dialect_.delimiter);
    file_.voted_decimal = winning_decimal_separator(votes_, rows, dialect_.delimiter);
  }

  /// Chooses the decimal separator from all rows, so that it does not depend on row order. Returns
  /// whether the cells parsed so far are still valid.
  bool settle_decimal() {
    const char used = plain_decimal();
    const std::optional<char> guess = std::exchange(
        file_.decimal, winning_decimal_separator(votes_, file_.table.rows(), dialect_.delimiter));
    if (guess == file_.decimal || (!guess && file_.decimal == '.')) {
      return true;
    }
    const auto has = [&](Vote vote) {
      return std::any_of(
          votes_.begin(), votes_.end(), [&](const Votes& one) { return one[vote] > 0; });
    };
    // Unless the guess was a comma, fields such as 2,5 are still stored as text.
    file_.has_ambiguous_numbers |= has(Vote::kComma);
    return used != ',' && !(used == '.' && has(Vote::kAmbiguousPoint)) &&
           !(guess && has(Vote::kAmbiguousComma));
  }

  /// Returns the decimal separator for the fast path. If it is unknown and has no default, returns
  /// 0xFF, which never occurs in UTF-8, so that decimals fall through to parse_field().
  [[nodiscard]] char plain_decimal() const {
    return file_.decimal.value_or(dialect_.delimiter == ',' || dialect_.delimiter == ' ' ? '.'
                                                                                         : '\xFF');
  }

  /// Retracts the decimal separator votes of a row that turned out to be a comment or incomplete.
  void retract_votes(const char* at, const char* end) {
    const std::uint64_t lines = quoted_lines_;
    vote_ = -1;
    read_row(at, end);
    vote_ = 1;
    quoted_lines_ = lines;
  }

  /// Reads more input, at least doubling the buffer so that a long row is not reparsed per chunk.
  bool read_more() {
    const std::size_t before = text_.size();
    while (input_.read(text_) && text_.size() <= std::min(2 * before, kRowBytesMax)) {
    }
    if (const std::size_t zero = text_.find('\0', before); zero != std::string::npos) {
      skip(zero);
      throw invalid_input(fmt::format(
          "{}: line {} contains a NUL byte; remove it, or check whether the file is corrupt",
          file_.name,
          line_));
    }
    return text_.size() > before;
  }

  void read_sample() {
    constexpr std::uint64_t kLines = 32;
    while (count_line_endings(text_, kLines) < kLines && text_.size() <= kRowBytesMax &&
           read_more()) {
    }
    if (!text_.empty() && count_line_endings(text_, 1) == 0) {
      throw unfinished_row();
    }
  }

  void skip(std::size_t bytes) {
    line_ += count_line_endings(std::string_view(text_).substr(0, bytes));
    text_.erase(0, bytes);
  }

  void skip_preamble() {
    Preamble preamble = parse_preamble(text_);
    skip(preamble.bytes);
    if (preamble.bytes > 0) {
      read_sample();
    }
    dialect_ = preamble.dialect;
    has_comments_ = preamble.has_comments;
    first_skipped_ = preamble.may_have_rows ? 1 : 0;
    file_.delimiter = dialect_.delimiter;
    if (is_guessing_) {
      file_.decimal = detect_decimal_separator(text_, dialect_.delimiter);
    }
    // Allow a later row to fix the guess, so that not every decimal takes the slow path.
    if (is_guessing_ && !file_.decimal && plain_decimal() != '.') {
      numeric_columns_ = numeric_columns(text_, dialect_.delimiter);
    }
    if (raw_ != nullptr) {
      *raw_ = {dialect_, {}, preamble.names, {}, {}};
    }
    file_.comment_names = std::move(preamble.names);
    file_.empty_rows = preamble.empty_rows;
    if (!preamble.title.empty()) {
      file_.table.notes.push_back(
          fmt::format("{}: skipped the title {}; the table starts at line {}",
                      file_.name,
                      formats::in_quotes(preamble.title),
                      line_));
    }
  }

  void add_columns() {
    std::string_view below = text_;
    Fields first = take_row(below, dialect_);
    if (first.empty()) {
      throw text_.find('"') == std::string::npos && text_.size() <= kRowBytesMax
          ? invalid_input(file_.name + (has_comments_ ? ": contains only comments" : ": is empty"))
          : unfinished_row();
    }
    const std::vector<Fields> rows = first_rows(below, dialect_, kTileRowsMin);
    // A single other row overrides the first row's width only if the first row may be a header.
    const bool is_odd =
        (rows.size() > 1 ||
         (rows.size() == 1 && (text_.starts_with('"') || !is_numeric_field(first.front())))) &&
        std::none_of(
            rows.begin(), rows.end(), [&](const auto& row) { return row.size() == first.size(); });
    width_ = is_odd ? detect_column_count(below, dialect_) : first.size();
    file_.table.columns = numbered_columns(width_, file_.name);
    // An odd stride keeps the columns from mapping to the same cache sets.
    tile_rows_ = std::max(kTileCells / width_, kTileRowsMin) | 1U;
    votes_.resize(width_);
    tile_.resize(tile_rows_ * width_);
    // R quotes column names even if they are numbers.
    const bool is_r_format = dialect_.delimiter == ' ' && text_.starts_with('"');
    if (first.size() + 1 != width_ ||
        (!is_r_format && std::any_of(first.begin(), first.end(), is_numeric_field))) {
      file_.first_row = std::move(first);
      return;
    }
    // The header is one field short: rows either end with a delimiter or start with an R row name.
    const bool ends_empty =
        std::all_of(rows.begin(), rows.end(), [](const auto& row) { return row.back().empty(); });
    first.emplace(ends_empty ? first.end() : first.begin());
    set_names(file_.table, first, file_.name);
    file_.empty_rows = 0;
    if (raw_ != nullptr) {
      raw_->names = std::move(first);
    }
    skip(text_.size() - below.size());
  }

  /// Parses all complete rows in the buffer and keeps the remainder.
  void read_rows() {
    const char* at = text_.data();
    const char* const end = at + text_.size();
    while (at != end) {
      const char* const begin = at;
      quoted_lines_ = 0;
      stray_ = {};
      const std::size_t fields = read_row(at, end);
      if (fields == 0) {
        retract_votes(begin, end);
        at = begin;
        break;
      }
      const std::string_view row(begin, at);
      const std::size_t comment = quoted_lines_ > 0 ? check_multiline_row(row, fields) : 0;
      if (comment > 0) {
        at = begin + comment;
        quoted_lines_ = 0;
      }
      if (comment > 0 || is_skippable_line(row, fields)) {
        retract_votes(begin, end);
        first_skipped_ = first_skipped_ == 0 ? line_ : first_skipped_;
      } else {
        has_skipped_before_row_ = first_skipped_ > 0;
        if (raw_ != nullptr) {
          raw_->starts.push_back(raw_->text.size());
          raw_->text.append(begin, at);
        }
        if (fields != width_) {
          ragged_.add(line_, fields);
        } else if (++tile_row_ == tile_rows_) {
          flush_tile();
        }
      }
      line_ += 1 + quoted_lines_;
    }
    const auto done = static_cast<std::size_t>(at - text_.data());
    bytes_done_ += done;
    text_.erase(0, done);
  }

  /// Checks a multi-line row. If its first line is really a comment, returns that line's length so
  /// that parsing can resume after it; otherwise returns 0. Throws on an unescaped quote.
  std::size_t check_multiline_row(std::string_view row, std::size_t fields) {
    const std::string_view first = first_line_of(row);
    const char delimiter = dialect_.delimiter;
    if (first.front() == '#' && is_skippable_line(first, count_fields(first, delimiter))) {
      if (stray_.opens > 0 || fields != width_ || continues_with_rows(row, width_, delimiter)) {
        account_for_reparse(row);
        return first.size();
      }
      // Ambiguous: this may be a multi-line row that was commented out.
      long_comment_ = long_comment_ == 0 ? line_ : long_comment_;
    }
    if (stray_.opens > 0) {
      throw stray_quote();
    }
    multiline_rows_.add(row, line_, width_, dialect_.delimiter);
    return 0;
  }

  /// Accounts for reparsing `row`, a view into the buffer. Throws if comments with unclosed quotes
  /// would make parsing quadratic in the file size.
  void account_for_reparse(std::string_view row) {
    const auto read_once = bytes_done_ + static_cast<std::uint64_t>(row.data() - text_.data());
    bytes_read_again_ += row.size();
    if (bytes_read_again_ > 4 * (kRowBytesMax + read_once)) {
      throw invalid_input(fmt::format(
          "{}: line {} is one of too many comments with an unclosed quote; remove the quotes",
          file_.name,
          line_));
    }
  }

  /// Returns whether a line is a comment, blank, or the DOS end-of-file marker Ctrl-Z.
  [[nodiscard]] bool is_skippable_line(std::string_view line, std::size_t fields) const {
    if (line.front() == '#') {
      return fields == width_ ? has_comments_ && line[1] == ' '
                              : has_comments_ || fields == 1 || line[1] == ' ';
    }
    return (fields == 1 || fields != width_) &&
           line.find_first_not_of(" \t\r\n\x1A") == std::string_view::npos;
  }

  /// Parses a row into the tile. Returns its field count, or 0 if the buffer ends mid-row.
  std::size_t read_row(const char*& at, const char* end) {
    std::size_t fields = dialect_.delimiter == ' ' ? 0 : read_integers(at, end);
    while (!read_numbers(at, end, fields)) {
      const char* const begin = at;
      std::string_view field;
      const FieldEnd how = read_field(at, end, dialect_, unquoted_, field);
      if (how == FieldEnd::kText) {
        return 0;
      }
      const std::uint64_t lines = count_line_endings(field);
      if (lines > 0 && stray_.opens == 0 && !ends_in_quotes({begin, at}, dialect_)) {
        stray_ = {line_ + quoted_lines_, line_ + quoted_lines_ + lines};
      }
      quoted_lines_ += lines;
      if (fields < width_) {
        tile_[fields * tile_rows_ + tile_row_] = parse_field(field, fields);
      }
      ++fields;
      if (how == FieldEnd::kRow) {
        break;
      }
    }
    return fields;
  }

  /// Parses a row's leading unsigned integer fields and returns their count. For short fields such
  /// as pixels and flags this is about twice as fast as read_numbers().
  std::size_t read_integers(const char*& from, const char* end) {
    const char delimiter = dialect_.delimiter;
    const std::size_t width = width_;
    const std::size_t stride = tile_rows_;
    Cell* const row = tile_.data() + tile_row_;
    const char* at = from;
    std::size_t n = 0;
    for (; n < width && is_digit(*at); ++n) {
      if (at[1] == delimiter) {
        row[n * stride] = Cell::of_number(*at - '0');
        at += 2;
        continue;
      }
      if (end - at < 8) {
        break;
      }
      const EightBytes bytes(at);
      const unsigned digits = bytes.digits();
      if (at[digits] != delimiter) {
        break;
      }
      row[n * stride] = Cell::of_number(bytes.number(digits));
      at += digits + 1;
    }
    from = at;
    return n;
  }

  /// Parses consecutive plain numbers, incrementing `fields`. Returns true at the end of the row.
  bool read_numbers(const char*& from, const char* end, std::size_t& fields) {
    const char delimiter = dialect_.delimiter;
    const char decimal = plain_decimal();
    if (decimal == delimiter) {
      return false;
    }
    const std::size_t width = width_;
    const std::size_t stride = tile_rows_;
    Cell* const row = tile_.data() + tile_row_;
    const char* at = from;
    std::size_t n = fields;
    const Vote certain = decimal == ',' ? Vote::kComma : Vote::kPoint;
    const Vote ambiguous = decimal == ',' ? Vote::kAmbiguousComma : Vote::kAmbiguousPoint;
    Votes* const votes = votes_.data();
    const std::int64_t vote = vote_;
    bool ends_row = false;
    while (n < width && !ends_row) {
      PlainNumber number = read_plain_number(at, end, decimal);
      if (number.end == nullptr) {
        number = read_padded_number(at, end, decimal);
      }
      const char* after = number.end;
      if (after == nullptr) {
        break;
      }
      // Trailing spaces do not start another field.
      if (*after != delimiter || (delimiter == ' ' && !has_field_after_spaces(after))) {
        after += *after == '\r' ? 1 : 0;
        ends_row = *after == '\n';
        if (!ends_row) {
          break;
        }
      }
      if (number.sign > 0) {
        votes[n].add(number.sign == 1 ? certain : ambiguous, {at, number.end}, vote);
      }
      row[n++ * stride] = Cell::of_number(number.value);
      at = after + 1;
    }
    from = at;
    fields = n;
    return ends_row;
  }

  static bool has_field_after_spaces(const char* at) {
    while (*at == ' ') {
      ++at;
    }
    return *at > ' ';
  }

  /// Parses a plain number that is preceded by spaces or enclosed in quotes.
  static PlainNumber read_padded_number(const char* at, const char* end, char decimal) {
    while (*at == ' ') {
      ++at;
    }
    const bool is_quoted = *at == '"';
    PlainNumber number = read_plain_number(is_quoted ? at + 1 : at, end, decimal);
    if (is_quoted && number.end != nullptr) {
      number.end = *number.end == '"' ? number.end + 1 : nullptr;
    }
    return number;
  }

  Cell parse_field(std::string_view field, std::size_t column) {
    TextPool& texts = file_.table.columns[column].texts;
    const Vote vote = vote_of(field);
    votes_[column].add(vote, field, vote_);
    if (!file_.decimal) {
      const bool decides = column < numeric_columns_.size() && numeric_columns_[column];
      if (vote == Vote::kAmbiguousPoint || vote == Vote::kAmbiguousComma ||
          (vote == Vote::kComma && !decides)) {
        file_.has_ambiguous_numbers = true;
        return Cell::of_text(texts.intern(field));
      }
      if (decides && (vote == Vote::kPoint || vote == Vote::kComma)) {
        file_.decimal = vote == Vote::kPoint ? '.' : ',';
      }
    }
    return parse_cell(field, file_.decimal.value_or('.'), texts);
  }

  void flush_tile() {
    for (std::size_t n = 0; n < width_; ++n) {
      file_.table.columns[n].cells.append({tile_.data() + n * tile_rows_, tile_row_});
    }
    tile_row_ = 0;
  }

  /// Builds the error for a multi-line quoted field that continues after its closing quote.
  [[nodiscard]] Error stray_quote() const {
    return invalid_input(
        fmt::format("{}: line {} opens a quote that closes mid-field on line {}; quote the whole "
                    "field and double the quotes inside it",
                    file_.name,
                    stray_.opens,
                    stray_.ends));
  }

  /// Builds the error for a buffered row that has no terminator.
  [[nodiscard]] Error unfinished_row() const {
    const bool is_quoted = count_line_endings(text_) > 0 && text_.find('"') != std::string::npos;
    return invalid_input(fmt::format("{}: line {}{}",
                                     file_.name,
                                     line_,
                                     is_quoted
                                         ? " has an unclosed quote"
                                         : " is longer than 16 MiB; put each row on its own line"));
  }

  TextInput input_;
  RawRows* raw_;
  FileTable file_;
  Dialect dialect_;
  std::vector<bool> numeric_columns_;  // Columns whose later rows may fix the decimal separator.
  bool is_guessing_ = true;            // False if the caller chose the decimal separator.
  std::vector<Votes> votes_;           // Decimal separator votes per column.
  int vote_ = 1;                       // 1 normally, -1 while retracting votes.
  bool has_comments_ = false;
  std::uint64_t first_skipped_ = 0;  // Number of the first skipped line, or 0.
  bool has_skipped_before_row_ = false;
  std::size_t width_ = 0;           // Expected number of fields per row.
  std::string text_;                // Buffered input that has not been parsed yet.
  std::uint64_t line_ = 1;          // Line number of the next row.
  std::uint64_t quoted_lines_ = 0;  // Line breaks inside the current row's quoted fields.
  struct {
    std::uint64_t opens = 0;
    std::uint64_t ends = 0;
  } stray_;  // Line range of the current row's first malformed multi-line field, or zeros.
  std::vector<Cell> tile_;  // Shape [width_, tile_rows_].
  std::size_t tile_rows_ = 0;
  std::size_t tile_row_ = 0;  // The next tile row to fill.
  RaggedRows ragged_;
  QuotedLines multiline_rows_;
  std::uint64_t long_comment_ = 0;  // First comment-like line whose quote spans later lines, or 0.
  std::uint64_t bytes_done_ = 0;    // Bytes of rows parsed before the start of text_.
  std::uint64_t bytes_read_again_ = 0;
  std::string unquoted_;
};

FileTable read_text(ByteInput& bytes, RawRows* raw) {
  auto reader = std::make_unique<TextReader>(bytes, raw);
  if (std::optional<FileTable> file = reader->read()) {
    return *std::move(file);
  }
  const std::optional<char> decimal = reader->decimal();
  reader.reset();  // Free the cells of the first pass before the second.
  if (!bytes.rewind()) {
    throw invalid_input(bytes.name() +
                        ": the first rows use a different decimal separator from the rest, and a "
                        "pipe cannot be read twice; save the data to a file");
  }
  return TextReader(bytes, raw, decimal).read().value();
}

FileTable read_text(ByteInput& bytes, RawRows* raw, DecimalSeparator sign) {
  if (sign != DecimalSeparator::kDetect) {
    const char given = sign == DecimalSeparator::kComma ? ',' : '.';
    FileTable file = TextReader(bytes, raw, given).read().value();
    if (file.table.decimal_override_cost || !bytes.rewind()) {
      return file;
    }
  }
  return read_text(bytes, raw);
}

}  // namespace

FileTable read_text_table(ByteInput& bytes, DecimalSeparator sign) {
  return read_text(bytes, nullptr, sign);
}

FileTable read_text_table(ByteInput& bytes, RawRows& raw, DecimalSeparator sign) {
  FileTable file = read_text(bytes, &raw, sign);
  raw.decimal = file.decimal;
  return file;
}

}  // namespace gradmill::table
