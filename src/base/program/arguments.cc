#include "base/program/arguments.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <iostream>
#include <sstream>
#include <utility>

#include <boost/program_options.hpp>
#include <fmt/core.h>

#include "base/duration_text.h"
#include "base/error.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "base/program/completion.h"
#include "base/program/suggestion.h"

namespace gradmill::program {
namespace {

namespace po = boost::program_options;

[[noreturn]] void throw_invalid_value(const std::string& name,
                                      const std::string& value,
                                      const std::string& expected) {
  throw invalid_input(fmt::format("{}: {} is not {}", name, in_quotes(value), expected));
}

/// Splits a comma-separated list, keeping empty elements.
std::vector<std::string> split(const std::string& value) {
  std::vector<std::string> elements;
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    elements.push_back(value.substr(begin, end - begin));
    begin = end + 1;
  }
  return elements;
}

template <class T>
void add_once(std::vector<T>& list, T value, const std::string& name, const std::string& text) {
  if (std::ranges::contains(list, value)) {
    throw invalid_input(name + ": " + in_quotes(text) + " is listed twice");
  }
  list.push_back(std::move(value));
}

template <class T>
T parse_bounded_integer(const std::string& name, const std::string& value, T min, T max) {
  const std::optional<T> number = parse_integer<T>(value);
  if (!number || *number < min || *number > max) {
    throw_invalid_value(name, value, fmt::format("an integer from {} to {}", min, max));
  }
  return *number;
}

// Boost expands %placeholders% in its error messages and loops forever if the offending argument
// itself contains a placeholder, so such option names must not reach it.
void check_names(const std::vector<std::string>& words, const std::string& program) {
  for (const std::string& word : words) {
    const std::string name = word.substr(0, word.find('='));
    if (name.starts_with("--") && name.contains('%')) {
      throw invalid_input("unrecognised option " + in_quotes(name) + "; see " + program +
                          " --help");
    }
  }
}

/// Returns Boost's error message, unless formatting it could loop forever (see check_names()).
std::string text_of(const po::error& error, const std::vector<std::string>& words) {
  const auto unsafe = std::find_if(words.begin(), words.end(), [](const std::string& word) {
    return word.starts_with("--") && word.contains('%');
  });
  return unsafe == words.end() ? plain_line(error.what()) : "cannot parse " + in_quotes(*unsafe);
}

}  // namespace

std::string in_quotes(const std::string& value) {
  constexpr std::size_t kBytesShown = 60;
  return quoted_value(value, kBytesShown);
}

std::string invoked_name(const std::string& name, const std::string& installed_name) {
  return installed_name == program_invocation_short_name ? installed_name : name;
}

const std::string& Arguments::text(const std::string& name) const {
  const std::string& value = values_.at(name);
  if (value.empty() && given(name)) {
    throw invalid_input(name + ": must not be empty");
  }
  return value;
}

bool Arguments::has(const std::string& name) const {
  const auto value = values_.find(name);
  return value != values_.end() && !value->second.empty();
}

std::uint64_t Arguments::integer(const std::string& name,
                                 std::uint64_t min,
                                 std::uint64_t max) const {
  return parse_bounded_integer(name, values_.at(name), min, max);
}

std::int64_t Arguments::signed_integer(const std::string& name,
                                       std::int64_t min,
                                       std::int64_t max) const {
  return parse_bounded_integer(name, values_.at(name), min, max);
}

double Arguments::number(const std::string& name, const NumberRange& range) const {
  const std::string& value = values_.at(name);
  const std::optional<double> number = range.parse(value);
  if (!number) {
    throw_invalid_value(name, value, range.description());
  }
  return *number;
}

std::chrono::milliseconds Arguments::duration(const std::string& name) const {
  const std::string& value = values_.at(name);
  const std::optional<double> milliseconds = parse_milliseconds(value);
  if (!milliseconds) {
    throw_invalid_value(name, value, "a duration such as 50ms, 3s or 2min");
  }
  if (*milliseconds > kMillisecondsMax) {
    throw invalid_input(name + ": " + in_quotes(value) +
                        " is too long; the maximum is 16666666min");
  }
  return std::chrono::milliseconds(std::llround(*milliseconds));
}

const std::string& Arguments::choice(const std::string& name,
                                     std::span<const std::string_view> choices) const {
  const std::string& value = values_.at(name);
  if (std::ranges::contains(choices, value)) {
    return value;
  }
  std::string expected;
  for (const std::string_view choice : choices) {
    const char* const separator = choice == choices.back() ? " or " : ", ";
    expected += (expected.empty() ? "" : separator) + std::string(choice);
  }
  throw_invalid_value(name, value, expected);
}

std::string Arguments::host(const std::string& name) const {
  return std::string(without_brackets(text(name)));
}

