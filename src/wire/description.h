// What the IDL says of its structs, at run time: names, types and how JSON spells them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::wire {

struct StructDescription;

/// An enumeration's values and their words: as word_from() has them, unless the IDL names another
/// separator than the hyphen. 0, which stands for none, is left out.
using Words = std::map<std::int32_t, std::string>;

/// The type of a field or of an element of a list.
struct TypeDescription {
  enum class Kind {
    kBool,
    kInteger,  ///< Of any size.
    kDouble,
    kText,
    kBytes,  ///< Spelled in hexadecimal digits.
    kTime,   ///< An integer, milliseconds since 1970, spelled as RFC 3339 has it; 0: none.
    kWord,   ///< An enumeration; 0: none.
    kStruct,
    kList,
    kMap  ///< From texts.
  };
  Kind kind = Kind::kText;
  std::uint8_t bits = 64;                          ///< Of an integer.
  const Words* words = nullptr;                    ///< Of an enumeration.
  const StructDescription* structure = nullptr;    ///< Of a struct.
  std::shared_ptr<const TypeDescription> element;  ///< Of a list, or the values of a map.
};

struct FieldDescription {
  std::int16_t id = 0;
  std::string name;  ///< The IDL may give one that Thrift keeps for itself in an annotation.
  bool is_optional = false;
  TypeDescription type;
  std::string comment;
};

/// Fields in the order of the IDL.
struct StructDescription {
  std::string name;
  std::vector<FieldDescription> fields;
  std::string comment;

  /// Null if there is none.
  [[nodiscard]] const FieldDescription* find(std::int16_t id) const;
  [[nodiscard]] const FieldDescription* find(std::string_view field) const;
};

/// The IDL must have what is named. From any thread.
[[nodiscard]] const StructDescription& describe(std::string_view name);
[[nodiscard]] const Words& words_of(std::string_view enumeration);
/// The names of CoordinatorService's calls.
[[nodiscard]] const std::vector<std::string>& calls();

/// How users write the value of an enumeration that has this name: ONE_CYCLE is one-cycle.
[[nodiscard]] std::string word_from(std::string name);

/// The word for a value of a generated enumeration.
template <class Enumeration>
[[nodiscard]] std::string word_of(Enumeration value) {
  return word_from(to_string(value));
}

}  // namespace gradmill::wire
