// The part of CommandLine that reads environment variables and a configuration file.

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <system_error>

#include <boost/program_options.hpp>
#include <fmt/core.h>

#include "base/error.h"
#include "base/program/arguments.h"
#include "base/program/suggestion.h"

namespace gradmill::program {
namespace {

namespace po = boost::program_options;

struct Setting {
  std::string value;
  std::string origin;  // For error messages.
};

/// Settings by key. A key is an argument's name without its leading dashes or its brackets.
using SettingMap = std::map<std::string, Setting>;

std::string setting_key(const std::string& name) {
  std::string key = name.starts_with("--") ? name.substr(2) : name.substr(1, name.size() - 2);
  std::replace(key.begin(), key.end(), '_', '-');
  return key;
}

std::string setting_variable(std::string prefix, std::string_view key) {
  for (const char letter : key) {
    prefix += letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
  }
  return prefix;
}

/// Unknown variables are not errors, because Kubernetes derives some from the names of Services.
SettingMap settings_from_environment(const std::string& prefix,
                                     const std::vector<std::string_view>& keys) {
  const boost::function1<std::string, std::string> key_of = [&](const std::string& variable) {
    const auto found = std::find_if(keys.begin(), keys.end(), [&](std::string_view key) {
      return variable.starts_with(prefix) && setting_variable(prefix, key) == variable;
    });
    return found == keys.end() ? std::string() : std::string(*found);
  };
  const po::options_description none;
  SettingMap settings;
  for (const po::option& item : po::parse_environment(none, key_of).options) {
    if (!item.value.at(0).empty()) {
      settings[item.string_key] = {item.value[0], setting_variable(prefix, item.string_key)};
    }
  }
  return settings;
}

/// Parses one line at a time: Boost's errors lack a line number and quote the line, which may hold
/// a secret.
std::vector<po::option> parse_setting_line(const std::string& line, const std::string& place) try {
  std::istringstream stream(line);
  return po::parse_config_file(stream, po::options_description(), /*allow_unregistered=*/true)
      .options;
} catch (const po::error&) {
  throw invalid_input(place + ": expected NAME = VALUE; a flag takes true or false");
}

SettingMap settings_from_file(const std::string& path, const std::vector<std::string_view>& keys) {
  std::ifstream file(path);
  SettingMap settings;
  int number = 0;
  for (std::string line; std::getline(file, line);) {
    const std::string place = fmt::format("{}:{}", path, ++number);
    for (const po::option& item : parse_setting_line(line, place)) {
      const std::string& key = item.string_key;
      if (!std::ranges::contains(keys, key)) {
        throw invalid_input(fmt::format("{}: unknown setting {}; {}",
                                        place,
                                        in_quotes(key),
                                        suggestion_or(key, keys, "--help lists the names")));
      }
      const Setting setting{item.value.at(0), fmt::format("{}: {}", place, key)};
      if (!settings.emplace(key, setting).second) {
        throw invalid_input(setting.origin + " is set twice");
      }
    }
  }
  if (!file.eof()) {
    throw invalid_input(
        fmt::format("--config: cannot read {}: {}", path, std::generic_category().message(errno)));
  }
  return settings;
}

bool enables_flag(const Setting& setting) try {
  boost::any enabled;
  po::validate(enabled, std::vector{setting.value}, static_cast<bool*>(nullptr), 0);
  return !setting.value.empty() && boost::any_cast<bool>(enabled);  // Boost reads "" as true.
} catch (const po::error&) {
  throw invalid_input(setting.origin + ": " + in_quotes(setting.value) + " is not true or false");
}

}  // namespace

CommandLine& CommandLine::configurable(const std::string& variable_prefix) {
  variable_prefix_ = variable_prefix;
  return option("--config",
                "FILE",
                std::nullopt,
                "read arguments and options from NAME = VALUE lines; " + variable_prefix +
                    "* variables override the file");
}

void CommandLine::add_configured(std::map<std::string, std::vector<std::string>>& given) const {
  std::map<std::string, const Option*> by_key;
  std::vector<std::string_view> keys;
  for (const std::vector<Option>* const list : {&positionals_, &options_}) {
    for (const Option& option : *list) {
      if (option.name != "--help" && option.name != "--version") {
        keys.emplace_back(by_key.emplace(setting_key(option.name), &option).first->first);
      }
    }
  }
  SettingMap settings = settings_from_environment(variable_prefix_, keys);
  if (const auto variable = settings.find("config"); variable != settings.end()) {
    given.emplace("--config", std::vector{variable->second.value});
  }
  if (const auto path = given.find("--config"); path != given.end()) {
    std::erase(keys, "config");  // A file cannot include another.
    settings.merge(settings_from_file(path->second.at(0), keys));
  }
  for (const auto& [key, setting] : settings) {
    const Option& target = *by_key.at(key);
    const bool is_flag = target.value.empty();
    if (!is_flag || enables_flag(setting)) {
      given.emplace(target.name, std::vector{setting.value});
    }
  }
}

}  // namespace gradmill::program