Address Arguments::address(const std::string& name, const std::string& expected) const {
  const std::string& value = values_.at(name);
  if (const std::optional<Address> address = parse_address(value)) {
    return *address;
  }
  throw_invalid_value(name, value, expected);
}

Address Arguments::address(const std::string& name, std::uint16_t port) const {
  const std::string& value = text(name);
  const bool has_brackets = without_brackets(value) != value;
  if (has_brackets || !value.contains(':')) {
    return {std::string(without_brackets(value)), port};
  }
  // Without brackets, a port cannot be distinguished from the last group of an IPv6 address.
  const bool is_ambiguous = value.front() != '[' && value.find(':') != value.rfind(':');
  const std::optional<Address> address = parse_address(value);
  if (!address || is_ambiguous) {
    throw_invalid_value(
        name, value, std::string("HOST or HOST:PORT") + (is_ambiguous ? "; write [IPV6]" : ""));
  }
  return *address;
}

std::vector<std::string> Arguments::names(const std::string& name) const {
  const std::string& value = values_.at(name);
  std::vector<std::string> list;
  for (const std::string& element : split(value)) {
    if (element.empty() || !is_plain_text(element)) {
      throw_invalid_value(name, value, "a comma-separated list of names");
    }
    add_once(list, element, name, element);
  }
  return list;
}

std::vector<Address> Arguments::addresses(const std::string& name) const {
  std::vector<Address> list;
  for (const std::string& element : split(values_.at(name))) {
    const std::optional<Address> address = parse_address(element);
    if (!address) {
      throw_invalid_value(name, element, "HOST:PORT");
    }
    add_once(list, *address, name, element);
  }
  return list;
}

std::string address_list(const std::vector<Address>& addresses) {
  std::string text;
  for (const Address& address : addresses) {
    text += (text.empty() ? "" : ",") + address.text();
  }
  return text;
}

CommandLine::CommandLine(std::string program, std::string purpose)
    : program_(std::move(program)), purpose_(std::move(purpose)) {
  flag("--help", "show this help and exit (also -h)");
  flag("--version", "show the version and exit");
}

CommandLine& CommandLine::positional(const std::string& name, const std::string& help) {
  positionals_.push_back({name, name, std::nullopt, help, "", {}});
  option_is_last_ = false;
  required_ = positionals_.size();
  return *this;
}

CommandLine& CommandLine::optional_positional(const std::string& name, const std::string& help) {
  positionals_.push_back({name, name, std::nullopt, help, "", {}});
  option_is_last_ = false;
  return *this;
}

CommandLine& CommandLine::group(const std::string& heading) {
  group_ = heading;
  return *this;
}

CommandLine& CommandLine::option(const std::string& name,
                                 const std::string& value,
                                 std::optional<std::string> default_value,
                                 const std::string& help) {
  options_.push_back({name, value, std::move(default_value), help, group_, {}, visibility_});
  option_is_last_ = true;
  return *this;
}

CommandLine& CommandLine::visibility(Visibility level) {
  visibility_ = level;
  return *this;
}

CommandLine& CommandLine::alias(const std::string& name) {
  aliases_[name] = options_.back().name;
  return *this;
}

CommandLine& CommandLine::values(std::span<const std::string_view> names) {
  Option& last = option_is_last_ ? options_.back() : positionals_.back();
  last.values.assign(names.begin(), names.end());
  return *this;
}

CommandLine& CommandLine::flag(const std::string& name, const std::string& help) {
  options_.push_back({name, "", std::nullopt, help, group_, {}, visibility_});
  option_is_last_ = true;
  return *this;
}

CommandLine& CommandLine::prologue(const std::string& text) {
  prologue_ = text;
  return *this;
}

CommandLine& CommandLine::epilogue(const std::string& text) {
  epilogue_ = text;
  return *this;
}

std::vector<std::string_view> CommandLine::option_names() const {
  std::vector<std::string_view> names;
  names.reserve(options_.size() + aliases_.size());
  for (const Option& option : options_) {
    names.emplace_back(option.name);
  }
  for (const auto& entry : aliases_) {
    names.emplace_back(entry.first);
  }
  return names;
}

