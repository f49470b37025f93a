#include "table/cells.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <type_traits>
#include <utility>

// A form makes a code of any cell, and holds those cells that come back from their code with the
// same bits. Each is tried as it is stored, so that exactness rests on no argument about rounding.

namespace gradmill::table {
namespace {

constexpr auto kGapBits = std::bit_cast<std::uint64_t>(Cell());  // Those of the texts follow.

/// A signed code is the digits of a decimal; the lowest quarter of them are the gap and the texts.
/// A byte is a number as it is, since pixels need all 256. The NaN of floats is the gap.
template <class Code>
[[gnu::always_inline]] inline Cell cell_of_code(Code code, double scale) {
  if constexpr (std::is_integral_v<Code> && std::is_signed_v<Code>) {
    constexpr Code kLeast = std::numeric_limits<Code>::min();
    return code < kLeast / 2
               ? std::bit_cast<Cell>(kGapBits + static_cast<std::uint64_t>(code - kLeast))
               : Cell::of_number(code / scale);
  } else if constexpr (std::is_same_v<Code, Cell>) {
    return code;
  } else {
    return std::bit_cast<Cell>(static_cast<double>(code));
  }
}

template <class Code>
[[gnu::always_inline]] inline Code code_of_cell(Cell cell, double scale) {
  // The low bits of a sum with this are the nearest integer. Unlike a cast, that takes any double.
  constexpr double kRounder = 0x1.8p52;
  using Limits = std::numeric_limits<Code>;
  if constexpr (std::is_same_v<Code, Cell>) {
    return cell;
  } else if constexpr (std::is_same_v<Code, float>) {
    // A thread that flushes subnormal floats would read them as 0.
    const double size = std::abs(cell.number());
    return size > Limits::max() || size < Limits::min() ? 0 : static_cast<float>(cell.number());
  } else if constexpr (std::is_unsigned_v<Code>) {
    return static_cast<Code>(std::bit_cast<std::uint64_t>(cell.number() + kRounder));
  } else {
    return static_cast<Code>(
        cell.is_number() ? std::bit_cast<std::uint64_t>(cell.number() * scale + kRounder)
                         : std::bit_cast<std::uint64_t>(cell) - kGapBits + Limits::max() + 1);
  }
}

template <class Code>
[[gnu::always_inline]] inline Cell unpack(const char* codes, std::size_t n, double scale) {
  Code code{};
  std::memcpy(&code, codes + n * sizeof(Code), sizeof(Code));
  return cell_of_code(code, scale);
}

struct Packed {
  std::size_t cells = 0;
  bool are_numbers = true;
};

/// Writes codes up to the first cell that has none.
template <class Code>
Packed pack(char* codes, std::span<const Cell> cells, double scale) {
  Packed packed;
  for (const Cell cell : cells) {
    const Code code = code_of_cell<Code>(cell, scale);
    if (cell_of_code(code, scale) != cell) {
      break;
    }
    std::memcpy(codes + packed.cells++ * sizeof(Code), &code, sizeof(Code));
    if (!std::is_unsigned_v<Code> && !cell.is_number()) {
      packed.are_numbers = false;
    }
  }
  return packed;
}

struct Form {
  std::size_t bytes = 0;  ///< Of a code.
  double scale = 1;       ///< Ten to the number of decimals.
  Packed (*pack)(char*, std::span<const Cell>, double) = nullptr;
  Cell (*unpack)(const char*, std::size_t, double) = nullptr;

