// The binary encoding of checkpoints. A function that lists a structure's fields for an archive
// defines both directions.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {

/// Every checkpoint starts with these bytes and ends with the checksum of all preceding bytes.
inline constexpr std::string_view kCheckpointMagic = "GMFIT001";

/// Appends little-endian scalars and length-prefixed arrays to `bytes`.
struct ArchiveWriter {
  std::string bytes;

  template <class T>
  void field(const T& value) {
    bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
  }
  template <class T>
  void field(const std::span<const T>& values) {
    field(std::uint64_t{values.size()});
    bytes += std::string_view(reinterpret_cast<const char*>(values.data()), values.size_bytes());
  }
  template <class T>
  void field(const std::vector<T>& values) {
    field(std::span<const T>(values));
  }
  void field(const std::optional<double>& value) {
    field(value.has_value());
    field(value.value_or(0));
  }
  /// Writes only the size of a vector whose elements follow field by field.
  template <class T>
  void length(const std::vector<T>& values, std::size_t /*most*/) {
    field(std::uint64_t{values.size()});
  }
};

/// Consumes what an ArchiveWriter wrote. Throws Error(kInvalidInput) for malformed bytes.
struct ArchiveReader {
  std::string_view rest;
  const char* error = "the checkpoint is corrupt";

  void require(bool condition) const {
    if (!condition) {
      throw invalid_input(error);
    }
  }
  std::string_view take(std::uint64_t count, std::size_t size) {
    require(count <= rest.size() / size);
    const std::string_view taken = rest.substr(0, count * size);
    rest.remove_prefix(taken.size());
    return taken;
  }
  template <class T>
  T read() {
    T value{};
    std::memcpy(&value, take(1, sizeof value).data(), sizeof value);
    return value;
  }

  template <class T>
  void field(T& value) {
    value = read<T>();
  }
  void field(bool& value) { value = read<std::uint8_t>() != 0; }
  void field(std::optional<double>& value) {
    const bool is_set = read<std::uint8_t>() != 0;
    const auto number = read<double>();
    value = is_set ? std::optional(number) : std::nullopt;
  }
  template <class T>
  void field(std::vector<T>& values) {
    values = parameters_from<T>(take(read<std::uint64_t>(), sizeof(T)));
  }
  /// Views an array in place. The array must be aligned.
  template <class T>
  void field(std::span<const T>& values) {
    const std::string_view bytes = take(read<std::uint64_t>(), sizeof(T));
    require(reinterpret_cast<std::uintptr_t>(bytes.data()) % alignof(T) == 0);
    values = {reinterpret_cast<const T*>(bytes.data()), bytes.size() / sizeof(T)};
  }
  template <class T>
  void length(std::vector<T>& values, std::size_t most) {
    const auto count = read<std::uint64_t>();
    require(count <= most);
    values.resize(count);
  }
};

}  // namespace gradmill::ml
