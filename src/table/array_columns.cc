#include "table/array_columns.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>

#include "base/error.h"
#include "base/number.h"
#include "formats/text.h"
#include "table/cell_text.h"
#include "table/names.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

/// A dtype of NumPy, such as "<f4".
struct ElementType {
  bool is_big_endian = false;
  char kind = 'f';
  std::size_t bytes = 0;
};

ElementType element_type_of(const std::string& dtype, const std::string& what) {
  const char kind = dtype.size() > 1 ? dtype[1] : '?';
  const std::size_t size =
      dtype.size() > 2 ? parse_integer<std::uint32_t>(dtype.substr(2)).value_or(0) : 0;
  const bool is_number = (kind == 'b' || kind == 'i' || kind == 'u' || (kind == 'f' && size > 1)) &&
                         std::has_single_bit(size) && size <= sizeof(double);
  if (!is_number && !((kind == 'U' || kind == 'S') && size > 0)) {
    throw invalid_input(
        what + " has " +
        (kind == 'O' ? "pickled objects" : "the dtype " + formats::in_quotes(dtype)) +
        "; save it with astype(float) or astype(str)");
  }
  return {dtype[0] == '>', kind, kind == 'U' ? size * sizeof(char32_t) : size};
}

/// IEEE 754's binary16 has a sign, 5 bits of exponent and 10 of fraction.
double from_half(std::uint64_t bits) {
  const auto exponent = static_cast<int>(bits >> 10U & 31U);
  const auto fraction = static_cast<double>(bits & 1023U);
  const double size = exponent == 31  ? HUGE_VAL
                      : exponent == 0 ? std::ldexp(fraction, -24)
                                      : std::ldexp(fraction + 1024, exponent - 25);
  return bits >> 15U == 0 ? size : -size;
}

Cell number_at(const char* at, const ElementType& type) {
  std::uint64_t bits = 0;
  for (std::size_t n = 0; n < type.bytes; ++n) {
    bits = bits << 8U | static_cast<unsigned char>(at[type.is_big_endian ? n : type.bytes - 1 - n]);
  }
  if (type.kind == 'i') {
    const std::size_t unused = 64 - 8 * type.bytes;
    return Cell::of_number(
        static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused));
  }
  if (type.kind != 'f') {
    return Cell::of_number(static_cast<double>(bits));
  }
  const double value = type.bytes == sizeof(double) ? std::bit_cast<double>(bits)
                       : type.bytes == sizeof(float)
                           ? std::bit_cast<float>(static_cast<std::uint32_t>(bits))
                           : from_half(bits);
  return std::isfinite(value) ? Cell::of_number(value + 0.0) : Cell();
}

Cell string_at(const char* at, const ElementType& type, TextPool& texts) {
  std::string text(at, type.bytes);
  if (type.kind == 'U') {
    text = utf32_in_utf8(std::move(text), type.is_big_endian);
  }
  text.resize(std::min(text.find('\0'), text.size()));
  return cell_of(text, '.', texts);
}

/// The place of a column among those of an array in Fortran order, where first axes run fastest.
std::size_t fortran_place(std::size_t column, const std::vector<std::uint64_t>& shape) {
  std::size_t place = 0;
  for (std::size_t axis = shape.size() - 1; axis > 0; --axis) {
    place = place * shape[axis] + column % shape[axis];
    column /= shape[axis];
  }
  return place;
}

}  // namespace

std::vector<Column> columns_of_array(const formats::NpyArray& array, const std::string& what) {
  const ElementType type = element_type_of(array.dtype, what);
  formats::check_elements(array, type.bytes, what);
  const std::string_view data = array.data();
  if (array.shape.empty() || data.empty()) {
    throw invalid_input(what + " has no rows");
  }
  const std::size_t rows = array.shape.front();
  std::vector<Column> columns = numbered_columns(data.size() / type.bytes / rows, what);
  const std::size_t stride = array.is_fortran_order ? 1 : columns.size();
  const bool has_strings = type.kind == 'U' || type.kind == 'S';
  constexpr std::size_t kRowsAtOnce = 256;  // They stay in the cache from column to column.
  for (std::size_t begin = 0; begin < rows; begin += kRowsAtOnce) {
    const std::size_t end = std::min(begin + kRowsAtOnce, rows);
    for (std::size_t n = 0; n < columns.size(); ++n) {
      Column& column = columns[n];
      column.cells.reserve(rows);
      column.cells.resize(end);
      const std::size_t first = array.is_fortran_order ? fortran_place(n, array.shape) * rows : n;
      for (std::size_t row = begin; row < end; ++row) {
        const char* const at = data.data() + (first + row * stride) * type.bytes;
        column.cells[row] = has_strings ? string_at(at, type, column.texts) : number_at(at, type);
      }
    }
  }
  return columns;
}

}  // namespace gradmill::table
