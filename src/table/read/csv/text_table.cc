#include "table/read/csv/text_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/read/csv/line_filter.h"
#include "table/read/csv/preamble.h"
#include "table/read/csv/quoted_lines.h"
#include "table/read/csv/ragged_rows.h"
#include "table/read/csv/row_tile.h"
#include "table/read/csv/text_buffer.h"
#include "table/read/source/decimal_separator.h"
#include "table/read/source/names.h"

namespace gradmill::table {
namespace {

/// Parses a text file: detects its dialect, width and decimal separator, and then reads its rows.
class TextReader {
 public:
  /// `raw` may be null. All arguments must outlive the reader.
  TextReader(ByteInput& bytes, const ReadOptions& options, RawRows* raw)
      : buffer_(bytes, options), options_(options), raw_(raw) {
    file_.name = bytes.name();
    file_.decimal = options.format.decimal;
    if (options.has_independent_rows()) {
      expected_.insert_range(options.expected);
    }
  }

  /// Detects the layout, and advances to the first row.
  TextLayout detect_layout() {
    buffer_.read_sample();
    preamble_ = skip_preamble();
    if (!options_.has_independent_rows()) {
      sniff_decimal();
    }
    add_columns(preamble_.has_comments);
    if (options_.has_independent_rows()) {
      assume_decimal();
    }
    return {dialect_,
            width_,
            preamble_.has_comments,
            file_.decimal,
            {numeric_columns_.begin(), numeric_columns_.end()},
            buffer_.line()};
  }

  /// Replaces detect_layout(); see read_text_rows().
  void adopt_layout(const TextLayout& layout, std::vector<std::uint64_t>& lines) {
    buffer_.read_more();
    buffer_.discard(1);
    buffer_.advance_lines(layout.first_line - 1);
    preamble_.dialect = dialect_ = layout.dialect;
    preamble_.has_comments = layout.has_comments;
    file_.decimal = layout.decimal;
    numeric_columns_.assign(layout.numeric_columns.begin(), layout.numeric_columns.end());
    width_ = layout.width;
    file_.table.columns = numbered_columns(width_, file_.name);
    tile_ = RowTile(file_.table.columns);
    lines_ = &lines;
  }

  [[nodiscard]] const Diagnostics& notes() const { return file_.table.notes; }

  FileTable read(std::size_t rows_max = SIZE_MAX) {
    LineFilter filter(file_.name, preamble_, width_);
    rows_left_ = rows_max;
    do {
      read_rows(filter);
    } while (rows_left_ > 0 && buffer_.text().size() <= kRowBytesMax && buffer_.read_more());
    if (rows_left_ > 0 && !buffer_.text().empty()) {
      throw buffer_.unfinished_row();
    }
    report_ragged_rows();
    if (file_.first_row.size() != width_) {
      file_.first_row.clear();  // It was blank, a comment or a bad row.
    }
    if (file_.comment_names.size() != width_) {
      file_.comment_names.clear();  // The preamble judged them by fewer rows.
    }
    filter.add_notes(file_.table.notes);
    tile_.flush();
    if (file_.decimal == ',' && !options_.has_independent_rows()) {
      const bool is_doubtful = dialect_.delimiter == ',' && width_ > 1 &&
                               !std::ranges::contains(options_.explicit_options, "decimal");
      settle_points(file_.table, file_.name, is_doubtful);
    }
    if (raw_ != nullptr && !options_.has_independent_rows()) {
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
      throw invalid_input(Diagnostic{
          .code = "bad_rows",
          .message = file_.name + ": " +
                     ragged_.error(width_, first.size() == width_ ? "the first row" : "most rows"),
          .remedy =
              is_header_ragged ? Remedy() : Remedy{"on_bad_rows", "skip", "or train with {}"}});
    }
    if (options_.on_bad_rows == OnBadRows::kSkip) {
      file_.table.skipped_rows["bad_rows"] = ragged_.count();
      file_.table.notes.push_back(
          {.code = "bad_rows", .message = file_.name + ": " + ragged_.skipped(width_)});
    }
  }

  /// Detects the decimal separator from `rows`, and returns which of their columns are numeric.
  std::vector<bool> choose_decimal(std::span<const Fields> rows) {
    DetectedDecimal detected = detect_decimal_separator(rows, dialect_.delimiter, options_);
    file_.decimal = detected.separator;
    if (!detected.warning.empty()) {
      file_.table.notes.push_back(
          {.code = "ambiguous_decimal",
           .message = file_.name + ": " + detected.warning,
           .remedy = {
               "decimal", detected.separator == ',' ? "." : ",", "use {} if that is wrong"}});
    }
    return std::move(detected.is_numeric);
  }

