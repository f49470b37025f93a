#include "wire/json.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>
#include <thrift/transport/TBufferTransports.h>

#include "base/error.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "base/utc_time.h"

namespace gradmill::wire {
namespace {

using apache::thrift::protocol::TProtocol;
using apache::thrift::protocol::TType;
using nlohmann::ordered_json;
using Kind = TypeDescription::Kind;

constexpr std::string_view kDigits = "0123456789abcdef";

std::string hex_of(const std::string& bytes) {
  std::string text;
  text.reserve(2 * bytes.size());
  for (const char character : bytes) {
    const auto byte = static_cast<unsigned char>(character);
    text += kDigits[byte >> 4U];
    text += kDigits[byte & 15U];
  }
  return text;
}

/// Returns the Thrift type tag.
TType mark_of(const TypeDescription& type) {
  using namespace apache::thrift::protocol;  // NOLINT(google-build-using-namespace)
  switch (type.kind) {
    case Kind::kBool:
      return T_BOOL;
    case Kind::kInteger:
      return type.bits == 8 ? T_BYTE : type.bits == 16 ? T_I16 : type.bits == 32 ? T_I32 : T_I64;
    case Kind::kDouble:
      return T_DOUBLE;
    case Kind::kText:
    case Kind::kBytes:
    case Kind::kJson:
      return T_STRING;
    case Kind::kTime:
      return T_I64;
    case Kind::kEnum:
      return T_I32;
    case Kind::kStruct:
      return T_STRUCT;
    case Kind::kList:
      return T_LIST;
    case Kind::kMap:
      return T_MAP;
  }
  return T_STOP;
}

/// Converts a serialised struct to JSON. The input is trusted to match the IDL.
class Writer {
 public:
  explicit Writer(TProtocol& from) : from_(from) {}

  ordered_json structure(const StructDescription& structure) {
    ordered_json object = ordered_json::object();
    for (const FieldDescription& field : structure.fields) {
      object[field.name] = nullptr;
    }
    std::string name;
    from_.readStructBegin(name);
    for (;;) {
      TType mark{};
      std::int16_t id = 0;
      from_.readFieldBegin(name, mark, id);
      if (mark == apache::thrift::protocol::T_STOP) {
        break;
      }
      const FieldDescription& field = *structure.find(id);
      field_ = &field;
      object[field.name] = value(field.type);
      from_.readFieldEnd();
    }
    from_.readStructEnd();
    return object;
  }

 private:
  ordered_json value(const TypeDescription& type) {
    switch (type.kind) {
      case Kind::kBool:
        return read<bool>(&TProtocol::readBool);
      case Kind::kInteger:
        return integer(type.bits);
      case Kind::kDouble:
        return number();
      case Kind::kText:
        return read<std::string>(&TProtocol::readString);
      case Kind::kBytes:
        return hex_of(read<std::string>(&TProtocol::readBinary));
      case Kind::kJson: {
        const auto text = read<std::string>(&TProtocol::readString);
        return text.empty() ? ordered_json::object() : parse_ordered_json(text);
      }
      case Kind::kTime: {
        const std::int64_t ms = integer(64);
        return ms == 0 ? ordered_json() : ordered_json(utc_time_text(ms));
      }
      case Kind::kEnum:
        return word(*type.words);
      case Kind::kStruct:
        return structure(*type.structure);
      case Kind::kList:
        return list(*type.element);
      case Kind::kMap:
        return map(*type.element);
    }
    return nullptr;
  }

  template <class Value>
  Value read(std::uint32_t (TProtocol::*call)(Value&)) {
    Value value{};
    (from_.*call)(value);
    return value;
  }

  std::int64_t integer(std::uint8_t bits) {
    return bits == 8    ? read<std::int8_t>(&TProtocol::readByte)
           : bits == 16 ? read<std::int16_t>(&TProtocol::readI16)
           : bits == 32 ? read<std::int32_t>(&TProtocol::readI32)
                        : read<std::int64_t>(&TProtocol::readI64);
  }

