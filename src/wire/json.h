// Converts any IDL struct to and from JSON.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <nlohmann/json_fwd.hpp>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/protocol/TVirtualProtocol.h>

#include "wire/description.h"

namespace gradmill::wire {

/// A buffer that holds a serialised struct and records its IDL name.
class StructBytes final
    : public apache::thrift::protocol::TVirtualProtocol<StructBytes,
                                                        apache::thrift::protocol::TBinaryProtocol> {
 public:
  StructBytes();
  /// Returns the name of the outermost struct.
  [[nodiscard]] const std::string& name() const { return name_; }
  std::uint32_t writeStructBegin(const char* name);  // NOLINT(readability-identifier-naming)

 private:
  std::string name_;
};

/// Converts a struct to an object, in declaration order and with null for absent fields. Throws
/// Error(kUnreachable) naming a field with an unknown enumerator or a non-finite number, because
/// only a faulty peer sends those.
[[nodiscard]] nlohmann::ordered_json json_of(StructBytes& bytes,
                                             const StructDescription& structure);
/// Serialises `json` as a struct; absent fields keep their defaults. Throws Error(kInvalidInput)
/// with the path of an unknown field or an invalid value, such as `jobs[2].weight`.
void write_struct(const nlohmann::ordered_json& json,
                  const StructDescription& structure,
                  StructBytes& bytes);

/// Converts a generated struct; see json_of().
template <class Struct>
[[nodiscard]] nlohmann::ordered_json to_json(const Struct& value) {
  StructBytes bytes;
  value.write(&bytes);
  return json_of(bytes, describe(bytes.name()));
}

/// Returns the description of a generated struct.
template <class Struct>
[[nodiscard]] const StructDescription& describe() {
  StructBytes named;
  Struct().write(&named);
  return describe(named.name());
}

/// Parses a generated struct. Throws like write_struct().
template <class Struct>
[[nodiscard]] Struct from_json(const nlohmann::ordered_json& json) {
  Struct value;
  StructBytes bytes;
  write_struct(json, describe<Struct>(), bytes);
  value.read(&bytes);
  return value;
}

}  // namespace gradmill::wire
