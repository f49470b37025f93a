#include "protocol/model_name.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include <fmt/core.h>

#include "base/error.h"

namespace gradmill {
namespace {

constexpr std::size_t kNameBytesMax = 255;
constexpr std::size_t kAliasBytesMax = 64;
constexpr std::size_t kQuotedBytesMax = 64;

/// Returns why a name is invalid, or an empty string.
std::string model_name_problem(std::string_view name) {
  if (name.empty()) {
    return "is empty";
  }
  if (name.size() > kNameBytesMax) {
    return fmt::format("has {} bytes; at most {} are allowed", name.size(), kNameBytesMax);
  }
  if (name == "." || name == "..") {
    return "is reserved for directories";
  }
  if (name.front() == '-') {
    return "must not start with '-'";
  }
  if (!is_utf8(name)) {
    return "is not valid UTF-8";
  }
  if (has_controls(name)) {
    return "contains a control character";
  }
  const std::size_t part = name.find_first_of("/@");
  return part == std::string_view::npos ? "" : std::string("must not contain '") + name[part] + "'";
}

bool is_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

std::string quoted_name(std::string_view name) { return quoted_value(name, kQuotedBytesMax); }

void check_model_name(std::string_view name) {
  if (const std::string fault = model_name_problem(name); !fault.empty()) {
    throw invalid_input("the model name " + quoted_name(name) + " " + fault);
  }
}

void check_model_alias(std::string_view alias) {
  const auto is_fine = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  if (alias.empty() || alias.size() > kAliasBytesMax || is_number(alias) || alias.front() == '-' ||
      alias.front() == '.' || !std::all_of(alias.begin(), alias.end(), is_fine)) {
    throw invalid_input("the alias " + quoted_name(alias) +
                        " must be 1 to 64 letters, digits, '-', '_' or '.', and must not be a "
                        "number or start with '-' or '.'");
  }
}

ModelReference parse_model_reference(std::string_view text) {
  const std::size_t at = text.find('@');
  ModelReference reference;
  reference.model = text.substr(0, at);
  check_model_name(reference.model);
  if (at == std::string_view::npos) {
    reference.alias = kChampion;
    return reference;
  }
  const std::string_view rest = text.substr(at + 1);
  if (!is_number(rest)) {
    check_model_alias(rest);
    reference.alias = rest;
    return reference;
  }
  const auto [end, error] =
      std::from_chars(rest.data(), rest.data() + rest.size(), reference.version);
  if (error != std::errc{} || end != rest.data() + rest.size() || reference.version == 0) {
    throw invalid_input("the version " + quoted_name(rest) + " of the model " +
                        quoted_name(reference.model) + " must be from 1 to 4294967295");
  }
  return reference;
}

std::string version_reference(const std::string& model, std::int64_t version) {
  return model + '@' + std::to_string(version);
}

}  // namespace gradmill
