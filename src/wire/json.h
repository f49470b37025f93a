// Any struct of the IDL as JSON, and back, by the names that the IDL has.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <nlohmann/json_fwd.hpp>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/protocol/TVirtualProtocol.h>

#include "wire/description.h"

namespace gradmill::wire {

/// A struct in memory as Thrift writes it, with the name that the IDL gives it.
class StructBytes final
    : public apache::thrift::protocol::TVirtualProtocol<StructBytes,
                                                        apache::thrift::protocol::TBinaryProtocol> {
 public:
  StructBytes();
  /// Of the struct that was written first.
  [[nodiscard]] const std::string& name() const { return name_; }
  std::uint32_t writeStructBegin(const char* name);  // NOLINT(readability-identifier-naming)

 private:
  std::string name_;
};

/// The members of a struct in the order of the IDL: an object, with null for absent fields. Throws
/// Error(kUnreachable) naming the field if an enumeration has a value that the IDL lacks, or if a
/// number is not finite: then the peer does not speak as it should.
[[nodiscard]] nlohmann::ordered_json json_of(StructBytes& bytes,
                                             const StructDescription& structure);
/// Writes what `json` says of a struct. What is absent keeps its default. Throws
/// Error(kInvalidInput) that names the culprit by its path, as in `jobs[2].weight`: a field that
/// the IDL lacks, a value of another type or out of range, bytes or a time that are spelled wrong.
void write_struct(const nlohmann::ordered_json& json,
                  const StructDescription& structure,
                  StructBytes& bytes);

/// `value`, a generated struct, as json_of() has it.
template <class Struct>
[[nodiscard]] nlohmann::ordered_json to_json(const Struct& value) {
  StructBytes bytes;
  value.write(&bytes);
  return json_of(bytes, describe(bytes.name()));
}

/// What the IDL says of a generated struct.
template <class Struct>
[[nodiscard]] const StructDescription& describe() {
  StructBytes named;
  Struct().write(&named);
  return describe(named.name());
}

/// The struct that `json` describes; throws as write_struct().
template <class Struct>
[[nodiscard]] Struct from_json(const nlohmann::ordered_json& json) {
  Struct value;
  StructBytes bytes;
  write_struct(json, describe<Struct>(), bytes);
  value.read(&bytes);
  return value;
}

}  // namespace gradmill::wire
