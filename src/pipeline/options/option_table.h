// The table of training options. The command line, the HTTP API and its schema, the Python
// estimators, the web form and the reference page are all derived from it.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/number_range.h"
#include "pipeline/options/option_scope.h"
#include "pipeline/options/training_options.h"

namespace gradmill::pipeline {

class OptionValue;

/// The headings of the groups that also serve to read or describe a table without training.
inline constexpr std::string_view kColumnOptions = "Columns";
inline constexpr std::string_view kFileOptions = "File format";

/// A row of the option table.
struct Option {
  std::string name{};  ///< With underscores.
  OptionType type = OptionType::kText;
  NumberRange
      range{};  ///< Of a number, of each integer in a list, or of a duration in milliseconds.
  std::span<const std::string_view>
      choices{};                   ///< For a mapping, the keywords that can replace it.
  std::string_view placeholder{};  ///< Replaces the type's placeholder in the command line's help.
  std::string help{};
  std::string default_text{};  ///< For readers, since most defaults depend on the data.
  bool is_common = false;      ///< Whether the short help and the first web form show the option.
  bool is_for_cnns = false;    ///< Whether fine-tuning and the small CNN accept the option.
  std::vector<const OptionScope*> scopes{};  ///< A job must be in all of them.
  std::string_view excludes{};               ///< An option that must not be given with this option.
  std::vector<std::string> aliases{};        ///< Further names on the command line.
  /// Parses and stores a value. Throws Error(kInvalidInput).
  std::function<void(TrainingOptions&, const OptionValue&)> store{};
  std::string_view group{};  ///< The heading under which the option is listed.

  [[nodiscard]] bool has_scope(const OptionScope& scope) const;
  /// Returns the help with the choices, the default and the scopes.
  [[nodiscard]] std::string description() const;
};

/// Returns all options, group by group. Thread-safe.
[[nodiscard]] const std::vector<Option>& option_table();

/// Returns the option with this name, or null. Thread-safe.
[[nodiscard]] const Option* find_option(std::string_view name);

}  // namespace gradmill::pipeline
