#include "table/read/csv/text_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/plain_number.h"
#include "table/read/csv/decimal_separator.h"
#include "table/read/csv/preamble.h"
#include "table/read/csv/quoted_lines.h"
#include "table/read/csv/ragged_rows.h"
#include "table/read/csv/text_input.h"
#include "table/read/names.h"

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

/// Parses one text file. Rows are buffered in a cache-sized tile and appended to the columns in
/// batches, because appending cell by cell would touch one memory page per column for every row.
class TextReader {
 public:
  /// `raw` may be null. All arguments must outlive the reader.
  TextReader(ByteInput& bytes, const ReadOptions& options, RawRows* raw)
      : input_(bytes, options.format.encoding), options_(options), raw_(raw) {
    file_.name = bytes.name();
    file_.decimal = options.format.decimal;
  }

  FileTable read() {
    read_sample();
    skip_preamble();
    sniff_decimal();
    add_columns();
    do {
      read_rows();
    } while (text_.size() <= kRowBytesMax && read_more());
    if (!text_.empty()) {
      throw unfinished_row();
    }
    report_ragged_rows();
    if (file_.first_row.size() != width_) {
      file_.first_row.clear();  // It was blank, a comment or a bad row.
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
    if (raw_ != nullptr) {
      raw_->decimal = file_.decimal;
    }
    return std::move(file_);
  }

 private:
  void report_ragged_rows() {
    if (ragged_.empty()) {
      return;
    }
    const Fields& first = file_.first_row;
    // Dropping a header would silently match the columns by position.
    const bool is_header_ragged =
        !first.empty() && first.size() != width_ &&
        options_.format.has_header.value_or(std::ranges::none_of(first, is_numeric_field));
    if (options_.on_bad_rows == OnBadRows::kError || is_header_ragged) {
      throw invalid_input(
          file_.name + ": " +
          ragged_.error(width_, first.size() == width_ ? "the first row" : "most rows") +
          (is_header_ragged ? "" : ", or train with --on-bad-rows skip"));
    }
    if (options_.on_bad_rows == OnBadRows::kSkip) {
      file_.table.notes.push_back(file_.name + ": " + ragged_.skipped(width_));
    }
  }

  /// Detects the decimal separator from `rows`, and returns which of their columns are numeric.
  std::vector<bool> choose_decimal(std::span<const Fields> rows) {
    DetectedDecimal detected =
        detect_decimal_separator(rows, dialect_.delimiter, options_.format.prefers_decimal_comma);
    file_.decimal = detected.separator;
    if (!detected.warning.empty()) {
      file_.table.notes.push_back(file_.name + ": " + detected.warning);
    }
    return std::move(detected.is_numeric);
  }

  /// Chooses the decimal separator from the first rows. If they have only integers, parse_field()
  /// chooses it from the first other number.
  void sniff_decimal() {
    // Between commas, a decimal comma needs quotes.
    if (!file_.decimal && dialect_.delimiter == ',' && !options_.format.prefers_decimal_comma &&
        text_.find('"') == std::string::npos) {
      file_.decimal = '.';
    }
    if (!file_.decimal) {
      numeric_columns_ = choose_decimal(sample_rows(text_, dialect_));
    }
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
    Preamble preamble = parse_preamble(text_, options_.format);
    skip(preamble.bytes);
    if (preamble.bytes > 0) {
      read_sample();
    }
    dialect_ = preamble.dialect;
    has_comments_ = preamble.has_comments;
    first_skipped_ = preamble.may_have_rows ? 1 : 0;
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
    tile_.resize(tile_rows_ * width_);
    // R quotes column names even if they are numbers.
    const bool is_r_format = dialect_.delimiter == ' ' && text_.starts_with('"');
    const bool may_be_header = options_.format.has_header.value_or(
        is_r_format || std::ranges::none_of(first, is_numeric_field));
    if (first.size() + 1 != width_ || !may_be_header) {
      verbatim_ = verbatim_positions(
          options_,
          may_be_header || file_.comment_names.empty() ? first : file_.comment_names,
          width_);
      file_.first_row = std::move(first);
      return;
    }
    // The header is one field short: rows either end with a delimiter or start with an R row name.
    const bool ends_empty =
        std::all_of(rows.begin(), rows.end(), [](const auto& row) { return row.back().empty(); });
    first.emplace(ends_empty ? first.end() : first.begin());
    set_names(file_.table, first, file_.name);
    verbatim_ = verbatim_positions(options_, first, width_);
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
        first_skipped_ = first_skipped_ == 0 ? line_ : first_skipped_;
      } else {
        has_skipped_before_row_ = first_skipped_ > 0;
        add_row(row, fields);
      }
      line_ += 1 + quoted_lines_;
    }
    const auto done = static_cast<std::size_t>(at - text_.data());
    bytes_done_ += done;
    text_.erase(0, done);
  }

  /// Accepts the row that was parsed into the tile. `row` is its text in the buffer.
  void add_row(std::string_view row, std::size_t fields) {
    if (fields != width_) {
      ragged_.add(line_, fields);
      if (options_.on_bad_rows != OnBadRows::kKeep) {
        return;
      }
      keep_bad_row(fields);
    }
    if (raw_ != nullptr) {
      raw_->starts.push_back(raw_->text.size());
      raw_->text.append(row);
    }
    if (!verbatim_.empty()) {
      keep_original_text(row);
    }
    if (++tile_row_ == tile_rows_) {
      flush_tile();
    }
  }

  void keep_bad_row(std::size_t fields) {
    // Short lines below a wide header would otherwise need far more memory than the file.
    constexpr std::size_t kPaddedCellsMax = std::size_t{1} << 24U;
    std::vector<BadRow>& bad_rows = file_.table.bad_rows;
    const std::size_t row = file_.table.rows() + tile_row_;
    if (2 * bad_rows.size() > row &&
        bad_rows.size() * (width_ + sizeof(BadRow)) > kPaddedCellsMax) {
      throw invalid_input(file_.name + ": " + ragged_.error(width_, "the first rows"));
    }
    bad_rows.push_back({static_cast<std::uint32_t>(row),
                        fmt::format("line {} has {} {}; expected {}",
                                    line_,
                                    fields,
                                    fields == 1 ? "field" : "fields",
                                    width_)});
    for (std::size_t n = 0; n < width_; ++n) {
      tile_[n * tile_rows_ + tile_row_] = Cell();
    }
  }

  void keep_original_text(std::string_view row) {
    const char* at = row.data();
    FieldEnd how = FieldEnd::kDelimiter;
    std::size_t fields = 0;
    for (const std::size_t position : verbatim_) {
      std::string_view field;
      for (; fields <= position && how == FieldEnd::kDelimiter; ++fields) {
        how = read_field(at, row.data() + row.size(), dialect_, unquoted_, field);
      }
      file_.table.columns[position].add_original_text(
          fields > position ? to_utf8(std::string(field)) : "");
    }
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
    // 0xFF never occurs in UTF-8, so that fractions reach parse_field() until one has decided.
    const char decimal = file_.decimal.value_or('\xFF');
    if (decimal == delimiter) {
      return false;
    }
    const std::size_t width = width_;
    const std::size_t stride = tile_rows_;
    Cell* const row = tile_.data() + tile_row_;
    const char* at = from;
    std::size_t n = fields;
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
    if (!file_.decimal && column < numeric_columns_.size() && numeric_columns_[column] &&
        field.find_first_of(".,") != std::string_view::npos) {
      Fields row(std::min<std::size_t>(width_, 2));  // Tables of one column have their own rule.
      row.front() = field;
      choose_decimal({&row, 1});
      if (file_.decimal == ',' && dialect_.delimiter != ';') {
        file_.table.notes.push_back(
            fmt::format("{}: line {} implies a decimal comma; use --decimal '.' if that is wrong",
                        file_.name,
                        line_));
      }
    }
    return parse_cell(field,
                      file_.decimal.value_or('.'),
                      file_.table.columns[column].texts,
                      !options_.format.na_values);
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
  const ReadOptions& options_;
  RawRows* raw_;
  FileTable file_;
  Dialect dialect_;
  std::vector<bool> numeric_columns_;  // Columns whose later rows may fix the decimal separator.
  std::vector<std::size_t> verbatim_;  // Ascending positions of the columns whose text is kept.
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

}  // namespace

FileTable read_text_table(ByteInput& bytes, const ReadOptions& options, RawRows* raw) {
  return TextReader(bytes, options, raw).read();
}

}  // namespace gradmill::table
