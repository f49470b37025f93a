#include "table/read/formats/parquet_footer.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <string>

#include "base/error.h"

namespace gradmill::table {
namespace {

// The paths of fields in parquet.thrift, with one byte per field ID. List elements add a zero byte.
constexpr std::uint64_t kFileRows = 0x03;
constexpr std::uint64_t kRowGroupList = 0x04;
constexpr std::uint64_t kRowGroup = 0x0400;
constexpr std::uint64_t kGroupBytes = 0x0400'02;
constexpr std::uint64_t kGroupRows = 0x0400'03;
constexpr std::uint64_t kGroupOffset = 0x0400'05;
constexpr std::uint64_t kGroupOrdinal = 0x0400'07;
constexpr std::uint64_t kColumnChunk = 0x0400'0100;
constexpr std::uint64_t kColumnOffset = 0x0400'0100'02;
constexpr std::uint64_t kColumnBytes = 0x0400'0100'03'07;
constexpr std::uint64_t kDataPageOffset = 0x0400'0100'03'09;
constexpr std::uint64_t kDictionaryOffset = 0x0400'0100'03'0B;

void require_valid_footer(bool condition) {
  if (!condition) {
    throw invalid_input("is truncated or corrupt; copy or export it again");
  }
}

/// Visits the values of a struct in Thrift's compact protocol, each after those inside it. This
/// library does not link Thrift.
class CompactWalker {
 public:
  /// `number` is the value of a non-negative integer, and `bytes` the encoding of any value.
  using Visitor =
      std::function<void(std::uint64_t path, std::uint64_t number, std::string_view bytes)>;

  static void walk(std::string_view bytes, const Visitor& visit) {
    CompactWalker(bytes, visit).value(kStruct, 0, 0);
  }

 private:
  enum Type : unsigned {
    kFalse = 2,
    kByte,
    kI16,
    kI32,
    kI64,
    kDouble,
    kBinary,
    kList,
    kStruct = 12
  };

  CompactWalker(std::string_view bytes, const Visitor& visit) : rest_(bytes), visit_(visit) {}

  const char* skip(std::uint64_t count) {
    require_valid_footer(count <= rest_.size());
    rest_.remove_prefix(count);
    return rest_.data() - count;
  }
  unsigned byte() { return static_cast<unsigned char>(*skip(1)); }
  std::uint64_t varint() {
    std::uint64_t number = 0;
    for (unsigned shift = 0, next = 0x80; next >= 0x80; shift += 7) {
      require_valid_footer(shift < 64);
      next = byte();
      number |= std::uint64_t{next & 0x7FU} << shift;
    }
    return number;
  }

  // NOLINTNEXTLINE(misc-no-recursion): the depth is bounded
  void value(unsigned type, std::uint64_t path, std::size_t depth) {
    require_valid_footer(depth < 32);
    const char* const begin = rest_.data();
    std::uint64_t number = 0;
    if (type >= kI16 && type <= kI64) {
      number = varint() / 2;  // Zigzag encoding.
    } else if (type == kByte || type == kDouble || type == kBinary) {
      skip(type == kByte ? 1 : type == kDouble ? sizeof(double) : varint());
    } else if (type == kList) {
      const unsigned header = byte();
      for (std::uint64_t left = header / 16 == 15 ? varint() : header / 16; left > 0; --left) {
        value(std::max<unsigned>(header % 16, kByte), path << 8U, depth + 1);
      }
    } else if (type == kStruct) {
      std::uint64_t id = 0;
      for (unsigned header = byte(); header != 0; header = byte()) {
        id = header < 16 ? varint() / 2 : id + header / 16;
        value(header % 16, path << 8U | std::min<std::uint64_t>(id, 0xFF), depth + 1);
      }
    } else {
      require_valid_footer(type <= kFalse);
    }
    if (depth <= sizeof path) {
      visit_(path, number, {begin, rest_.data()});
    }
  }

