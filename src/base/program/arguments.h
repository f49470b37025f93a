// Command-line parsing with strict validation of values, built on Boost.Program_options.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/number_range.h"

namespace gradmill::program {

/// Quotes user input for an error message, escaping control characters and truncating long values.
[[nodiscard]] std::string in_quotes(const std::string& value);

/// Formats addresses as the comma-separated list that Arguments::addresses() parses.
[[nodiscard]] std::string address_list(const std::vector<Address>& addresses);

/// Returns `installed_name` if the process was started under that name, and otherwise `name`.
[[nodiscard]] std::string invoked_name(const std::string& name, const std::string& installed_name);

/// A parsed command line.
///
/// Each getter takes the name of a positional argument (`<port>`) or an option (`--seed`). If the
/// value is invalid, it throws Error(kInvalidInput) with the name, the value and the expected form.
class Arguments {
 public:
  /// Returns true if the user specified the argument; a default value does not count.
  [[nodiscard]] bool given(const std::string& name) const { return given_.contains(name); }
  [[nodiscard]] bool flag(const std::string& name) const { return given(name); }
  /// Returns true if the argument has a non-empty value, either specified or by default.
  [[nodiscard]] bool has(const std::string& name) const;
  /// Returns a command-line argument's value or its default. An explicitly specified empty string
  /// is invalid.
  [[nodiscard]] const std::string& text(const std::string& name) const;
  /// Like text(), but accepts an empty value.
  [[nodiscard]] const std::string& raw(const std::string& name) const { return values_.at(name); }
  /// Parses an integer in the inclusive range from `min` to `max`.
  [[nodiscard]] std::uint64_t integer(const std::string& name,
                                      std::uint64_t min,
                                      std::uint64_t max) const;
  [[nodiscard]] std::int64_t signed_integer(const std::string& name,
                                            std::int64_t min,
                                            std::int64_t max) const;
  [[nodiscard]] double number(const std::string& name, const NumberRange& range) const;
  /// Parses a non-negative number followed by the unit ms, s, min, h or d.
  [[nodiscard]] std::chrono::milliseconds duration(const std::string& name) const;
  /// Returns a command-line argument's value, which must be one of `choices`.
  [[nodiscard]] const std::string& choice(const std::string& name,
                                          std::span<const std::string_view> choices) const;
  /// Returns a host name or IP address, removing the optional brackets of an IPv6 address.
  [[nodiscard]] std::string host(const std::string& name) const;
  /// Parses HOST:PORT. `expected` describes the accepted values in the error message.
  [[nodiscard]] Address address(const std::string& name,
                                const std::string& expected = "HOST:PORT") const;
  /// Parses HOST or HOST:PORT, with `port` as the default port. IPv6 addresses require brackets.
  [[nodiscard]] Address address(const std::string& name, std::uint16_t port) const;
  /// Parses a non-empty, comma-separated list of distinct names.
  [[nodiscard]] std::vector<std::string> names(const std::string& name) const;
  /// Parses a non-empty, comma-separated list of distinct HOST:PORT addresses.
  [[nodiscard]] std::vector<Address> addresses(const std::string& name) const;

 private:
  friend class CommandLine;
  std::map<std::string, std::string> values_;
  std::map<std::string, bool> given_;
};

struct Completion;

/// Where an option is listed.
enum class Visibility {
  kCommon,    ///< In every help.
  kAdvanced,  ///< Only by the flag --help-all, which the command must declare, and by completion.
};

/// Declares the arguments of a program or command, and derives its parser, help text and shell
/// completion from them. Not thread-safe.
class CommandLine {
 public:
  /// Creates a command-line parser. `program` is the name in the usage line; `purpose` is a
  /// one-line description for the help.
  CommandLine(std::string program, std::string purpose);

