#include "table/spellings.h"

#include <algorithm>
#include <utility>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "table/plain_number.h"
#include "table/text_input.h"
#include "table/unicode.h"

namespace gradmill::table {
namespace {

std::size_t kind_of(Cell cell) { return cell.is_number() ? 0 : cell.is_text() ? 1 : 2; }

Cell style_of(Notation notation) {
  return notation.code() == Notation().code() ? Cell() : Cell::of_number(notation.code());
}

constexpr Notation kExactNotation = {.symbols = Notation::kExact};

/// Returns a notation in which `value` is written as `field`, preferably `current`.
std::optional<Notation> find_notation(double value, const std::string& field, Notation current) {
  const std::size_t separator = field.find_first_of(".,");
  const char decimal = separator == std::string::npos ? current.decimal() : field[separator];
  const char* const end = field.data() + field.size();
  NumberLayout layout;
  const PlainNumber number = read_plain_number(
      field.data(), end, decimal, [&](const NumberLayout& found) { layout = found; });
  if (number.end != end || number.value != value || field.size() > INT8_MAX) {
    return std::nullopt;
  }
  if (layout.is_regular ? layout.fits(current.code()) : current.format(value) == field) {
    return current;
  }
  const Notation notation = {
      static_cast<std::uint8_t>(layout.has_leading_zero || layout.width == 0 ? layout.width : 1),
      static_cast<std::uint8_t>(layout.has_padded_fraction ? layout.places : 0),
      static_cast<std::uint8_t>(layout.symbols)};
  return layout.is_regular || notation.format(value) == field ? std::optional(notation)
                                                              : std::nullopt;
}

/// Returns whether parse_cell() gives a string exactly the text `field`.
bool is_verbatim(std::string_view field) {
  return field.size() == formats::trimmed(field).size() &&
         (is_ascii(field) || normalized_text(field) == field);
}

}  // namespace

void Spellings::Runs::add(std::size_t row, Cell style) {
  if (style == last_style) {
    return;
  }
  if (row > last_start && (earlier.size() > 0 || !last_style.is_missing())) {
    earlier.append(std::array{Cell::of_number(static_cast<double>(last_start)), last_style});
  }
  last_start = row;
  last_style = style;
}

std::size_t Spellings::Runs::first_start() const {
  return earlier.size() > 0 ? static_cast<std::size_t>(earlier[0].number()) : last_start;
}

Notation Spellings::notation_of(Cell style) {
  const auto code = style.is_number() ? static_cast<unsigned>(style.number()) : Notation().code();
  return {static_cast<std::uint8_t>(code),
          static_cast<std::uint8_t>(code >> 8U),
          static_cast<std::uint8_t>(code >> 16U)};
}

void Spellings::record(std::size_t row, Cell cell, std::string_view field, bool is_exact) {
  std::optional<Notation> notation;
  if (cell.is_number()) {
    notation = find_notation(cell.number(), std::string(field), last_notation_);
    last_notation_ = notation.value_or(last_notation_);
    if (notation && is_exact) {
      notation->symbols |= Notation::kExact;
    }
  } else if (cell.is_text() ? is_verbatim(field) : field.empty()) {
    notation.emplace();
  }
  runs_[kind_of(cell)].add(row,
                           notation ? style_of(*notation)
                                    : Cell::of_text(literals_.intern(to_utf8(std::string(field)))));
}

void Spellings::record_exact(std::size_t row) {
  for (Runs& runs : runs_) {
    runs.add(row, &runs == runs_.data() ? style_of(kExactNotation) : Cell());
  }
}

Cell Spellings::imported(Cell style, const Spellings& other) {
  return style.is_text() ? Cell::of_text(literals_.intern(other.literals_[style.text()])) : style;
}

void Spellings::copy(std::size_t row, Cell cell, const Spellings& other) {
  runs_[kind_of(cell)].add(row, imported(other.style(row, cell), other));
}

void Spellings::restore(std::size_t row, Cell cell, Cell style, const TextPool& texts) {
  runs_[kind_of(cell)].add(
      row, style.is_text() ? Cell::of_text(literals_.intern(texts[style.text()])) : style);
}

void Spellings::append(const Spellings& other,
                       const std::function<std::size_t(std::size_t)>& new_row) {
  for (std::size_t kind = 0; kind < runs_.size(); ++kind) {
    const Runs& from = other.runs_[kind];
    if (from.first_start() > 0) {
      runs_[kind].add(new_row(0), Cell());
    }
    for (std::size_t n = 0; n < from.earlier.size(); n += 2) {
      runs_[kind].add(new_row(static_cast<std::size_t>(from.earlier[n].number())),
                      imported(from.earlier[n + 1], other));
    }
    runs_[kind].add(new_row(from.last_start), imported(from.last_style, other));
  }
}

void Spellings::renumber(const std::function<std::size_t(std::size_t)>& new_row) {
  for (Runs& runs : runs_) {
    const Runs from = std::exchange(runs, {});
    for (std::size_t n = 0; n < from.earlier.size(); n += 2) {
      runs.add(new_row(static_cast<std::size_t>(from.earlier[n].number())), from.earlier[n + 1]);
    }
    runs.add(new_row(from.last_start), from.last_style);
  }
}

Cell Spellings::style(std::size_t row, Cell cell) const {
  const Runs& runs = runs_[kind_of(cell)];
  if (row >= runs.last_start) {
    return runs.last_style;
  }
  std::size_t started = 0;  // Binary search for the number of runs that start at or before `row`.
  for (std::size_t end = runs.earlier.size() / 2; started < end;) {
    const std::size_t middle = (started + end) / 2;
    if (runs.earlier[2 * middle].number() <= static_cast<double>(row)) {
      started = middle + 1;
    } else {
      end = middle;
    }
  }
  return started == 0 ? Cell() : runs.earlier[2 * started - 1];
}

std::string Spellings::text(std::size_t row, Cell cell, const TextPool& texts) const {
  const Cell found = style(row, cell);
  return found.is_text()    ? literals_[found.text()]
         : cell.is_number() ? notation_of(found).format(cell.number())
                            : texts.format_cell(cell);
}

std::optional<Notation> Spellings::current_notation() const {
  const Cell last = runs_.front().last_style;
  return last.is_text() ? std::nullopt : std::optional(notation_of(last));
}

bool Spellings::has_notation(const std::function<bool(Notation)>& matches) const {
  const Runs& runs = runs_.front();
  const auto is_match = [&](Cell style) { return !style.is_text() && matches(notation_of(style)); };
  for (std::size_t n = 1; n < runs.earlier.size(); n += 2) {
    if (is_match(runs.earlier[n])) {
      return true;
    }
  }
  return is_match(runs.last_style) || (runs.first_start() > 0 && is_match(Cell()));
}

bool Spellings::is_uniform() const {
  return literals_.size() == 0 && std::ranges::all_of(runs_, [](const Runs& runs) {
           return runs.earlier.size() == 0 && runs.last_start == 0;
         });
}

bool Spellings::has_plain_numbers() const {
  const Runs& runs = runs_.front();
  return runs.earlier.size() == 0 &&
         (runs.last_style.is_missing() || runs.last_style == style_of(kExactNotation));
}

bool Spellings::has_one_notation(const Cells& cells) const {
  const Runs& runs = runs_.front();
  std::optional<Cell> latest;
  std::size_t end = cells.size();
  const auto agrees = [&](std::size_t start, Cell run_style) {
    const std::size_t run_end = std::exchange(end, std::min(start, end));
    if (run_style.is_text()) {
      return true;
    }
    latest = latest.value_or(run_style);
    for (std::size_t row = start; row < run_end && run_style != *latest; ++row) {
      const Cell cell = cells[row];
      if (cell.is_number() && notation_of(run_style).format(cell.number()) !=
                                  notation_of(*latest).format(cell.number())) {
        return false;
      }
    }
    return true;
  };
  bool all_agree = agrees(runs.last_start, runs.last_style);
  for (std::size_t n = runs.earlier.size(); all_agree && n > 0; n -= 2) {
    all_agree = agrees(static_cast<std::size_t>(runs.earlier[n - 2].number()), runs.earlier[n - 1]);
  }
  return all_agree && agrees(0, Cell());
}

void Spellings::write(BinaryWriter& writer) const {
  literals_.write(writer);
  for (const Runs& runs : runs_) {
    runs.earlier.write(writer);
    writer.write(static_cast<std::uint32_t>(runs.last_start));
    writer.write(runs.last_style);
  }
}

Spellings Spellings::read(BinaryReader& reader) {
  Spellings spellings;
  spellings.literals_ = TextPool::read(reader);
  const auto is_below = [](Cell cell, double limit) {
    return cell.is_number() && cell.number() >= 0 && cell.number() < limit;
  };
  const auto is_style = [&](Cell cell) {
    constexpr double kNotationCodes = 0x1p24;
    return cell.is_text() ? cell.text() < spellings.literals_.size()
                          : cell.is_missing() || is_below(cell, kNotationCodes);
  };
  for (Runs& runs : spellings.runs_) {
    runs.earlier = Cells::read(reader, spellings.literals_.size());
    runs.last_start = reader.next<std::uint32_t>();
    reader.read(runs.last_style);
    BinaryReader::require(runs.earlier.size() % 2 == 0 && is_style(runs.last_style));
    for (std::size_t n = 0; n < runs.earlier.size(); n += 2) {
      BinaryReader::require(is_below(runs.earlier[n], UINT32_MAX) && is_style(runs.earlier[n + 1]));
    }
  }
  return spellings;
}

}  // namespace gradmill::table