  double number() {
    const auto value = read<double>(&TProtocol::readDouble);
    if (!std::isfinite(value)) {
      throw Error(ErrorCode::kUnreachable,
                  "the response field " + field_->name + " is not a finite number");
    }
    return value;
  }

  ordered_json word(const EnumNames& words) {
    const auto value = read<std::int32_t>(&TProtocol::readI32);
    const auto found = words.find(value);
    if (found == words.end() && value != 0) {
      throw Error(
          ErrorCode::kUnreachable,
          "the response field " + field_->name + " has the unknown value " + std::to_string(value));
    }
    return found == words.end() ? ordered_json() : ordered_json(found->second);
  }

  ordered_json list(const TypeDescription& element) {
    TType mark{};
    std::uint32_t size = 0;
    from_.readListBegin(mark, size);
    ordered_json array = ordered_json::array();
    for (; size > 0; --size) {
      array.push_back(value(element));
    }
    from_.readListEnd();
    return array;
  }

  ordered_json map(const TypeDescription& element) {
    TType key_mark{};
    TType mark{};
    std::uint32_t size = 0;
    from_.readMapBegin(key_mark, mark, size);
    ordered_json object = ordered_json::object();
    for (; size > 0; --size) {
      const auto key = read<std::string>(&TProtocol::readString);
      object[key] = value(element);
    }
    from_.readMapEnd();
    return object;
  }

  TProtocol& from_;
  const FieldDescription* field_ = nullptr;  // For messages.
};

/// Serialises JSON as a struct. `path` locates a value in error messages.
class Reader {
 public:
  explicit Reader(TProtocol& to) : to_(to) {}

  void structure(const ordered_json& given,
                 const StructDescription& structure,
                 const std::string& path) {
    if (!given.is_object()) {
      refuse(path, "must be an object");
    }
    to_.writeStructBegin(structure.name.c_str());
    for (const auto& [name, member] : given.items()) {
      const FieldDescription* const field = structure.find(std::string_view(name));
      const std::string place = below(path, name);
      if (field == nullptr) {
        refuse(place, "is unknown");
      }
      if (member.is_null() && field->is_optional) {
        continue;
      }
      to_.writeFieldBegin(name.c_str(), mark_of(field->type), field->id);
      value(member, field->type, place);
      to_.writeFieldEnd();
    }
    to_.writeFieldStop();
    to_.writeStructEnd();
  }

 private:
  static std::string below(std::string path, const std::string& name) {
    path += path.empty() ? "" : ".";
    return path += name;
  }
  [[noreturn]] static void refuse(const std::string& path, const std::string& what) {
    throw invalid_input((path.empty() ? "the request" : quoted_value(path, 200)) + ' ' + what);
  }

  void value(const ordered_json& given, const TypeDescription& type, const std::string& path) {
    switch (type.kind) {
      case Kind::kBool:
        if (!given.is_boolean()) {
          refuse(path, "must be true or false");
        }
        to_.writeBool(given.get<bool>());
        return;
      case Kind::kInteger:
        integer(given, type.bits, path);
        return;
      case Kind::kDouble:
        if (!given.is_number()) {
          refuse(path, "must be a number");
        }
        to_.writeDouble(given.get<double>());
        return;
      case Kind::kText:
        to_.writeString(text(given, path));
        return;
      case Kind::kBytes:
        to_.writeBinary(bytes(text(given, path), path));
        return;
      case Kind::kJson:
        throw invalid_input("an embedded document cannot be part of a request");
      case Kind::kTime:
        time(given, path);
        return;
      case Kind::kEnum:
        to_.writeI32(given.is_null() ? 0 : value_of(text(given, path), *type.words, path));
        return;
      case Kind::kStruct:
        structure(given, *type.structure, path);
        return;
      case Kind::kList:
        list(given, *type.element, path);
        return;
      case Kind::kMap:
        map(given, *type.element, path);
    }
  }