  /// Adds the next required positional argument. `name` includes angle brackets, as in "<port>".
  CommandLine& positional(const std::string& name, const std::string& help);
  /// Adds the next optional positional argument. Optional arguments must follow the required ones.
  CommandLine& optional_positional(const std::string& name, const std::string& help);
  /// Starts a section of the help. Options added after this call are listed under `heading`.
  CommandLine& group(const std::string& heading);
  /// Sets the visibility of the options that are added after this call.
  CommandLine& visibility(Visibility level);
  /// Adds an option that takes a value. `name` includes the dashes, and `value` is the placeholder
  /// shown in the help, such as "FILE". With a placeholder such as "NAME=VALUE", the option may be
  /// repeated, and its values are joined by commas.
  CommandLine& option(const std::string& name,
                      const std::string& value,
                      std::optional<std::string> default_value,
                      const std::string& help);
  /// Accepts `name` as another spelling of the latest option. Arguments and messages use the
  /// primary name; the help and shell completion do not list aliases.
  CommandLine& alias(const std::string& name);
  /// Sets the shell completion candidates of the most recently added argument. They are not
  /// enforced.
  CommandLine& values(std::span<const std::string_view> names);
  /// Adds an option that takes no value.
  CommandLine& flag(const std::string& name, const std::string& help);
  /// Adds --config FILE, and makes parse() complete the command line from environment variables
  /// and then from that file. The variable for --state-dir is `variable_prefix` + "STATE_DIR".
  CommandLine& configurable(const std::string& variable_prefix);
  /// Sets the text that the help prints between the description and the arguments.
  CommandLine& prologue(const std::string& text);
  /// Sets the text that the help prints after the options.
  CommandLine& epilogue(const std::string& text);

  /// Parses the command line, without the program name.
  ///
  /// Returns std::nullopt after printing --help or --version on stdout. Throws Error(kInvalidInput)
  /// for missing, unknown or repeated arguments. If a word is --complete=PREFIX, throws Completion
  /// and treats the other words as the text before the shell's cursor.
  [[nodiscard]] std::optional<Arguments> parse(const std::vector<std::string>& words) const;
  /// Returns the help with the options up to `level`.
  [[nodiscard]] std::string help(Visibility level = Visibility::kCommon) const;

 private:
  struct Option {
    std::string name;
    std::string value;  // The placeholder in the help; empty for a flag.
    std::optional<std::string> default_value;
    std::string help;
    std::string group;
    std::vector<std::string> values;  // Candidates for shell completion.
    Visibility visibility = Visibility::kCommon;
  };
  struct PartialParse;

  /// Returns all accepted option names, including aliases.
  [[nodiscard]] std::vector<std::string_view> option_names() const;
  /// Maps the primary name of each specified option to its values, and "" to the positional values.
  [[nodiscard]] std::map<std::string, std::vector<std::string>> tokenize(
      const std::vector<std::string>& words) const;
  /// Adds the values of the environment and the configuration file to `given`, which maps argument
  /// names to values. Existing entries take precedence.
  void add_configured(std::map<std::string, std::vector<std::string>>& given) const;
  /// Detects a shell completion request (--complete=PREFIX) among the arguments `words`, and throws
  /// a Completion that describes the candidates.
  void throw_if_completing(const std::vector<std::string>& words) const;
  /// Returns the option with this name or alias, or nullptr if there is none.
  [[nodiscard]] const Option* find_option(const std::string& name) const;
  [[nodiscard]] PartialParse read(const std::vector<std::string>& words) const;
  [[nodiscard]] Completion completion(const std::vector<std::string>& words,
                                      const std::string& cursor) const;

  std::string program_;
  std::string purpose_;
  std::vector<Option> positionals_;
  std::size_t required_ = 0;  // The number of required positional arguments.
  std::vector<Option> options_;
  std::map<std::string, std::string> aliases_;  // Maps an alias to the option's primary name.
  bool option_is_last_ = false;  // True if the most recently added argument is an option.
  std::string group_;
  Visibility visibility_ = Visibility::kCommon;
  std::string prologue_;
  std::string epilogue_;
  std::string variable_prefix_;  // Empty unless configurable() was called.
};

}  // namespace gradmill::program
