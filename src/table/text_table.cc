#include "table/text_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/error.h"
#include "formats/text.h"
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

/// LF, CRLF and CR count once each, up to `most`.
std::uint64_t line_ends_in(std::string_view text, std::uint64_t most = UINT64_MAX) {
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

/// Rows that have not as many fields as others, for one message about all of them.
class RaggedRows {
 public:
  void add(std::uint64_t line, std::size_t fields) {
    constexpr std::uint64_t kNamed = 3;
    if (count_ < kNamed) {
      named_ += (count_ == 0 ? "line " : ", line ") + std::to_string(line) + " has " +
                std::to_string(fields);
    }
    ++count_;
  }

  /// `which` says what rows have so many columns.
  void check(const std::string& file, std::size_t columns, const char* which) const {
    if (count_ > 0) {
      throw invalid_input(file + ": rows that do not have " + columns_text(columns) + ", as " +
                          which + ": " + std::to_string(count_) + "; " + named_ +
                          "; write empty fields out, and put those with a delimiter in quotes");
    }
  }

 private:
  std::uint64_t count_ = 0;
  std::string named_;
};

/// Reads one file. Cells go into a tile of some rows that fits the cache, and from there to their
/// columns in runs: to append each by itself would touch a page for every column in every row.
class TextReader {
 public:
  /// `written` may be null.
  TextReader(ByteInput& bytes, WrittenRows* written) : input_(bytes), written_(written) {
    file_.name = bytes.name();
  }

  /// For a file of which decimal() is known.
  TextReader(ByteInput& bytes, WrittenRows* written, std::optional<char> decimal)
      : TextReader(bytes, written) {
    file_.decimal = decimal;
    is_guessing_ = false;
  }

  /// By all rows, once they are read.
  [[nodiscard]] std::optional<char> decimal() const { return file_.decimal; }

  /// Nothing if numbers were read by a guess at the decimal sign that has proved wrong.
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
    ragged_.check(file_.name, width_, as_first ? "the first one has" : "most have");
    if (!as_first) {
      file_.first_row.clear();  // It was blank or a comment, and is not in the table.
    }
    if (has_skipped_amid_rows_) {  // Answers pasted beside such a file would stand beside other
                                   // rows.
      file_.table.notes.push_back(file_.name + ": blank lines and comments, as line " +
                                  std::to_string(first_skipped_) + ", are no rows");
    }
    if (const std::optional<std::string> doubt = long_rows_.doubt()) {
      file_.table.notes.push_back(file_.name + ": " + *doubt);
    }
    if (long_comment_ > 0) {
      file_.table.notes.push_back(file_.name + ": line " + std::to_string(long_comment_) +
                                  " looks like a comment, and its quote takes in what follows; if "
                                  "that is a row of its own, remove the quote");
    }
    flush_tile();
    if (is_guessing_ && !settle_decimal()) {
      return std::nullopt;
    }
    note_doubt();
    return std::move(file_);
  }

 private:
  void note_doubt() {
    const std::size_t rows = file_.table.rows();
    const std::string doubt =
        file_.decimal == decimal_by(votes_, rows, dialect_.delimiter)
            ? doubt_about_decimal(votes_, rows, dialect_.delimiter)
            : std::string("it is read with a decimal ") +
                  (file_.decimal == ',' ? "comma" : "point") +
                  ", by which its numbers are like those of training; others are taken for slips";
    if (!doubt.empty()) {
      file_.table.notes.push_back(file_.name + ": " + doubt);
    }
    file_.table.other_sign_costs = cost_of_other_decimal(votes_, rows, dialect_.delimiter);
    file_.voted_decimal = decimal_by(votes_, rows, dialect_.delimiter);
  }

  /// Lets all rows decide, so that their order does not. Returns whether the cells hold with that.
  bool settle_decimal() {
    const char used = plain_decimal();
    const std::optional<char> guess =
        std::exchange(file_.decimal, decimal_by(votes_, file_.table.rows(), dialect_.delimiter));
    if (guess == file_.decimal || (!guess && file_.decimal == '.')) {
      return true;
    }
    const auto has = [&](Vote vote) {
      return std::any_of(
          votes_.begin(), votes_.end(), [&](const Votes& one) { return one[vote] > 0; });
    };
    // Where the guess was no comma, 2,5 is still a text.
    file_.has_ambiguous_numbers |= has(Vote::kComma);
    return used != ',' && !(used == '.' && has(Vote::kUnsurePoint)) &&
           !(guess && has(Vote::kUnsureComma));
  }

  /// Of plain numbers. Until it is known, cell_in() has to see fractions: no UTF-8 has the byte FF.
  [[nodiscard]] char plain_decimal() const {
    return file_.decimal.value_or(dialect_.delimiter == ',' || dialect_.delimiter == ' ' ? '.'
                                                                                         : '\xFF');
  }

  /// Takes back the votes of what was read as a row and is none, or no whole one yet.
  void take_back_votes(const char* at, const char* end) {
    const std::uint64_t lines = quoted_lines_;
    vote_ = -1;
    read_row(at, end);
    vote_ = 1;
    quoted_lines_ = lines;
  }

  /// Doubles the text at least, so that a long row is not parsed once for each of its pieces.
  bool read_more() {
    const std::size_t before = text_.size();
    while (input_.read(text_) && text_.size() <= std::min(2 * before, kRowBytesMax)) {
    }
    if (const std::size_t zero = text_.find('\0', before); zero != std::string::npos) {
      skip(zero);
      throw invalid_input(
          file_.name + ": line " + std::to_string(line_) +
          " has a zero byte, which no text has; if the file is not damaged, take that out");
    }
    return text_.size() > before;
  }

  void read_sample() {
    constexpr std::uint64_t kLines = 32;
    while (line_ends_in(text_, kLines) < kLines && text_.size() <= kRowBytesMax && read_more()) {
    }
    if (!text_.empty() && line_ends_in(text_, 1) == 0) {
      throw unfinished_row();
    }
  }

  void skip(std::size_t bytes) {
    line_ += line_ends_in(std::string_view(text_).substr(0, bytes));
    text_.erase(0, bytes);
  }

  void skip_preamble() {
    Preamble preamble = preamble_of(text_);
    skip(preamble.bytes);
    if (preamble.bytes > 0) {
      read_sample();
    }
    dialect_ = preamble.dialect;
    has_comments_ = preamble.has_comments;
    first_skipped_ = preamble.may_have_rows ? 1 : 0;
    file_.delimiter = dialect_.delimiter;
    if (is_guessing_) {
      file_.decimal = decimal_of(text_, dialect_.delimiter);
    }
    // A guess amid the rows is for speed, where all fractions would go the slow way without one.
    if (is_guessing_ && !file_.decimal && plain_decimal() != '.') {
      number_columns_ = number_columns(text_, dialect_.delimiter);
    }
    if (written_ != nullptr) {
      *written_ = {dialect_, {}, preamble.names, {}, {}};
    }
    file_.comment_names = std::move(preamble.names);
    file_.gap_rows = preamble.gap_rows;
    if (!preamble.title.empty()) {
      file_.table.notes.push_back(file_.name + ": the table begins in line " +
                                  std::to_string(line_) + ", below a title that begins with " +
                                  formats::in_quotes(preamble.title));
    }
  }

  void add_columns() {
    std::string_view below = text_;
    Fields first = take_row(below, dialect_);
    if (first.empty()) {
      throw text_.find('"') == std::string::npos && text_.size() <= kRowBytesMax
          ? invalid_input(file_.name + (has_comments_ ? ": has comments alone" : ": is empty"))
          : unfinished_row();
    }
    const std::vector<Fields> rows = first_rows(below, dialect_, kTileRowsMin);
    // One row against one other is no majority, unless the first one may have names.
    const bool is_odd =
        (rows.size() > 1 ||
         (rows.size() == 1 && (text_.starts_with('"') || !spells_number(first.front())))) &&
        std::none_of(
            rows.begin(), rows.end(), [&](const auto& row) { return row.size() == first.size(); });
    width_ = is_odd ? usual_width(below, dialect_) : first.size();
    file_.table.columns = numbered_columns(width_, file_.name);
    // With an odd number of rows the columns do not compete for the same sets of the cache.
    tile_rows_ = std::max(kTileCells / width_, kTileRowsMin) | 1U;
    votes_.resize(width_);
    tile_.resize(tile_rows_ * width_);
    // R puts names in quotes, even if they are numbers.
    const bool is_of_r = dialect_.delimiter == ' ' && text_.starts_with('"');
    if (first.size() + 1 != width_ ||
        (!is_of_r && std::any_of(first.begin(), first.end(), spells_number))) {
      file_.first_row = std::move(first);
      return;
    }
    // The header is a field short: each row ends with a delimiter, or begins with its name, as in
    // R.
    const bool ends_empty =
        std::all_of(rows.begin(), rows.end(), [](const auto& row) { return row.back().empty(); });
    first.emplace(ends_empty ? first.end() : first.begin());
    set_names(file_.table, first, file_.name);
    file_.gap_rows = 0;
    if (written_ != nullptr) {
      written_->names = std::move(first);
    }
    skip(text_.size() - below.size());
  }

  /// Reads all whole rows of the text, and leaves what is left of it.
  void read_rows() {
    const char* at = text_.data();
    const char* const end = at + text_.size();
    while (at != end) {
      const char* const begin = at;
      quoted_lines_ = 0;
      stray_ = {};
      const std::size_t fields = read_row(at, end);
      if (fields == 0) {
        take_back_votes(begin, end);
        at = begin;
        break;
      }
      const std::string_view row(begin, at);
      const std::size_t comment = quoted_lines_ > 0 ? judge_long_row(row, fields) : 0;
      if (comment > 0) {
        at = begin + comment;
        quoted_lines_ = 0;
      }
      if (comment > 0 || is_no_row(row, fields)) {
        take_back_votes(begin, end);
        first_skipped_ = first_skipped_ == 0 ? line_ : first_skipped_;
      } else {
        has_skipped_amid_rows_ = first_skipped_ > 0;
        if (written_ != nullptr) {
          written_->starts.push_back(written_->text.size());
          written_->text.append(begin, at);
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

  /// Of a row of several lines: the length of the first one if that is a comment, whose quotes mean
  /// nothing; else 0. Throws if a stray quote has made the row.
  std::size_t judge_long_row(std::string_view row, std::size_t fields) {
    const std::string_view first = first_line_of(row);
    const char delimiter = dialect_.delimiter;
    if (first.front() == '#' && is_no_row(first, fields_in(first, delimiter))) {
      if (stray_.opens > 0 || fields != width_ || goes_on_with_rows(row, width_, delimiter)) {
        allow_reading_again(row);
        return first.size();
      }
      // It may be a row of several lines that was commented out; nobody can tell.
      long_comment_ = long_comment_ == 0 ? line_ : long_comment_;
    }
    if (stray_.opens > 0) {
      throw stray_quote();
    }
    long_rows_.add(row, line_, width_, dialect_.delimiter);
    return 0;
  }

  /// Throws if so many comments leave quotes open over so many lines that the time for reading
  /// would grow with the square of the file's size. `row` is a part of the text.
  void allow_reading_again(std::string_view row) {
    const auto read_once = bytes_done_ + static_cast<std::uint64_t>(row.data() - text_.data());
    bytes_read_again_ += row.size();
    if (bytes_read_again_ > 4 * (kRowBytesMax + read_once)) {
      throw invalid_input(file_.name + ": line " + std::to_string(line_) +
                          " is one of many comments that leave a quote open; remove their quotes");
    }
  }

  /// Whether a line is a comment, blank, or the Ctrl-Z with which DOS ends a file.
  [[nodiscard]] bool is_no_row(std::string_view line, std::size_t fields) const {
    if (line.front() == '#') {
      return fields == width_ ? has_comments_ && line[1] == ' '
                              : has_comments_ || fields == 1 || line[1] == ' ';
    }
    return (fields == 1 || fields != width_) &&
           line.find_first_not_of(" \t\r\n\x1A") == std::string_view::npos;
  }

  /// Reads a row into the tile. Returns its number of fields, or 0 if the text ends amid it.
  std::size_t read_row(const char*& at, const char* end) {
    std::size_t fields = dialect_.delimiter == ' ' ? 0 : read_counts(at, end);
    while (!read_numbers(at, end, fields)) {
      const char* const begin = at;
      std::string_view field;
      const FieldEnd how = read_field(at, end, dialect_, unquoted_, field);
      if (how == FieldEnd::kText) {
        return 0;
      }
      const std::uint64_t lines = line_ends_in(field);
      if (lines > 0 && stray_.opens == 0 && !ends_in_quotes({begin, at}, dialect_)) {
        stray_ = {line_ + quoted_lines_, line_ + quoted_lines_ + lines};
      }
      quoted_lines_ += lines;
      if (fields < width_) {
        tile_[fields * tile_rows_ + tile_row_] = cell_in(field, fields);
      }
      ++fields;
      if (how == FieldEnd::kRow) {
        break;
      }
    }
    return fields;
  }

  /// Reads the fields of digits alone with which a row begins, and returns how many. Pixels and
  /// flags have so few bytes that all else which read_numbers() looks for would halve their speed.
  std::size_t read_counts(const char*& from, const char* end) {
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

  /// Reads fields as long as they are plain numbers, and counts them. True if that ends the row.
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
    const Vote sure = decimal == ',' ? Vote::kComma : Vote::kPoint;
    const Vote unsure = decimal == ',' ? Vote::kUnsureComma : Vote::kUnsurePoint;
    Votes* const votes = votes_.data();
    const std::int64_t vote = vote_;
    bool ends_row = false;
    while (n < width && !ends_row) {
      PlainNumber number = read_plain_number(at, end, decimal);
      if (number.end == nullptr) {
        number = read_padded_number(at, end, decimal);
      }
      const char* behind = number.end;
      if (behind == nullptr) {
        break;
      }
      // Blanks at the end of a line begin no field.
      if (*behind != delimiter || (delimiter == ' ' && !has_field_behind_blanks(behind))) {
        behind += *behind == '\r' ? 1 : 0;
        ends_row = *behind == '\n';
        if (!ends_row) {
          break;
        }
      }
      if (number.sign > 0) {
        votes[n].add(number.sign == 1 ? sure : unsure, {at, number.end}, vote);
      }
      row[n++ * stride] = Cell::of_number(number.value);
      at = behind + 1;
    }
    from = at;
    fields = n;
    return ends_row;
  }

  static bool has_field_behind_blanks(const char* at) {
    while (*at == ' ') {
      ++at;
    }
    return *at > ' ';
  }

  /// Reads a plain number behind blanks, or in quotes.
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

  Cell cell_in(std::string_view field, std::size_t column) {
    TextPool& texts = file_.table.columns[column].texts;
    const Vote vote = vote_of(field);
    votes_[column].add(vote, field, vote_);
    if (!file_.decimal) {
      const bool decides = column < number_columns_.size() && number_columns_[column];
      if (vote == Vote::kUnsurePoint || vote == Vote::kUnsureComma ||
          (vote == Vote::kComma && !decides)) {
        file_.has_ambiguous_numbers = true;
        return Cell::of_text(texts.place_of(field));
      }
      if (decides && (vote == Vote::kPoint || vote == Vote::kComma)) {
        file_.decimal = vote == Vote::kPoint ? '.' : ',';
      }
    }
    return cell_of(field, file_.decimal.value_or('.'), texts);
  }

  void flush_tile() {
    for (std::size_t n = 0; n < width_; ++n) {
      file_.table.columns[n].cells.append({tile_.data() + n * tile_rows_, tile_row_});
    }
    tile_row_ = 0;
  }

  /// A field of this row has ends of lines, and goes on behind the quote that would close it.
  [[nodiscard]] Error stray_quote() const {
    return invalid_input(file_.name + ": line " + std::to_string(stray_.opens) +
                         " opens a quote that ends amid a field of line " +
                         std::to_string(stray_.ends) +
                         "; put a field that has quotes in quotes, and double its own");
  }

  /// The text is a row without an end.
  [[nodiscard]] Error unfinished_row() const {
    const bool is_quoted = line_ends_in(text_) > 0 && text_.find('"') != std::string::npos;
    return invalid_input(file_.name + ": line " + std::to_string(line_) +
                         (is_quoted ? " opens a quote that nothing closes"
                                    : " is longer than 16 MiB; a table has a line for each row"));
  }

  TextInput input_;
  WrittenRows* written_;
  FileTable file_;
  Dialect dialect_;
  std::vector<bool> number_columns_;  // that may show the decimal sign, if the first rows do not
  bool is_guessing_ = true;           // at the decimal sign
  std::vector<Votes> votes_;          // of each column
  int vote_ = 1;                      // what a field adds to them
  bool has_comments_ = false;
  std::uint64_t first_skipped_ = 0;  // line; 0: none
  bool has_skipped_amid_rows_ = false;
  std::size_t width_ = 0;           // fields of a row
  std::string text_;                // that is not read yet
  std::uint64_t line_ = 1;          // of the next row
  std::uint64_t quoted_lines_ = 0;  // that end within the fields of this row
  struct {
    std::uint64_t opens = 0;
    std::uint64_t ends = 0;
  } stray_;  // The lines of this row's first quote that ends amid a field of a later line, if any.
  std::vector<Cell> tile_;  // width_ x tile_rows_
  std::size_t tile_rows_ = 0;
  std::size_t tile_row_ = 0;  // the next one
  RaggedRows ragged_;
  QuotedLines long_rows_;
  std::uint64_t long_comment_ = 0;  // The first line that may be a comment and took further lines.
  std::uint64_t bytes_done_ = 0;    // Of the rows before the text.
  std::uint64_t bytes_read_again_ = 0;
  std::string unquoted_;
};

FileTable read_text(ByteInput& bytes, WrittenRows* written) {
  auto reader = std::make_unique<TextReader>(bytes, written);
  if (std::optional<FileTable> file = reader->read()) {
    return *std::move(file);
  }
  const std::optional<char> decimal = reader->decimal();
  reader.reset();  // Else the cells would be there twice.
  if (!bytes.rewind()) {
    throw invalid_input(bytes.name() +
                        ": its first rows suggest another decimal sign than all of them do, and a "
                        "pipe cannot be read twice; save it as a file");
  }
  return TextReader(bytes, written, decimal).read().value();
}

FileTable read_text(ByteInput& bytes, WrittenRows* written, DecimalSign sign) {
  if (sign != DecimalSign::kVoted) {
    const char given = sign == DecimalSign::kComma ? ',' : '.';
    FileTable file = TextReader(bytes, written, given).read().value();
    if (file.table.other_sign_costs || !bytes.rewind()) {
      return file;
    }
  }
  return read_text(bytes, written);
}

}  // namespace

FileTable read_text_table(ByteInput& bytes, DecimalSign sign) {
  return read_text(bytes, nullptr, sign);
}

FileTable read_text_table(ByteInput& bytes, WrittenRows& written, DecimalSign sign) {
  FileTable file = read_text(bytes, &written, sign);
  written.decimal = file.decimal;
  return file;
}

}  // namespace gradmill::table
