#include "table/cells.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <string>
#include <type_traits>
#include <utility>

#include "base/binary_codec.h"
#include "base/spilled_bytes.h"

// A codec can represent a cell if encoding and decoding it gives identical bits. Every stored cell
// is checked this way, so losslessness does not depend on an analysis of rounding errors.

namespace gradmill::table {
namespace {

// Text cells follow this value.
constexpr auto kMissingBits = std::bit_cast<std::uint64_t>(Cell());

/// Decodes a cell. Signed codes are fixed-point decimals, with the lowest quarter of the range
/// reserved for the missing value and string indices. Unsigned bytes reserve nothing, because
/// pixels need all 256 values. Floats use NaN for the missing value.
template <class Code>
[[gnu::always_inline]] inline Cell decode_cell(Code code, double scale) {
  if constexpr (std::is_integral_v<Code> && std::is_signed_v<Code>) {
    constexpr Code kMinCode = std::numeric_limits<Code>::min();
    return code < kMinCode / 2
               ? std::bit_cast<Cell>(kMissingBits + static_cast<std::uint64_t>(code - kMinCode))
               : Cell::of_number(code / scale);
  } else if constexpr (std::is_same_v<Code, Cell>) {
    return code;
  } else {
    return std::bit_cast<Cell>(static_cast<double>(code));
  }
}

template <class Code>
[[gnu::always_inline]] inline Code encode_cell(Cell cell, double scale) {
  // Adding this constant leaves the nearest integer in the low bits. Unlike a cast, the addition is
  // defined for every double.
  constexpr double kRounder = 0x1.8p52;
  using Limits = std::numeric_limits<Code>;
  if constexpr (std::is_same_v<Code, Cell>) {
    return cell;
  } else if constexpr (std::is_same_v<Code, float>) {
    // Avoid subnormal floats: a thread in denormals-are-zero mode would decode them as 0.
    const double size = std::abs(cell.number());
    return size > Limits::max() || size < Limits::min() ? 0 : static_cast<float>(cell.number());
  } else if constexpr (std::is_unsigned_v<Code>) {
    return static_cast<Code>(std::bit_cast<std::uint64_t>(cell.number() + kRounder));
  } else {
    return static_cast<Code>(
        cell.is_number() ? std::bit_cast<std::uint64_t>(cell.number() * scale + kRounder)
                         : std::bit_cast<std::uint64_t>(cell) - kMissingBits + Limits::max() + 1);
  }
}

template <class Code>
[[gnu::always_inline]] inline Cell unpack(const char* codes, std::size_t n, double scale) {
  Code code{};
  std::memcpy(&code, codes + n * sizeof(Code), sizeof(Code));
  return decode_cell(code, scale);
}

struct Packed {
  std::size_t cells = 0;
  bool are_numbers = true;
};

/// Encodes cells, stopping at the first cell that `Code` cannot represent exactly.
template <class Code>
Packed pack(char* codes, std::span<const Cell> cells, double scale) {
  Packed packed;
  for (const Cell cell : cells) {
    const Code code = encode_cell<Code>(cell, scale);
    if (decode_cell(code, scale) != cell) {
      break;
    }
    std::memcpy(codes + packed.cells++ * sizeof(Code), &code, sizeof(Code));
    if (!std::is_unsigned_v<Code> && !cell.is_number()) {
      packed.are_numbers = false;
    }
  }
  return packed;
}

struct CellCodec {
  std::size_t bytes = 0;  ///< Size of one encoded cell.
  double scale = 1;       ///< Fixed-point scale: 10 to the power of the number of decimal places.
  bool is_integral = false;
  Packed (*pack)(char*, std::span<const Cell>, double) = nullptr;
  Cell (*unpack)(const char*, std::size_t, double) = nullptr;

