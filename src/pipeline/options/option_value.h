// Parses the text of an option's value.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "pipeline/options/option_table.h"

namespace gradmill::pipeline {

/// Formats names as "a, b or c".
[[nodiscard]] std::string join_with_or(std::span<const std::string_view> names);

/// A view of an option and its text. Each getter checks the option's range or choices, and throws
/// Error(kInvalidInput) with the option, the text and the expected form.
class OptionValue {
 public:
  OptionValue(const Option& option, const std::string& text) : option_(option), text_(text) {}

  [[nodiscard]] const std::string& text() const;  ///< It must not be empty.
  [[nodiscard]] bool flag() const;
  [[nodiscard]] double number() const;
  [[nodiscard]] std::uint32_t integer() const { return static_cast<std::uint32_t>(number()); }
  [[nodiscard]] std::chrono::duration<double, std::milli> duration() const;
  /// Returns the position among the choices. Hyphens and underscores are interchangeable.
  template <class Enumeration = std::size_t>
  [[nodiscard]] Enumeration choice() const {
    return static_cast<Enumeration>(choice_index());
  }
  [[nodiscard]] std::vector<std::string> texts() const;
  [[nodiscard]] std::vector<std::uint32_t> integers(std::size_t count_max) const;
  /// Parses KEY=VALUE pairs. Without an equals sign, the value is empty.
  [[nodiscard]] std::map<std::string, std::string> mapping() const;

  /// Throws the error for a text that is not of the form `expected`.
  [[noreturn]] void reject(const std::string& expected) const;

 private:
  [[nodiscard]] std::size_t choice_index() const;

  const Option& option_;
  const std::string& text_;
};

}  // namespace gradmill::pipeline
