// Run-time reflection on the IDL: names, types and JSON representations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::wire {

struct StructDescription;

/// Maps an enumeration's nonzero values to their names, formatted by enum_from_name(). An IDL
/// annotation can replace the hyphen with another separator.
using EnumNames = std::map<std::int32_t, std::string>;

/// The type of a field or of an element of a list.
struct TypeDescription {
  enum class Kind {
    kBool,
    kInteger,  ///< Of any width.
    kDouble,
    kText,
    kBytes,  ///< Hexadecimal in JSON.
    kTime,   ///< Unix time in milliseconds, or 0 if unset; RFC 3339 in JSON.
    kJson,   ///< A string that holds a JSON object, and appears as that object.
    kEnum,   ///< An enumeration; 0 means unset.
    kStruct,
    kList,
    kMap  ///< With string keys.
  };
  Kind kind = Kind::kText;
  std::uint8_t bits = 64;                          ///< Of an integer.
  const EnumNames* words = nullptr;                ///< Of an enumeration.
  const StructDescription* structure = nullptr;    ///< Of a struct.
  std::shared_ptr<const TypeDescription> element;  ///< Of a list, or the values of a map.
};

struct FieldDescription {
  std::int16_t id = 0;
  std::string name;  ///< An annotation can set a name that is a Thrift keyword.
  bool is_optional = false;
  TypeDescription type;
  std::string comment;
};

/// A struct, with its fields in declaration order.
struct StructDescription {
  std::string name;
  std::vector<FieldDescription> fields;
  std::string comment;

  /// Returns a field, or null.
  [[nodiscard]] const FieldDescription* find(std::int16_t id) const;
  [[nodiscard]] const FieldDescription* find(std::string_view field) const;
};

/// Looks up a struct or an enumeration, which must exist. Thread-safe.
[[nodiscard]] const StructDescription& describe(std::string_view name);
[[nodiscard]] const EnumNames& enumerator_names(std::string_view enumeration);
/// The names of CoordinatorService's calls.
[[nodiscard]] const std::vector<std::string>& calls();

/// Converts an enumerator to its user-facing form: ONE_CYCLE becomes one-cycle.
[[nodiscard]] std::string enum_from_name(std::string name);

/// Returns the user-facing name of a generated enumerator.
template <class Enumeration>
[[nodiscard]] std::string enum_name(Enumeration value) {
  return enum_from_name(to_string(value));
}

}  // namespace gradmill::wire