  /// Chooses the decimal separator from the first rows. If they have only integers, parse_field()
  /// chooses it from the first other number.
  void sniff_decimal() {
    // Between commas, a decimal comma needs quotes.
    if (!file_.decimal && dialect_.delimiter == ',' && !options_.format.prefers_decimal_comma &&
        !buffer_.text().contains('"')) {
      file_.decimal = '.';
    }
    if (!file_.decimal) {
      numeric_columns_ = choose_decimal(sample_rows(buffer_.text(), dialect_));
    }
  }

  /// Chooses the decimal separator without looking at any row. read_feature() later accepts the
  /// other separator too, and checks ambiguous numbers against the model's column.
  void assume_decimal() {
    const char delimiter = dialect_.delimiter;
    if (raw_ != nullptr) {  // The notation of appended numbers may follow the rows.
      raw_->decimal = file_.decimal;
      if (!file_.decimal && (delimiter != ',' || buffer_.text().contains('"'))) {
        const std::vector<Fields> rows = sample_rows(buffer_.text(), dialect_);
        raw_->decimal = detect_decimal_separator(rows, delimiter, options_).separator;
      }
    }
    const bool is_comma = delimiter == ';' || (options_.format.prefers_decimal_comma &&
                                               (delimiter != ',' || width_ == 1));
    file_.decimal = file_.decimal.value_or(is_comma ? ',' : '.');
  }

  [[nodiscard]] bool is_expected_name(const std::string& field) const {
    return expected_.contains(unescape_formula(field)) && !is_numeric_field(field);
  }

  /// Returns the delimiter that splits the first line into the most expected names, if any does.
  [[nodiscard]] std::optional<char> delimiter_of_header() const {
    std::optional<char> best;
    std::ptrdiff_t most = 0;
    // A single name fits them all, and the first then keeps the model's numbers in one piece.
    for (const char delimiter :
         std::string_view(options_.format.prefers_decimal_comma ? ";,\t|" : ",;\t|")) {
      std::string_view text = buffer_.text();
      const std::ptrdiff_t names = std::ranges::count_if(
          take_row(text, {delimiter}), std::bind_front(&TextReader::is_expected_name, this));
      if (names > most) {
        best = delimiter;
        most = names;
      }
    }
    return best;
  }

  Preamble skip_preamble() {
    TextFormat format = options_.format;
    if (!format.delimiter && options_.has_independent_rows()) {
      format.delimiter = delimiter_of_header();
    }
    Preamble preamble = parse_preamble(buffer_.text(), format);
    buffer_.skip(preamble.bytes);
    if (preamble.bytes > 0) {
      buffer_.read_sample();
    }
    dialect_ = preamble.dialect;
    if (raw_ != nullptr) {
      *raw_ = {dialect_, {}, preamble.names, {}, {}};
    }
    file_.comment_names = preamble.names;
    file_.empty_rows = preamble.empty_rows;
    if (!preamble.title.empty()) {
      file_.table.notes.push_back(
          {.code = "lines_skipped",
           .message = fmt::format("{}: skipped the title {}; the table starts at line {}",
                                  file_.name,
                                  formats::in_quotes(preamble.title),
                                  buffer_.line())});
    }
    return preamble;
  }

  /// Returns whether the `rows` of the text `below` are bad because their width is not that of the
  /// header `first`. Otherwise 95,000 alone in a file would be taken for a row name and a zero.
  [[nodiscard]] bool has_only_bad_rows(const Fields& first,
                                       std::string_view below,
                                       std::span<const Fields> rows) const {
    const auto is_expected = std::bind_front(&TextReader::is_expected_name, this);
    const auto ends_empty = [](const Fields& row) { return row.back().empty(); };
    return std::ranges::any_of(first, is_expected) && !std::ranges::all_of(rows, ends_empty) &&
           options_.expected.front() != "row" &&
           !(buffer_.text().starts_with('"') && below.starts_with('"'));
  }