std::map<std::string, std::vector<std::string>> CommandLine::tokenize(
    const std::vector<std::string>& words) const {
  po::options_description accepted;
  for (const std::string_view spelling : option_names()) {
    const std::string name(spelling.substr(2));
    if (find_option(std::string(spelling))->value.empty()) {
      accepted.add_options()(name.c_str(), "");
    } else {
      accepted.add_options()(name.c_str(), po::value<std::string>(), "");
    }
  }
  accepted.add_options()("positional", po::value<std::vector<std::string>>(), "");
  po::positional_options_description everything;
  everything.add("positional", -1);
  // Short options are disabled so that "-1" is parsed as a number. Abbreviations are disabled so
  // that adding an option cannot break a script.
  constexpr int kStyle = po::command_line_style::allow_long |
                         po::command_line_style::long_allow_next |
                         po::command_line_style::long_allow_adjacent;
  check_names(words, program_);
  const std::string see_help = "see " + program_ + " --help";
  std::map<std::string, std::vector<std::string>> values;
  try {
    const po::parsed_options parsed =
        po::command_line_parser(words).options(accepted).positional(everything).style(kStyle).run();
    for (const po::option& item : parsed.options) {
      const bool is_short_help = item.position_key >= 0 && item.value.at(0) == "-h";
      const Option* const option = find_option(is_short_help ? "--help" : "--" + item.string_key);
      if (option == nullptr) {
        values[""].insert(values[""].end(), item.value.begin(), item.value.end());
      } else if (values.contains(option->name) && option->value.contains('=')) {
        values[option->name].at(0) += ',' + item.value.at(0);
      } else if (!values.emplace(option->name, item.value).second) {
        throw invalid_input("option '" + option->name + "' cannot be specified more than once; " +
                            see_help);
      }
    }
  } catch (const po::unknown_option& error) {
    const std::string word = error.get_option_name();
    throw invalid_input(text_of(error, words) + "; " +
                        suggestion_or(word.substr(0, word.find('=')), option_names(), see_help));
  } catch (const po::error& error) {
    throw invalid_input(text_of(error, words) + "; " + see_help);
  }
  return values;
}

std::optional<Arguments> CommandLine::parse(const std::vector<std::string>& words) const {
  throw_if_completing(words);
  std::map<std::string, std::vector<std::string>> parsed = tokenize(words);
  if (const bool shows_all = parsed.contains("--help-all");
      shows_all || parsed.contains("--help")) {
    std::cout << help(shows_all ? Visibility::kAdvanced : Visibility::kCommon);
    return std::nullopt;
  }
  if (parsed.contains("--version")) {
    std::cout << program_ << ' ' << GRADMILL_VERSION << '\n';
    return std::nullopt;
  }
  Arguments arguments;
  const std::vector<std::string>& values = parsed[""];
  if (values.size() > positionals_.size()) {
    throw invalid_input("unexpected argument " + in_quotes(values[positionals_.size()]) + "; see " +
                        program_ + " --help");
  }
  for (std::size_t n = 0; n < values.size(); ++n) {
    parsed[positionals_[n].name] = {values[n]};
  }
  if (!variable_prefix_.empty()) {
    add_configured(parsed);
  }
  for (std::size_t n = 0; n < positionals_.size(); ++n) {
    const auto given = parsed.find(positionals_[n].name);
    if (given == parsed.end()) {
      if (n < required_) {
        throw invalid_input(positionals_[n].name + " is required; see " + program_ + " --help");
      }
      break;
    }
    arguments.values_[positionals_[n].name] = given->second.at(0);
    arguments.given_[positionals_[n].name] = true;
  }
  for (const Option& option : options_) {
    const auto given = parsed.find(option.name);
    if (given != parsed.end()) {
      arguments.given_[option.name] = true;
    }
    if (!option.value.empty()) {
      arguments.values_[option.name] =
          given != parsed.end() ? given->second.at(0) : option.default_value.value_or("");
    }
  }
  return arguments;
}

std::string CommandLine::help(Visibility level) const {
  std::vector<Option> shown = options_;
  std::erase_if(shown, [&](const Option& option) { return option.visibility > level; });
  std::ostringstream text;
  text << "usage: " << program_;
  std::size_t width = 0;
  for (std::size_t n = 0; n < positionals_.size(); ++n) {
    text << (n == required_ ? " [" : " ") << positionals_[n].name;
    width = std::max(width, positionals_[n].name.size());
  }
  text << (required_ < positionals_.size() ? "]" : "");
  const auto left = [](const Option& option) {
    return option.value.empty() ? option.name : option.name + ' ' + option.value;
  };
  for (const Option& option : shown) {
    width = std::max(width, left(option).size());
  }
  text << " [options]\n\n" << purpose_ << "\n\n" << (prologue_.empty() ? "" : prologue_ + "\n");
  const auto line = [&](const std::string& what, const std::string& help) {
    text << "  " << what << std::string(width + 2 - what.size(), ' ') << help << '\n';
  };
  for (const Option& option : positionals_) {
    line(option.name, option.help);
  }
  text << (positionals_.empty() ? "" : "\n");
  std::string group;
  for (const Option& option : shown) {
    if (option.group != group) {
      group = option.group;
      text << '\n' << group << ":\n";
    }
    line(left(option),
         option.help + (option.default_value.value_or("").empty()
                            ? ""
                            : " (default: " + *option.default_value + ")"));
  }
  text << (epilogue_.empty() ? "" : "\n" + epilogue_);
  return text.str();
}

}  // namespace gradmill::program
