// Options that control how table files are parsed.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

/// How a table is written. A separator or header that is unset is inferred. Models store the format
/// of their training data.
struct TextFormat {
  std::optional<char> delimiter{};  ///< A space means any run of spaces and tabs.
  std::optional<char> decimal{};    ///< The decimal separator, '.' or ','.
  std::optional<bool> has_header{};
  std::string encoding{};  ///< An iconv(3) name, such as "cp1252". Empty means UTF-8.
  /// Replaces the default missing-value markers, such as NA. An empty field is always missing.
  std::optional<std::vector<std::string>> na_values{};
  /// Whether most numbers of the training table had decimal commas.
  bool prefers_decimal_comma = false;
  /// The strptime(3) format of a model's input dates, if it differs from training. Not stored.
  std::string date_format{};

  /// Returns this format with its unset properties taken from `defaults`.
  [[nodiscard]] TextFormat with_defaults(const TextFormat& defaults) const;
  /// Throws Error(kInvalidInput), naming the command-line option, if a property is invalid.
  void check() const;

  friend bool operator==(const TextFormat&, const TextFormat&) = default;
};

/// The treatment of a row with the wrong number of fields.
enum class OnBadRows : std::uint8_t {
  kError,  ///< Throw an error.
  kSkip,   ///< Omit the row and report it in Table::notes.
  kKeep,   ///< Put missing values in its place and list it in Table::bad_rows.
};

struct ReadOptions {
  TextFormat format{};
  OnBadRows on_bad_rows = OnBadRows::kError;
  /// The known column names, such as those of a model ("1", "2", ... for a headerless table).
  /// Without them, header detection is unreliable on very few rows.
  std::vector<std::string> expected{};
  std::string sheet{};  ///< The worksheet to read from a workbook.
  /// The names of the options that the user set for these files, rather than a model or a default.
  std::vector<std::string> explicit_options{};
  /// The columns that the user excludes, by name or 1-based position. They may be nested.
  std::vector<std::string> ignored{};
  /// The names of the only columns whose values matter, if known. All others may be nested.
  std::optional<std::set<std::string>> needed{};

  /// The keys that a model reads from a record, and whether each may be absent. A record is a bad
  /// row if it lacks a key that may not, or lacks one and has an unknown key, which may be a typo.
  std::map<std::string, bool> record_keys{};
  std::stop_token stop{};  ///< Makes the readers throw Error(kCancelled).

  /// Returns whether the rows are to be predicted, so that no row may affect how another is read.
  [[nodiscard]] bool has_independent_rows() const { return on_bad_rows == OnBadRows::kKeep; }
  /// Returns whether the values of the column with this name and zero-based position matter.
  [[nodiscard]] bool needs_column(const std::string& name, std::size_t position) const;
  /// Throws Error(kInvalidInput) if the user set any of `unused`, which the format of `file` lacks.
  void reject_explicit(std::initializer_list<std::string_view> unused,
                       const std::string& file) const;
};

}  // namespace gradmill::table