  void add_columns(bool has_comments) {
    constexpr std::size_t kSampleRows = 32;
    std::string_view below = buffer_.text();
    Fields first = take_row(below, dialect_);
    if (first.empty()) {
      throw !buffer_.text().contains('"') && buffer_.text().size() <= kRowBytesMax
          ? invalid_input(file_.name + (has_comments ? ": contains only comments" : ": is empty"))
          : buffer_.unfinished_row();
    }
    const std::vector<Fields> rows = first_rows(below, dialect_, kSampleRows);
    // A single other row overrides the first row's width only if the first row may be a header.
    const bool is_odd =
        (rows.size() > 1 || (rows.size() == 1 && (buffer_.text().starts_with('"') ||
                                                  !is_numeric_field(first.front())))) &&
        std::none_of(
            rows.begin(), rows.end(), [&](const auto& row) { return row.size() == first.size(); });
    width_ = is_odd && !has_only_bad_rows(first, below, rows) ? detect_column_count(below, dialect_)
                                                              : first.size();
    file_.table.columns = numbered_columns(width_, file_.name);
    tile_ = RowTile(file_.table.columns);
    // R quotes column names even if they are numbers.
    const bool is_r_format = dialect_.delimiter == ' ' && buffer_.text().starts_with('"');
    const bool may_be_header = options_.format.has_header.value_or(
        is_r_format || std::ranges::none_of(first, is_numeric_field));
    if (first.size() + 1 != width_ || !may_be_header) {
      file_.first_row = std::move(first);
      return;
    }
    // The header is one field short: rows either end with a delimiter or start with an R row name.
    const bool ends_empty =
        std::all_of(rows.begin(), rows.end(), [](const auto& row) { return row.back().empty(); });
    first.emplace(ends_empty ? first.end() : first.begin());
    set_names(file_.table, first);

    file_.empty_rows = 0;
    if (raw_ != nullptr) {
      raw_->names = std::move(first);
    }
    buffer_.skip(buffer_.text().size() - below.size());
  }

  /// Parses all complete rows in the buffer and keeps the remainder.
  void read_rows(LineFilter& filter) {
    const char* at = buffer_.text().data();
    const char* const end = at + buffer_.text().size();
    while (at != end && rows_left_ > 0) {
      ParsedRow row = read_row(at, end);
      if (row.fields == 0) {
        break;
      }
      if (filter.accept(row)) {
        add_row(row.text, row.fields);
      }
      at += row.text.size();
      bytes_done_ += row.text.size();
      buffer_.advance_lines(1 + row.quoted_lines);
    }
    buffer_.discard(static_cast<std::size_t>(at - buffer_.text().data()));
  }

  /// Accepts the row that was parsed into the tile. `row` is its text in the buffer.
  void add_row(std::string_view row, std::size_t fields) {
    if (fields != width_) {
      ragged_.add(buffer_.line(), fields);
      if (options_.on_bad_rows != OnBadRows::kKeep) {
        return;
      }
      keep_bad_row(row, fields);
    }
    if (raw_ != nullptr) {
      raw_->starts.push_back(raw_->text.size());
      raw_->text.append(row);
    }
    if (lines_ != nullptr) {
      lines_->push_back(buffer_.line());
    }
    --rows_left_;
    tile_.accept_row();
  }

  void keep_bad_row(std::string_view text, std::size_t fields) {
    // Short lines below a wide header would otherwise need far more memory than the file.
    constexpr std::size_t kPaddedCellsMax = std::size_t{1} << 24U;
    std::vector<BadRow>& bad_rows = file_.table.bad_rows;
    const std::size_t row = tile_.rows();
    if (2 * bad_rows.size() > row &&
        bad_rows.size() * (width_ + sizeof(BadRow)) > kPaddedCellsMax) {
      throw invalid_input(file_.name + ": " + ragged_.error(width_, "the first rows"));
    }
    bad_rows.push_back({static_cast<std::uint32_t>(row),
                        fmt::format("line {} has {} {}; expected {}",
                                    buffer_.line(),
                                    fields,
                                    fields == 1 ? "field" : "fields",
                                    width_)});
    // The fields keep their text, so that the row's identifier reaches the output.
    const char* at = text.data();
    FieldEnd how = FieldEnd::kDelimiter;
    for (std::size_t n = 0; n < width_; ++n) {
      std::string_view field;
      if (how == FieldEnd::kDelimiter) {
        how = read_field(at, text.data() + text.size(), dialect_, unquoted_, field);
      }
      tile_.set(n, Cell(), field, '.');
    }
  }