  std::string_view rest_;
  const Visitor& visit_;
};

std::string compact_varint(std::uint64_t number) {
  std::string bytes;
  for (; number >= 0x80; number >>= 7U) {
    bytes += static_cast<char>(number | 0x80U);
  }
  return bytes + static_cast<char>(number);
}

/// Copies a struct with the values that `replace` returns, which must not contain each other.
std::string with_replaced_values(
    std::string_view metadata,
    const std::function<std::optional<std::string>(std::uint64_t path, std::uint64_t number)>&
        replace) {
  std::string copy;
  const char* copied = metadata.data();
  CompactWalker::walk(metadata,
                      [&](std::uint64_t path, std::uint64_t number, std::string_view old) {
                        if (const std::optional<std::string> bytes = replace(path, number)) {
                          copy.append(copied, old.data()).append(*bytes);
                          copied = old.data() + old.size();
                        }
                      });
  return copy.append(copied, metadata.data() + metadata.size());
}

}  // namespace

std::optional<std::uint64_t> parquet_footer_bytes(std::string_view trailer) {
  if (trailer.size() != kParquetTrailerBytes || !trailer.ends_with(kParquetMagic)) {
    return std::nullopt;
  }
  std::uint32_t bytes = 0;
  std::memcpy(&bytes, trailer.data(), sizeof bytes);
  return bytes + kParquetTrailerBytes;
}

std::vector<ParquetRowGroup> parquet_row_groups(std::string_view footer) {
  std::vector<ParquetRowGroup> groups;
  ParquetRowGroup group;
  std::uint64_t offset = INT64_MAX;
  std::uint64_t bytes = 0;
  CompactWalker::walk(footer, [&](std::uint64_t path, std::uint64_t number, std::string_view) {
    if ((path == kDataPageOffset || path == kDictionaryOffset) && number > 0) {
      offset = std::min(offset, number);
    } else if (path == kColumnBytes) {
      bytes = number;
    } else if (path == kColumnChunk) {
      ++group.columns;
      group.begin = std::min(group.begin, offset);
      group.end = std::max(group.end, offset + bytes);
      offset = INT64_MAX;
    } else if (path == kGroupBytes) {
      group.uncompressed_bytes = number;
    } else if (path == kGroupRows) {
      group.rows = number;
    } else if (path == kRowGroup) {
      require_valid_footer(group.rows <= UINT32_MAX);
      if (group.rows > 0) {
        groups.push_back(group);
      }
      group = {};
    }
  });
  return groups;
}

ParquetBody ParquetBody::of(std::string_view file) {
  require_valid_footer(file.size() > kParquetMagic.size() + kParquetTrailerBytes);
  file.remove_prefix(kParquetMagic.size());
  const std::uint64_t footer =
      parquet_footer_bytes(file.substr(file.size() - kParquetTrailerBytes)).value_or(UINT64_MAX);
  require_valid_footer(footer <= file.size());
  return {file.substr(0, file.size() - footer),
          file.substr(file.size() - footer, footer - kParquetTrailerBytes)};
}

std::string joined_parquet_footer(std::span<const std::pair<std::uint64_t, std::string>> parts) {
  std::string_view metadata;
  std::string groups;
  std::uint64_t group_count = 0;
  std::uint64_t rows = 0;
  std::uint64_t shift = 0;
  const auto relocate = [&](std::uint64_t path,
                            std::uint64_t number) -> std::optional<std::string> {
    group_count += path == kRowGroup ? 1 : 0;
    rows += path == kGroupRows ? number : 0;
    if (path == kGroupOffset || path == kColumnOffset || path == kDataPageOffset ||
        path == kDictionaryOffset) {
      return compact_varint(number == 0 ? 0 : 2 * (number + shift));
    }
    return path == kGroupOrdinal ? std::optional(compact_varint(2 * (group_count % 0x8000)))
                                 : std::nullopt;
  };
  for (const auto& [page_bytes, of_part] : parts) {
    metadata = of_part;
    CompactWalker::walk(with_replaced_values(metadata, relocate),
                        [&](std::uint64_t path, std::uint64_t, std::string_view bytes) {
                          groups += path == kRowGroup ? bytes : "";
                        });
    shift += page_bytes;
  }
  const std::string joined = with_replaced_values(metadata, [&](std::uint64_t path, std::uint64_t) {
    constexpr char kLongListOfStructs = '\xFC';
    return path == kRowGroupList
               ? std::optional(kLongListOfStructs + compact_varint(group_count) + groups)
           : path == kFileRows ? std::optional(compact_varint(2 * rows))
                               : std::nullopt;
  });
  const auto size = static_cast<std::uint32_t>(joined.size());
  return joined +
         std::string(reinterpret_cast<const char*>(&size), sizeof size).append(kParquetMagic);
}

}  // namespace gradmill::table
