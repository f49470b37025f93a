#include "wire/description.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/check.h"

namespace gradmill::wire {

// The compiler's own JSON about the IDL; thrift/CMakeLists.txt makes it.
extern const char* const kDescriptionText;  // NOLINT(readability-identifier-naming)

namespace {

using nlohmann::json;
using Kind = TypeDescription::Kind;

/// Built once from the text. Structs refer to each other by pointers into the map.
struct Description {
  std::map<std::string, Words, std::less<>> enumerations;
  std::map<std::string, StructDescription, std::less<>> structs;
  std::vector<std::string> calls;
};

Words words_in(const json& enumeration) {
  const std::string separator =
      enumeration.value("annotations", json::object()).value("separator", "-");
  Words words;
  for (const json& member : enumeration.at("members")) {
    std::string word = word_from(member.at("name"));
    std::replace(word.begin(), word.end(), '-', separator.front());
    if (const std::int32_t value = member.at("value"); value != 0) {
      words.emplace(value, std::move(word));
    }
  }
  return words;
}

/// `id` is the compiler's name of the type, for which an enumeration is an integer, and `more` what
/// it says of it besides. `annotations` are those of the field, and as "type" the name that the IDL
/// has for its type or that of its elements.
TypeDescription type_in(Description& all,
                        const std::string& id,
                        const json& more,
                        const json& annotations) {
  TypeDescription type;
  if (id == "list") {
    type.kind = Kind::kList;
    type.element = std::make_shared<const TypeDescription>(
        type_in(all, more.at("elemTypeId"), more.value("elemType", json::object()), annotations));
  } else if (id == "map") {
    GRADMILL_CHECK(more.at("keyTypeId") == "string");
    type.kind = Kind::kMap;
    type.element = std::make_shared<const TypeDescription>(
        type_in(all, more.at("valueTypeId"), more.value("valueType", json::object()), annotations));
  } else if (id == "struct") {
    type.kind = Kind::kStruct;
    type.structure = &all.structs[more.at("class")];
  } else if (const auto words = all.enumerations.find(annotations.at("type").get<std::string>());
             words != all.enumerations.end()) {
    type.kind = Kind::kWord;
    type.words = &words->second;
  } else if (annotations.value("format", "") == "time") {
    type.kind = Kind::kTime;
  } else {
    static const std::map<std::string, std::pair<Kind, std::uint8_t>, std::less<>> plain = {
        {"bool", {Kind::kBool, 1}},
        {"i8", {Kind::kInteger, 8}},
        {"i16", {Kind::kInteger, 16}},
        {"i32", {Kind::kInteger, 32}},
        {"i64", {Kind::kInteger, 64}},
        {"double", {Kind::kDouble, 64}},
        {"string", {Kind::kText, 0}},
        {"binary", {Kind::kBytes, 0}}};
    std::tie(type.kind, type.bits) = plain.at(id);
  }
  return type;
}

/// On one line.
std::string comment_in(const json& part) {
  std::string comment = part.value("doc", "");
  std::replace(comment.begin(), comment.end(), '\n', ' ');
  return comment.erase(comment.find_last_not_of(' ') + 1);
}

Description read_description() {
  Description all;
  const json text = json::parse(kDescriptionText);
  for (const json& one : text.at("enums")) {
    all.enumerations.emplace(one.at("name"), words_in(one));
  }
  for (const json& one : text.at("structs")) {
    StructDescription& structure = all.structs[one.at("name")];
    structure.name = one.at("name");
    structure.comment = comment_in(one);
    for (const json& field : one.at("fields")) {
      json annotations = field.value("annotations", json::object());
      annotations["type"] =
          text.at("types").value(structure.name + '.' + field.at("name").get<std::string>(), "");
      structure.fields.push_back(
          {field.at("key"),
           annotations.value("name", field.at("name")),
           field.at("required") == "optional",
           type_in(all, field.at("typeId"), field.value("type", json::object()), annotations),
           comment_in(field)});
    }
  }
  for (const json& one : text.at("services").at(0).at("functions")) {
    all.calls.push_back(one.at("name"));
  }
  return all;
}

const Description& description() {
  static const Description all = read_description();
  return all;
}

}  // namespace

const FieldDescription* StructDescription::find(std::int16_t id) const {
  const auto found = std::find_if(
      fields.begin(), fields.end(), [&](const FieldDescription& field) { return field.id == id; });
  return found == fields.end() ? nullptr : &*found;
}

const FieldDescription* StructDescription::find(std::string_view field) const {
  const auto found = std::find_if(
      fields.begin(), fields.end(), [&](const FieldDescription& one) { return one.name == field; });
  return found == fields.end() ? nullptr : &*found;
}

std::string word_from(std::string name) {
  std::transform(name.begin(), name.end(), name.begin(), [](char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a')
           : letter == '_'                ? '-'
                                          : letter;
  });
  return name;
}

const StructDescription& describe(std::string_view name) {
  const auto found = description().structs.find(name);
  GRADMILL_CHECK(found != description().structs.end() && !found->second.name.empty());
  return found->second;
}

const Words& words_of(std::string_view enumeration) {
  const auto found = description().enumerations.find(enumeration);
  GRADMILL_CHECK(found != description().enumerations.end());
  return found->second;
}

const std::vector<std::string>& calls() { return description().calls; }

}  // namespace gradmill::wire
