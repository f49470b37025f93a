#include "pipeline/options/option_value.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/duration_text.h"
#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::pipeline {

std::string join_with_or(std::span<const std::string_view> names) {
  return fmt::format("{} or {}", fmt::join(names.first(names.size() - 1), ", "), names.back());
}

void OptionValue::reject(const std::string& expected) const {
  throw invalid_option(option_.name, formats::in_quotes(text_) + " is not " + expected);
}

const std::string& OptionValue::text() const {
  if (text_.empty()) {
    throw invalid_option(option_.name, "must not be empty");
  }
  return text_;
}

bool OptionValue::flag() const {
  if (text_ != "true" && text_ != "false") {
    reject("true or false");
  }
  return text_ == "true";
}

double OptionValue::number() const {
  const std::optional<double> parsed = option_.range.parse(text_);
  if (!parsed) {
    reject(option_.range.description());
  }
  return *parsed;
}

std::chrono::duration<double, std::milli> OptionValue::duration() const {
  const std::optional<double> parsed = parse_milliseconds(text_);
  if (!parsed) {
    reject("a duration such as 50ms, 3s or 2min");
  }
  if (!option_.range.contains(*parsed)) {
    reject(fmt::format("a duration from {}ms to {}min",
                       option_.range.least,
                       std::floor(option_.range.most / 60'000)));
  }
  return std::chrono::duration<double, std::milli>(*parsed);
}

std::size_t OptionValue::choice_index() const {
  const auto folded = [](char byte) { return byte == '-' ? '_' : byte; };
  for (std::size_t n = 0; n < option_.choices.size(); ++n) {
    if (std::ranges::equal(option_.choices[n], text_, {}, folded, folded)) {
      return n;
    }
  }
  reject(join_with_or(option_.choices));
}

std::vector<std::string> OptionValue::texts() const {
  std::vector<std::string> elements = split_list(text_);
  if (std::ranges::any_of(elements, &std::string::empty)) {
    reject("a comma-separated list of names");
  }
  return elements;
}

std::vector<std::uint32_t> OptionValue::integers(std::size_t count_max) const {
  const std::vector<std::string> elements = split_list(text_);
  std::vector<std::uint32_t> numbers;
  for (const std::string& element : elements) {
    if (const std::optional<double> parsed = option_.range.parse(element)) {
      numbers.push_back(static_cast<std::uint32_t>(*parsed));
    }
  }
  if (numbers.empty() || numbers.size() != elements.size() || numbers.size() > count_max) {
    reject(fmt::format("{}, or a comma-separated list of up to {} of them",
                       option_.range.description(),
                       count_max));
  }
  return numbers;
}

std::map<std::string, std::string> OptionValue::mapping() const {
  std::map<std::string, std::string> pairs;
  for (const std::string& element : split_list(text())) {
    const std::size_t equals = element.rfind('=');
    const std::string key = element.substr(0, equals);
    if (!pairs.emplace(key, equals == std::string::npos ? "" : element.substr(equals + 1)).second) {
      throw invalid_option(option_.name, formats::in_quotes(key) + " is listed twice");
    }
  }
  return pairs;
}

}  // namespace gradmill::pipeline
