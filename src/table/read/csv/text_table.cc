#include "table/read/csv/text_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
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
#include "table/read/csv/table_start.h"
#include "table/read/csv/text_buffer.h"
#include "table/read/source/names.h"

namespace gradmill::table {
namespace {

/// Parses a text file: detects its dialect and width, and then reads its rows.
class TextReader {
 public:
  /// `raw` may be null. All arguments must outlive the reader.
  TextReader(ByteInput& bytes, const ReadOptions& options, RawRows* raw, bool is_worksheet = false)
      : buffer_(bytes, options), options_(options), raw_(raw), is_worksheet_(is_worksheet) {
    file_.name = bytes.name();
    bytes.stop_on(options.stop);
  }

  /// Detects the layout, and advances to the first row.
  TextLayout detect_layout() {
    buffer_.read_sample();
    preamble_ = skip_preamble();
    if (preamble_.header.empty()) {
      add_columns(preamble_.has_comments);
    } else {
      make_columns(preamble_.header.size());
      take_names(preamble_.header);
    }
    return {dialect_, width_, preamble_.has_comments, buffer_.line()};
  }

  /// Replaces detect_layout(); see read_text_rows().
  void adopt_layout(const TextLayout& layout, std::vector<std::uint64_t>& lines) {
    buffer_.read_more();
    buffer_.discard(1);
    buffer_.advance_lines(layout.first_line - 1);
    preamble_.dialect = dialect_ = layout.dialect;
    preamble_.has_comments = layout.has_comments;
    make_columns(layout.width);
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
    file_.table.delimiter = is_worksheet_ ? '\0' : dialect_.delimiter;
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

  Preamble skip_preamble() {
    Preamble preamble = parse_preamble(buffer_.text(), options_);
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
    const auto note = [&](const std::string& done, const char* what) {
      file_.table.notes.push_back(
          {.code = "lines_skipped",
           .message =
               fmt::format("{}: {}; {} at line {}", file_.name, done, what, buffer_.line())});
    };
    const std::string title = "skipped the title " + formats::in_quotes(preamble.title);
    if (!preamble.header.empty()) {
      note((preamble.title.empty() ? "" : title + ", and ") + "read a header of several rows",
           "the data starts");
    } else if (!preamble.title.empty()) {
      note(title, "the table starts");
    }
    return preamble;
  }

  /// Returns whether the `rows` of the text `below` are bad because their width is not that of the
  /// header `first`. Otherwise 95,000 alone in a file would be taken for a row name and a zero.
  [[nodiscard]] bool has_only_bad_rows(const Fields& first,
                                       std::string_view below,
                                       std::span<const Fields> rows) const {
    const auto ends_empty = [](const Fields& row) { return row.back().empty(); };
    return options_.has_independent_rows() && count_expected_names(first, options_.expected) > 0 &&
           !std::ranges::all_of(rows, ends_empty) && options_.expected.front() != "row" &&
           !(buffer_.text().starts_with('"') && below.starts_with('"'));
  }

  void make_columns(std::size_t width) {
    width_ = width;
    file_.table.columns = numbered_columns(width_, file_.name);
    tile_ = RowTile(file_.table.columns);
  }

  /// Names the columns after a header that is not a regular row.
  void take_names(const Fields& names) {
    set_names(file_.table, names);
    file_.empty_rows = 0;
    if (raw_ != nullptr) {
      raw_->names = names;
    }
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
    make_columns(is_odd && !has_only_bad_rows(first, below, rows)
                     ? detect_column_count(below, dialect_)
                     : first.size());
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
    take_names(first);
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
      tile_.set(n, Cell(), field);
    }
  }

  /// Parses a row into the tile. The result has no fields if the buffer ends mid-row.
  ParsedRow read_row(const char* const start, const char* end) {
    ParsedRow row;
    row.line = buffer_.line();
    row.offset = bytes_done_;
    const char* at = start;
    const char delimiter = dialect_.delimiter;
    std::size_t fields =
        delimiter == ' ' || is_worksheet_ ? 0 : tile_.read_integers(at, end, delimiter);
    while (is_worksheet_ ||
           !(delimiter == ',' ? tile_.read_numbers<true>(at, end, ',', fields)
                              : tile_.read_numbers<false>(at, end, delimiter, fields))) {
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
        const Cell cell = parse_cell(field, file_.table.columns[fields].texts);
        tile_.set(fields, cell, field, is_worksheet_ && *begin != '"');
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

  TextBuffer buffer_;
  const ReadOptions& options_;
  RawRows* raw_;
  bool is_worksheet_;
  std::vector<std::uint64_t>* lines_ = nullptr;
  std::size_t rows_left_ = 0;
  FileTable file_;
  Preamble preamble_;
  Dialect dialect_;
  std::size_t width_ = 0;  // Expected number of fields per row.
  RowTile tile_;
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

FileTable read_worksheet_table(ByteInput& bytes, ReadOptions options, RawRows* raw) {
  options.format.delimiter = ',';
  options.format.encoding.clear();
  TextReader reader(bytes, options, raw, /*is_worksheet=*/true);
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