  [[nodiscard]] bool can_represent(Cell cell) const {
    std::array<char, sizeof(Cell)> code{};
    return pack(code.data(), {&cell, 1}, scale).cells == 1;
  }
};

template <class Code>
constexpr CellCodec make_codec(double scale = 1) {
  return {sizeof(Code), scale, std::is_integral_v<Code>, pack<Code>, unpack<Code>};
}

/// All codecs, narrowest first. The last codec can represent any cell.
constexpr std::array kCodecs = {
    make_codec<std::uint8_t>(),    make_codec<std::int8_t>(),     make_codec<std::int8_t>(1e1),
    make_codec<std::int8_t>(1e2),  make_codec<std::int16_t>(),    make_codec<std::int16_t>(1e1),
    make_codec<std::int16_t>(1e2), make_codec<std::int16_t>(1e3), make_codec<std::int16_t>(1e4),
    make_codec<std::int32_t>(),    make_codec<std::int32_t>(1e1), make_codec<std::int32_t>(1e2),
    make_codec<std::int32_t>(1e3), make_codec<std::int32_t>(1e4), make_codec<std::int32_t>(1e5),
    make_codec<std::int32_t>(1e6), make_codec<std::int32_t>(1e7), make_codec<std::int32_t>(1e8),
    make_codec<std::int32_t>(1e9), make_codec<float>(),           make_codec<Cell>(),
};

}  // namespace

[[gnu::always_inline]] inline Cell Cells::Chunk::at(std::size_t n) const {
  // Bytes are decoded inline because an indirect call would cost more than the decoding.
  return codec == 0 ? unpack<std::uint8_t>(data(), n, 1)
                    : kCodecs[codec].unpack(data(), n, kCodecs[codec].scale);
}

void Cells::Chunk::seal() {
  constexpr std::size_t kSealedBytesMin = 1024;  // Smaller chunks are not worth a system call.
  if (codes.size() >= kSealedBytesMin) {
    const SharedBytes bytes = share_or_spill(std::string(codes.data(), codes.size()));
    sealed = {bytes, bytes->data()};
    codes = std::vector<char>();
  }
}

std::size_t Cells::Chunk::append_while_exact(std::span<const Cell> cells, std::size_t capacity) {
  const CellCodec& current = kCodecs[codec];
  codes.reserve(capacity * current.bytes);
  codes.resize((size + cells.size()) * current.bytes);
  const Packed packed = current.pack(codes.data() + size * current.bytes, cells, current.scale);
  size += static_cast<std::uint32_t>(packed.cells);
  is_all_numeric = is_all_numeric && packed.are_numbers;
  return packed.cells;
}

void Cells::Chunk::append(std::span<const Cell> cells, std::size_t capacity) {
  if (sealed != nullptr) {
    codes.assign(sealed.get(), sealed.get() + size * kCodecs[codec].bytes);
    sealed.reset();
  }
  cells = cells.subspan(append_while_exact(cells, capacity));
  if (cells.empty()) {
    return;
  }
  std::vector<Cell> all(size + cells.size());
  for (std::size_t n = 0; n < all.size(); ++n) {
    all[n] = n < size ? at(n) : cells[n - size];
  }
  // Every earlier codec has already failed on one of these cells, so only search forwards.
  do {
    while (!kCodecs[codec].can_represent(all[size])) {
      ++codec;
    }
    size = 0;
    codes = std::vector<char>();
  } while (append_while_exact(all, capacity) < all.size());
}

Cells::Cells(std::span<const Cell> cells) {
  for (std::size_t row = 0; row < cells.size(); row += kChunkCells) {
    const std::size_t count = std::min(cells.size() - row, kChunkCells);
    chunks_.emplace_back().append(cells.subspan(row, count), count);
    chunks_.back().seal();
  }
}

Cell Cells::operator[](std::size_t row) const {
  const std::size_t index = first_ + row;
  return chunks_[index / kChunkCells].at(index % kChunkCells);
}

Cells Cells::without_numbers() const {
  Cells others;
  std::vector<Cell> run;
  std::size_t index = 0;
  for (const Chunk& chunk : chunks_) {
    run.clear();
    for (std::size_t n = 0; n < chunk.size && !chunk.is_all_numeric; ++n) {
      if (const Cell cell = chunk.at(n); !cell.is_number() && index + n >= first_) {
        run.push_back(cell);
      }
    }
    others.append(run);
    index += kChunkCells;
  }
  return others;
}

bool Cells::has_only_small_integers() const {
  return std::ranges::all_of(chunks_, [](const Chunk& chunk) {
    return kCodecs[chunk.codec].is_integral && kCodecs[chunk.codec].scale == 1;
  });
}

std::size_t Cells::bytes() const {
  std::size_t sum = 0;
  for (const Chunk& chunk : chunks_) {
    sum +=
        chunk.sealed == nullptr ? chunk.codes.capacity() : chunk.size * kCodecs[chunk.codec].bytes;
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
    // The first chunk grows by doubling, so that short, very wide tables do not waste memory.
    last.append(cells.first(count),
                chunks_.size() == 1 ? std::bit_ceil(last.size + count) : kChunkCells);
    if (last.size == kChunkCells) {
      last.seal();
    }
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

void Cells::write(BinaryWriter& writer) const {
  writer.write(std::uint64_t{first_});
  writer.write(std::uint64_t{first_ + size()});
  for (const Chunk& chunk : chunks_) {
    writer.write(chunk.codec);
    writer.bytes.append(chunk.data(), chunk.size * kCodecs[chunk.codec].bytes);
  }
}

Cells Cells::read(BinaryReader& reader, std::size_t texts) {
  Cells cells;
  cells.first_ = reader.next<std::uint64_t>();
  std::uint64_t left = reader.next<std::uint64_t>();
  BinaryReader::require(cells.first_ <= left);
  for (; left > 0; left -= cells.chunks_.back().size) {
    Chunk& chunk = cells.chunks_.emplace_back();
    chunk.size = static_cast<std::uint32_t>(std::min<std::uint64_t>(left, kChunkCells));
    reader.read(chunk.codec);
    BinaryReader::require(chunk.codec < kCodecs.size());
    const std::string_view codes = reader.take(chunk.size * kCodecs[chunk.codec].bytes);
    chunk.codes.assign(codes.begin(), codes.end());
    for (std::size_t n = 0; n < chunk.size && chunk.codec > 0; ++n) {  // Any byte is a number.
      const Cell cell = chunk.at(n);
      chunk.is_all_numeric = chunk.is_all_numeric && cell.is_number();
      BinaryReader::require(cell.is_text() ? cell.text() < texts
                                           : cell.is_missing() || std::isfinite(cell.number()));
    }
    chunk.seal();
  }
  return cells;
}

}  // namespace gradmill::table
