// The training options that the command line, the HTTP API, C++ and Python share.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill {

/// The options that the user set. A key is the command-line name with underscores, such as
/// "learning_rate", and a value is the text that would follow it.
using OptionValues = std::map<std::string, std::string>;

/// The syntax of an option's value.
enum class OptionType {
  kFlag,  ///< "true" or "false".
  kInteger,
  kNumber,
  kDuration,  ///< A number followed by ms, s, min, h or d.
  kChoice,
  kText,
  kTextList,     ///< See join_list().
  kIntegerList,  ///< Such as "256,128".
  kMapping,      ///< A list of KEY=VALUE. A key may contain '='.
};

struct OptionInfo {
  std::string name;
  OptionType type = OptionType::kText;
  std::string help;                 ///< The purpose, the default, and where the option applies.
  std::vector<std::string> scopes;  ///< What it is restricted to, such as "tables" or "regression".
};

/// Lists the options that train() accepts. Thread-safe.
[[nodiscard]] std::vector<OptionInfo> list_training_options();

/// Joins `elements` with commas. Commas and backslashes within them are escaped with a backslash.
[[nodiscard]] std::string join_list(const std::vector<std::string>& elements);
/// Reverses join_list(). An empty text has no elements, and other backslashes are literal.
[[nodiscard]] std::vector<std::string> split_list(std::string_view text);

}  // namespace gradmill
