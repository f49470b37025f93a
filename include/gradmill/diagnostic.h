// Notes, warnings and error causes in a form that programs can act on.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace gradmill {

/// An option that resolves a diagnostic.
struct Remedy {
  std::string option{};                ///< Its name with underscores; empty if there is no remedy.
  std::optional<std::string> value{};  ///< The text of its value; unset if the user has to choose.
  std::string advice = "use {}";       ///< A clause in which "{}" stands for the option and value.

  friend bool operator==(const Remedy&, const Remedy&) = default;
};

/// Writes an option, and its value if there is one, in the syntax of an interface.
using OptionSpelling =
    std::function<std::string(const std::string& option, const std::optional<std::string>& value)>;

/// A note, a warning or the cause of an error. The message never spells an option, because each
/// interface has its own syntax.
struct Diagnostic {
  std::string code{};     ///< A stable identifier, such as "target_leakage"; empty if unclassified.
  std::string option{};   ///< The option that is at fault, if any.
  std::string column{};   ///< The column that the message is about, if any.
  std::string message{};  ///< One line.
  Remedy remedy{};

  /// Returns "OPTION: MESSAGE; ADVICE", without the parts that are absent.
  [[nodiscard]] std::string text(const OptionSpelling& spell) const;
  /// Returns the text with the options spelled as on the command line.
  [[nodiscard]] std::string text() const;

  friend bool operator==(const Diagnostic&, const Diagnostic&) = default;
};

}  // namespace gradmill
