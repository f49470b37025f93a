#include "table/read/formats/parquet_footer.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <memory>
#include <string>

#include <thrift/protocol/TCompactProtocol.h>
#include <thrift/transport/TBufferTransports.h>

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

namespace thrift = apache::thrift::protocol;
using apache::thrift::transport::TMemoryBuffer;

/// Copies a file's metadata value by value, and so keeps the fields that gradmill does not know.
class MetadataCopier {
 public:
  /// Is called after each integer and each struct, whose `number` is 0. Returns the integer to
  /// write.
  using Visitor = std::function<std::uint64_t(std::uint64_t path, std::uint64_t number)>;

  /// The encoded elements of the list of row groups.
  struct RowGroups {
    std::uint32_t count = 0;
    std::string bytes{};
  };

  /// The copy has the row groups `replacement`, unless that is null.
  MetadataCopier(std::string_view metadata, Visitor visit, const RowGroups* replacement = nullptr)
      : in_(observe(metadata), length_of(metadata), length_of(metadata)),
        visit_(std::move(visit)),
        replacement_(replacement) {
    try {
      copy(thrift::T_STRUCT, 0, 0);
    } catch (const apache::thrift::TException&) {
      require_valid_footer(false);
    }
  }

  [[nodiscard]] std::string copied() const { return buffer_->getBufferAsString(); }
  [[nodiscard]] const RowGroups& row_groups() const { return row_groups_; }

 private:
  using Protocol = thrift::TCompactProtocolT<TMemoryBuffer>;
  static constexpr std::size_t kDepthMax = 32;

  static std::int32_t length_of(std::string_view bytes) {
    require_valid_footer(!bytes.empty() && bytes.size() <= INT32_MAX);
    return static_cast<std::int32_t>(bytes.size());
  }

  static std::shared_ptr<apache::thrift::TConfiguration> any_length() {
    return std::make_shared<apache::thrift::TConfiguration>(INT32_MAX);
  }

  static std::shared_ptr<TMemoryBuffer> observe(std::string_view bytes) {
    auto* const data = reinterpret_cast<std::uint8_t*>(const_cast<char*>(bytes.data()));
    return std::make_shared<TMemoryBuffer>(
        data, length_of(bytes), TMemoryBuffer::OBSERVE, any_length());
  }

  template <class T>
  void copy_as_it_is(std::uint32_t (Protocol::*read)(T&), auto write) {
    T value{};
    (in_.*read)(value);
    (out_.*write)(value);
  }

  template <class T>
  void copy_integer(std::uint32_t (Protocol::*read)(T&), auto write, std::uint64_t path) {
    T value = 0;
    (in_.*read)(value);
    (out_.*write)(value < 0 ? value
                            : static_cast<T>(visit_(path, static_cast<std::uint64_t>(value))));
  }

  void copy(thrift::TType type, std::uint64_t path, std::size_t depth) {
    require_valid_footer(depth < kDepthMax);
    if (depth > sizeof path) {
      path = UINT64_MAX;  // It has overflowed.
    }
    switch (type) {
      case thrift::T_BOOL:
        return copy_as_it_is<bool>(&Protocol::readBool, &Protocol::writeBool);
      case thrift::T_BYTE:
        return copy_as_it_is(&Protocol::readByte, &Protocol::writeByte);
      case thrift::T_DOUBLE:
        return copy_as_it_is(&Protocol::readDouble, &Protocol::writeDouble);
      case thrift::T_STRING:
        return copy_as_it_is(&Protocol::readBinary, &Protocol::writeBinary);
      case thrift::T_I16:
        return copy_integer(&Protocol::readI16, &Protocol::writeI16, path);
      case thrift::T_I32:
        return copy_integer(&Protocol::readI32, &Protocol::writeI32, path);
      case thrift::T_I64:
        return copy_integer(&Protocol::readI64, &Protocol::writeI64, path);
      case thrift::T_LIST:
        return copy_list(path, depth);
      default:
        require_valid_footer(type == thrift::T_STRUCT);
        return copy_struct(path, depth);
    }
  }

  void copy_list(std::uint64_t path, std::size_t depth) {
    if (path == kRowGroupList && replacement_ != nullptr) {
      in_.skip(thrift::T_LIST);
      out_.writeListBegin(thrift::T_STRUCT, replacement_->count);
      buffer_->write(reinterpret_cast<const std::uint8_t*>(replacement_->bytes.data()),
                     static_cast<std::uint32_t>(replacement_->bytes.size()));
      return;
    }
    thrift::TType type{};
    std::uint32_t count = 0;
    in_.readListBegin(type, count);
    out_.writeListBegin(type, count);
    const std::uint32_t begin = buffer_->available_read();
    for (std::uint32_t n = 0; n < count; ++n) {
      copy(type, path << 8U, depth + 1);
    }
    if (path == kRowGroupList && row_groups_.count == 0 && count > 0) {
      row_groups_ = {count, copied().substr(begin)};
    }
  }

  void copy_struct(std::uint64_t path, std::size_t depth) {
    std::string name;
    thrift::TType type{};
    std::int16_t id = 0;
    in_.readStructBegin(name);
    out_.writeStructBegin("");
    for (in_.readFieldBegin(name, type, id); type != thrift::T_STOP;
         in_.readFieldBegin(name, type, id)) {
      out_.writeFieldBegin("", type, id);
      copy(type,
           path << 8U | std::min<std::uint64_t>(static_cast<std::uint16_t>(id), 0xFF),
           depth + 1);
    }
    in_.readStructEnd();
    out_.writeFieldStop();
    out_.writeStructEnd();
    visit_(path, 0);
  }

  Protocol in_;
  const std::shared_ptr<TMemoryBuffer> buffer_ = std::make_shared<TMemoryBuffer>(any_length());
  Protocol out_{buffer_};
  const Visitor visit_;
  const RowGroups* const replacement_;
  RowGroups row_groups_;
};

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
  const MetadataCopier reader(footer, [&](std::uint64_t path, std::uint64_t number) {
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
    return number;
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
  MetadataCopier::RowGroups groups;
  std::uint64_t rows = 0;
  std::uint64_t shift = 0;
  const auto relocate = [&](std::uint64_t path, std::uint64_t number) -> std::uint64_t {
    groups.count += path == kRowGroup ? 1 : 0;
    rows += path == kGroupRows ? number : 0;
    if (path == kGroupOffset || path == kColumnOffset || path == kDataPageOffset ||
        path == kDictionaryOffset) {
      return number == 0 ? 0 : number + shift;
    }
    return path == kGroupOrdinal ? groups.count % 0x8000 : number;
  };
  for (const auto& [page_bytes, of_part] : parts) {
    metadata = of_part;
    groups.bytes += MetadataCopier(metadata, relocate).row_groups().bytes;
    shift += page_bytes;
  }
  const auto count_rows = [&](std::uint64_t path, std::uint64_t number) {
    return path == kFileRows ? rows : number;
  };
  const std::string joined = MetadataCopier(metadata, count_rows, &groups).copied();
  const auto size = static_cast<std::uint32_t>(joined.size());
  return joined +
         std::string(reinterpret_cast<const char*>(&size), sizeof size).append(kParquetMagic);
}

}  // namespace gradmill::table