  [[nodiscard]] bool holds(Cell cell) const {
    std::array<char, sizeof(Cell)> code{};
    return pack(code.data(), {&cell, 1}, scale).cells == 1;
  }
};

template <class Code>
constexpr Form form_of(double scale = 1) {
  return {sizeof(Code), scale, pack<Code>, unpack<Code>};
}

/// The narrow ones first. The last one holds any cell.
constexpr std::array kForms = {
    form_of<std::uint8_t>(),    form_of<std::int8_t>(),     form_of<std::int8_t>(1e1),
    form_of<std::int8_t>(1e2),  form_of<std::int16_t>(),    form_of<std::int16_t>(1e1),
    form_of<std::int16_t>(1e2), form_of<std::int16_t>(1e3), form_of<std::int16_t>(1e4),
    form_of<std::int32_t>(),    form_of<std::int32_t>(1e1), form_of<std::int32_t>(1e2),
    form_of<std::int32_t>(1e3), form_of<std::int32_t>(1e4), form_of<std::int32_t>(1e5),
    form_of<std::int32_t>(1e6), form_of<std::int32_t>(1e7), form_of<std::int32_t>(1e8),
    form_of<std::int32_t>(1e9), form_of<float>(),           form_of<Cell>(),
};

}  // namespace

[[gnu::always_inline]] inline Cell Cells::Chunk::at(std::size_t n) const {
  // Bytes take less time to unpack than a call by a pointer does.
  return form == 0 ? unpack<std::uint8_t>(codes.data(), n, 1)
                   : kForms[form].unpack(codes.data(), n, kForms[form].scale);
}

std::size_t Cells::Chunk::append_while_exact(std::span<const Cell> cells, std::size_t room) {
  const Form& as = kForms[form];
  codes.reserve(room * as.bytes);
  codes.resize((size + cells.size()) * as.bytes);
  const Packed packed = as.pack(codes.data() + size * as.bytes, cells, as.scale);
  size += static_cast<std::uint32_t>(packed.cells);
  has_numbers_alone = has_numbers_alone && packed.are_numbers;
  return packed.cells;
}

void Cells::Chunk::append(std::span<const Cell> cells, std::size_t room) {
  cells = cells.subspan(append_while_exact(cells, room));
  if (cells.empty()) {
    return;
  }
  std::vector<Cell> all(size + cells.size());
  for (std::size_t n = 0; n < all.size(); ++n) {
    all[n] = n < size ? at(n) : cells[n - size];
  }
  // Each earlier form has failed at one of these cells, so that the search never goes back.
  do {
    while (!kForms[form].holds(all[size])) {
      ++form;
    }
    size = 0;
    codes = std::vector<char>();
  } while (append_while_exact(all, room) < all.size());
}

Cells::Cells(std::span<const Cell> cells) {
  for (std::size_t row = 0; row < cells.size(); row += kChunkCells) {
    const std::size_t count = std::min(cells.size() - row, kChunkCells);
    chunks_.emplace_back().append(cells.subspan(row, count), count);
  }
}

Cell Cells::operator[](std::size_t row) const {
  const std::size_t place = first_ + row;
  return chunks_[place / kChunkCells].at(place % kChunkCells);
}

Cells Cells::without_numbers() const {
  Cells others;
  std::vector<Cell> run;
  std::size_t place = 0;
  for (const Chunk& chunk : chunks_) {
    run.clear();
    for (std::size_t n = 0; n < chunk.size && !chunk.has_numbers_alone; ++n) {
      if (const Cell cell = chunk.at(n); !cell.is_number() && place + n >= first_) {
        run.push_back(cell);
      }
    }
    others.append(run);
    place += kChunkCells;
  }
  return others;
}

std::size_t Cells::bytes() const {
  std::size_t sum = 0;
  for (const Chunk& chunk : chunks_) {
    sum += chunk.codes.capacity();
  }
  return sum;
}

void Cells::append(std::span<const Cell> cells) {
  while (!cells.empty()) {
    if (chunks_.empty() || chunks_.back().size == kChunkCells) {
      chunks_.emplace_back();
    }
    Chunk& last = chunks_.back();
    const std::size_t count = std::min(cells.size(), kChunkCells - last.size);
    // The first chunk doubles, since a table may have a few rows of very many columns.
    last.append(cells.first(count),
                chunks_.size() == 1 ? std::bit_ceil(last.size + count) : kChunkCells);
    cells = cells.subspan(count);
  }
}

void Cells::erase(std::span<const std::size_t> rows) {
  if (rows.size() == 1 && rows.front() == 0) {
    ++first_;
    return;
  }
  std::vector<Cell> kept;
  kept.reserve(size());
  for (std::size_t row = 0; row < size(); ++row) {
    if (!rows.empty() && rows.front() == row) {
      rows = rows.subspan(1);
    } else {
      kept.push_back((*this)[row]);
    }
  }
  *this = Cells(kept);
}

}  // namespace gradmill::table