  static const std::string& text(const ordered_json& given, const std::string& path) {
    if (!given.is_string()) {
      refuse(path, "must be a string");
    }
    return given.get_ref<const std::string&>();
  }

  void integer(const ordered_json& given, std::uint8_t bits, const std::string& path) {
    const std::int64_t most = std::numeric_limits<std::int64_t>::max() >> (64U - bits);
    const bool is_too_large =
        given.is_number_unsigned() && given.get<std::uint64_t>() > static_cast<std::uint64_t>(most);
    if (!given.is_number_integer() || is_too_large || given.get<std::int64_t>() < -most - 1) {
      refuse(
          path,
          "must be an integer from " + std::to_string(-most - 1) + " to " + std::to_string(most));
    }
    const auto value = given.get<std::int64_t>();
    if (bits == 8) {
      to_.writeByte(static_cast<std::int8_t>(value));
    } else if (bits == 16) {
      to_.writeI16(static_cast<std::int16_t>(value));
    } else if (bits == 32) {
      to_.writeI32(static_cast<std::int32_t>(value));
    } else {
      to_.writeI64(value);
    }
  }

  static std::string bytes(const std::string& text, const std::string& path) {
    std::string bytes;
    if (text.size() % 2 != 0 || text.find_first_not_of(kDigits) != std::string::npos) {
      refuse(path, "must be pairs of hexadecimal digits (0-9, a-f)");
    }
    for (std::size_t n = 0; n < text.size(); n += 2) {
      bytes += static_cast<char>(16 * kDigits.find(text[n]) + kDigits.find(text[n + 1]));
    }
    return bytes;
  }

  void time(const ordered_json& given, const std::string& path) {
    const std::optional<std::int64_t> ms =
        given.is_null() ? std::optional<std::int64_t>(0) : utc_time_from(text(given, path));
    if (!ms) {
      refuse(path, "must be a timestamp such as 2030-01-31T12:00:00Z");
    }
    to_.writeI64(*ms);
  }

  static std::int32_t value_of(const std::string& text,
                               const EnumNames& words,
                               const std::string& path) {
    std::string all;
    for (const auto& [value, word] : words) {
      if (word == text) {
        return value;
      }
      all += (all.empty() ? "" : ", ") + word;
    }
    refuse(path, "must be one of: " + all);
  }

  void list(const ordered_json& given, const TypeDescription& element, const std::string& path) {
    if (!given.is_array()) {
      refuse(path, "must be an array");
    }
    to_.writeListBegin(mark_of(element), static_cast<std::uint32_t>(given.size()));
    for (std::size_t n = 0; n < given.size(); ++n) {
      value(given[n], element, path + '[' + std::to_string(n) + ']');
    }
    to_.writeListEnd();
  }

  void map(const ordered_json& given, const TypeDescription& element, const std::string& path) {
    if (!given.is_object()) {
      refuse(path, "must be an object");
    }
    to_.writeMapBegin(apache::thrift::protocol::T_STRING,
                      mark_of(element),
                      static_cast<std::uint32_t>(given.size()));
    for (const auto& [key, member] : given.items()) {
      to_.writeString(key);
      value(member, element, below(path, key));
    }
    to_.writeMapEnd();
  }

  TProtocol& to_;
};

}  // namespace

StructBytes::StructBytes()
    : TVirtualProtocol(std::make_shared<apache::thrift::transport::TMemoryBuffer>()) {}

std::uint32_t StructBytes::writeStructBegin(const char* name) {
  if (name_.empty()) {
    name_ = name;
  }
  return 0;
}

ordered_json json_of(StructBytes& bytes, const StructDescription& structure) {
  return Writer(bytes).structure(structure);
}

void write_struct(const ordered_json& given,
                  const StructDescription& structure,
                  StructBytes& bytes) {
  Reader(bytes).structure(given, structure, "");
}

}  // namespace gradmill::wire
