// A compact encoding for the intermediate data of a job, which may have millions of elements.
//
// It is not self-describing, so changing a type invalidates its encoded values.
#pragma once

#include <array>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/fields.h"

namespace gradmill {

/// Appends little-endian scalars, length-prefixed containers, and types with as_tuple().
struct BinaryWriter {
  std::string bytes;

  template <class T>
  void write(const T& value) {
    if constexpr (requires { as_tuple(value); }) {
      std::apply([this](const auto&... member) { (this->write(member), ...); }, as_tuple(value));
    } else if constexpr (requires { value.begin(); }) {
      write(std::uint64_t{value.size()});
      for (const auto& element : value) {
        write(element);
      }
    } else {
      static_assert(std::is_trivially_copyable_v<T>);
      bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
    }
  }
  void write(const std::string& text) {
    write(std::uint64_t{text.size()});
    bytes += text;
  }
  template <class Key, class T>
  void write(const std::pair<Key, T>& entry) {
    write(entry.first);
    write(entry.second);
  }
  template <class T>
  void write(const std::optional<T>& value) {
    write(value.has_value());
    if (value) {
      write(*value);
    }
  }
};

/// Consumes what a BinaryWriter wrote. Allocates only as it reads, so the bytes need not be
/// trusted. Throws Error(kInvalidInput) if they end early.
struct BinaryReader {
  std::string_view rest;

  static void require(bool condition) {
    if (!condition) {
      throw invalid_input("the job's data is malformed");
    }
  }
  std::string_view take(std::uint64_t count) {
    require(count <= rest.size());
    const std::string_view taken = rest.substr(0, count);
    rest.remove_prefix(count);
    return taken;
  }
  template <class T>
  [[nodiscard]] T next() {
    T value{};
    read(value);
    return value;
  }

  template <class T>
  void read(T& value) {
    if constexpr (requires { as_tuple(value); }) {
      std::apply([this](auto&... member) { (this->read(member), ...); }, as_tuple(value));
    } else {
      static_assert(std::is_trivially_copyable_v<T>);
      std::memcpy(static_cast<void*>(&value), take(sizeof value).data(), sizeof value);
    }
  }
  void read(bool& value) { value = next<std::uint8_t>() != 0; }
  void read(std::string& text) { text = take(next<std::uint64_t>()); }
  template <class T>
  void read(std::optional<T>& value) {
    if (next<bool>()) {
      read(value.emplace());
    }
  }
  template <class T>
  void read(std::vector<T>& elements) {
    for (auto left = next<std::uint64_t>(); left > 0; --left) {
      read(elements.emplace_back());
    }
  }
  template <class T, std::size_t kSize>
  void read(std::array<T, kSize>& elements) {
    require(next<std::uint64_t>() == kSize);
    for (T& element : elements) {
      read(element);
    }
  }
  template <class First, class Second>
  void read(std::pair<First, Second>& pair) {
    read(pair.first);
    read(pair.second);
  }
  template <class Key, class T, class Order>
  void read(std::map<Key, T, Order>& entries) {
    for (auto left = next<std::uint64_t>(); left > 0; --left) {
      read(entries[next<Key>()]);
    }
  }
};

template <class T>
[[nodiscard]] std::string encode_binary(const T& value) {
  BinaryWriter writer;
  writer.write(value);
  return std::move(writer.bytes);
}

template <class T>
[[nodiscard]] T decode_binary(std::string_view bytes) {
  return BinaryReader{bytes}.next<T>();
}

}  // namespace gradmill