  /// Parses a row into the tile. The result has no fields if the buffer ends mid-row.
  ParsedRow read_row(const char* const start, const char* end) {
    ParsedRow row;
    row.line = buffer_.line();
    row.offset = bytes_done_;
    const char* at = start;
    const char delimiter = dialect_.delimiter;
    std::size_t fields = delimiter == ' ' ? 0 : tile_.read_integers(at, end, delimiter);
    // 0xFF never occurs in UTF-8, so that fractions reach parse_field() until one has decided.
    while (!(tries_points_ ? tile_.read_numbers<true>(at, end, delimiter, '.', fields)
                           : tile_.read_numbers(
                                 at, end, delimiter, file_.decimal.value_or('\xFF'), fields))) {
      const char* const begin = at;
      std::string_view field;
      const FieldEnd how = read_field(at, end, dialect_, unquoted_, field);
      if (how == FieldEnd::kText) {
        return row;
      }
      const std::uint64_t lines = count_line_endings(field);
      if (lines > 0 && row.stray.opens == 0 && !ends_in_quotes({begin, at}, dialect_)) {
        row.stray = {row.line + row.quoted_lines, row.line + row.quoted_lines + lines};
      }
      row.quoted_lines += lines;
      if (fields < width_) {
        parse_field(field, fields);
      }
      ++fields;
      if (how == FieldEnd::kRow) {
        break;
      }
    }
    row.text = {start, at};
    row.fields = fields;
    return row;
  }

  /// Returns whether only one of the model and the delimiter suggests decimal commas.
  [[nodiscard]] bool has_disputed_points() const {
    const TextFormat& format = options_.format;
    return options_.has_independent_rows() &&
           (format.decimal ? dialect_.delimiter == ',' && width_ > 1 &&
                                 !std::ranges::contains(options_.explicit_options, "decimal")
                           : !format.prefers_decimal_comma);
  }

  void parse_field(std::string_view field, std::size_t column) {
    if (!file_.decimal && column < numeric_columns_.size() && numeric_columns_[column] &&
        field.find_first_of(".,") != std::string_view::npos) {
      Fields row(std::min<std::size_t>(width_, 2));  // Tables of one column have their own rule.
      row.front() = field;
      choose_decimal({&row, 1});
      if (file_.decimal == ',' && dialect_.delimiter != ';') {
        file_.table.notes.push_back(
            {.code = "ambiguous_decimal",
             .message =
                 fmt::format("{}: line {} implies a decimal comma", file_.name, buffer_.line()),
             .remedy = {"decimal", ".", "use {} if that is wrong"}});
      }
    }
    const char decimal = file_.decimal.value_or('.');
    TextPool& texts = file_.table.columns[column].texts;
    if (decimal == ',' && field.contains('.') && !field.contains(',') && has_disputed_points()) {
      // In no notation of this file, 1.234 stays a literal, which makes read_feature() check it.
      const Cell cell = parse_cell(field, '.', texts);
      tile_.set(column, cell, field, is_ambiguous(field) ? ',' : '.');
      tries_points_ = tries_points_ || cell.is_number();
      return;
    }
    const Cell cell = parse_cell(field, decimal, texts);
    tile_.set(column, cell, field, decimal);
    tries_points_ = tries_points_ && !(cell.is_number() && field.contains(','));
  }

  TextBuffer buffer_;
  const ReadOptions& options_;
  RawRows* raw_;
  std::set<std::string_view> expected_;  // Only for rows to predict.
  std::vector<std::uint64_t>* lines_ = nullptr;
  std::size_t rows_left_ = 0;
  FileTable file_;
  Preamble preamble_;
  Dialect dialect_;
  std::vector<bool> numeric_columns_;  // Columns whose later rows may fix the decimal separator.
  std::size_t width_ = 0;              // Expected number of fields per row.
  RowTile tile_;
  bool tries_points_ = false;  // Whether the fast path expects disputed points. Affects only speed.
  RaggedRows ragged_;
  std::uint64_t bytes_done_ = 0;  // Bytes of the rows parsed so far.
  std::string unquoted_;
};

}  // namespace

FileTable read_text_table(ByteInput& bytes, const ReadOptions& options, RawRows* raw) {
  TextReader reader(bytes, options, raw);
  reader.detect_layout();
  return reader.read();
}

FileTable read_text_start(ByteInput& bytes,
                          const ReadOptions& options,
                          std::size_t rows,
                          TextLayout& layout) {
  TextReader reader(bytes, options, nullptr);
  layout = reader.detect_layout();
  Diagnostics notes = reader.notes();
  FileTable file = reader.read(rows);
  file.table.notes = std::move(notes);
  return file;
}

FileTable read_text_rows(ByteInput& bytes,
                         const ReadOptions& options,
                         const TextLayout& layout,
                         std::vector<std::uint64_t>& lines) {
  TextReader reader(bytes, options, nullptr);
  reader.adopt_layout(layout, lines);
  return reader.read();
}

}  // namespace gradmill::table
