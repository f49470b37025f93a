#include "table/read/array_columns.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <span>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "table/read/source/names.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

/// A parsed NumPy dtype, such as "<f4".
struct ElementType {
  bool is_big_endian = false;
  char kind = 'f';
  std::size_t bytes = 0;
};

ElementType element_type_of(std::string_view dtype, const std::string& what) {
  const char kind = dtype.size() > 1 ? dtype[1] : '?';
  const std::size_t size =
      dtype.size() > 2 ? parse_integer<std::uint32_t>(dtype.substr(2)).value_or(0) : 0;
  const bool is_number = (kind == 'b' || kind == 'i' || kind == 'u' || (kind == 'f' && size > 1)) &&
                         std::has_single_bit(size) && size <= sizeof(double);
  if (!is_number && !((kind == 'U' || kind == 'S') && size > 0)) {
    throw invalid_input(
        what + " has " +
        (kind == 'O' ? "pickled objects" : "unsupported dtype " + formats::in_quotes(dtype)) +
        "; save it with astype(float) or astype(str)");
  }
  return {dtype[0] == '>', kind, kind == 'U' ? size * sizeof(char32_t) : size};
}

/// Decodes IEEE 754 binary16: 1 sign bit, 5 exponent bits and 10 fraction bits.
double from_half(std::uint64_t bits) {
  const auto exponent = static_cast<int>(bits >> 10U & 31U);
  const auto fraction = static_cast<double>(bits & 1023U);
  const double size = exponent == 31  ? HUGE_VAL
                      : exponent == 0 ? std::ldexp(fraction, -24)
                                      : std::ldexp(fraction + 1024, exponent - 25);
  return bits >> 15U == 0 ? size : -size;
}

/// Converts an integer, and keeps the digits that a double would lose.
Cell integer_cell(std::integral auto integer, Column& column, std::size_t row) {
  const auto number = static_cast<double>(integer);
  return std::abs(number) < kExactIntegerLimit && column.spellings.literals().size() == 0
             ? Cell::of_number(number)
             : column.parse(row, std::to_string(integer));
}

Cell number_at(const char* at, const ElementType& type, Column& column, std::size_t row) {
  std::uint64_t bits = 0;
  for (std::size_t n = 0; n < type.bytes; ++n) {
    bits = bits << 8U | static_cast<unsigned char>(at[type.is_big_endian ? n : type.bytes - 1 - n]);
  }
  if (type.kind == 'i') {
    const std::size_t unused = 64 - 8 * type.bytes;
    return integer_cell(static_cast<std::int64_t>(bits << unused) >> unused, column, row);
  }
  if (type.kind != 'f') {
    return integer_cell(bits, column, row);
  }
  const double value = type.bytes == sizeof(double) ? std::bit_cast<double>(bits)
                       : type.bytes == sizeof(float)
                           ? std::bit_cast<float>(static_cast<std::uint32_t>(bits))
                           : from_half(bits);
  return std::isfinite(value) ? Cell::of_number(value + 0.0) : Cell();
}

Cell string_at(const char* at, const ElementType& type, Column& column, std::size_t row) {
  std::string text(at, type.bytes);
  if (type.kind == 'U') {
    text = utf32_to_utf8(std::move(text), type.is_big_endian);
  }
  text.resize(std::min(text.find('\0'), text.size()));
  return column.parse(row, text);
}

/// Maps a column's position in a Fortran-order file to its index in C order.
std::size_t fortran_column(std::size_t index, const std::vector<std::uint64_t>& shape) {
  std::size_t column = 0;
  for (std::size_t axis = 1; axis < shape.size(); ++axis) {
    column = column * shape[axis] + index % shape[axis];
    index /= shape[axis];
  }
  return column;
}

/// Streams array elements in file order. Allocation follows the data actually read, not the row
/// count in the header, which may be corrupt.
class ArrayReader {
 public:
  ArrayReader(formats::NpyArray array, const ChunkSource& rest, const std::string& what)
      : type_(element_type_of(array.dtype, what)),
        array_(std::move(array)),
        rest_(rest),
        what_(what),
        bytes_expected_(formats::expected_data_bytes(array_, type_.bytes, what)),
        bytes_read_(array_.data().size()),
        bytes_consumed_(array_.header_bytes) {}

  std::vector<Column> read() {
    if (array_.shape.empty() || bytes_expected_ == 0) {
      check_end();
      throw invalid_input(what_ + " has no rows");
    }
    std::vector<Column> columns =
        numbered_columns(bytes_expected_ / type_.bytes / array_.shape.front(), what_);
    for (Column& column : columns) {
      column.spellings.record_exact(0);
    }
    if (array_.is_fortran_order) {
      for (std::size_t index = 0; index < columns.size(); ++index) {
        read_rows({&columns[fortran_column(index, array_.shape)], 1});
      }
    } else {
      read_rows(columns);
    }
    check_end();
    return columns;
  }

 private:
  /// Reads all rows of `columns`, whose elements are interleaved in the file.
  void read_rows(std::span<Column> columns) {
    constexpr std::size_t kRowsAtOnce = 128;  // Small enough to stay cached across columns.
    const bool has_strings = type_.kind == 'U' || type_.kind == 'S';
    const std::size_t row_bytes = columns.size() * type_.bytes;
    std::vector<Cell> run;
    for (std::size_t left = array_.shape.front(); left > 0; left -= run.size()) {
      run.resize(std::min(left, kRowsAtOnce));
      const std::size_t first = array_.shape.front() - left;
      const char* const block = take(run.size() * row_bytes);
      for (std::size_t n = 0; n < columns.size(); ++n) {
        for (std::size_t row = 0; row < run.size(); ++row) {
          const char* const at = block + row * row_bytes + n * type_.bytes;
          run[row] = has_strings ? string_at(at, type_, columns[n], first + row)
                                 : number_at(at, type_, columns[n], first + row);
        }
        columns[n].cells.append(run);
      }
    }
  }

  /// Consumes `bytes` bytes, which stay valid until the next call. Throws if the file is truncated.
  const char* take(std::size_t bytes) {
    while (array_.bytes.size() - bytes_consumed_ < bytes) {
      if (!read_more()) {
        formats::check_data_bytes(bytes_read_, bytes_expected_, what_);
      }
    }
    return array_.bytes.data() + std::exchange(bytes_consumed_, bytes_consumed_ + bytes);
  }

  bool read_more() {
    array_.bytes.erase(0, std::exchange(bytes_consumed_, 0));
    const std::size_t before = array_.bytes.size();
    const bool has_more = rest_(array_.bytes);
    bytes_read_ += array_.bytes.size() - before;
    return has_more;
  }

  void check_end() {
    while (read_more()) {
      bytes_consumed_ = array_.bytes.size();
    }
    formats::check_data_bytes(bytes_read_, bytes_expected_, what_);
  }

  ElementType type_;
  formats::NpyArray array_;  // array_.bytes is a sliding window over the file.
  const ChunkSource& rest_;
  const std::string& what_;
  std::uint64_t bytes_expected_;  // Data bytes implied by the shape.
  std::uint64_t bytes_read_;      // Data bytes read so far.
  std::size_t bytes_consumed_;    // Bytes of the window already consumed.
};

}  // namespace

std::vector<Column> columns_of_array(formats::NpyArray array,
                                     const ChunkSource& rest,
                                     const std::string& what) {
  return ArrayReader(std::move(array), rest, what).read();
}

}  // namespace gradmill::table
