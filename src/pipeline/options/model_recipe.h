// How a model was trained, so that the option recipe_from can repeat it on new data.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gradmill/options.h"
#include "model/formats/model_file.h"
#include "table/encode/encoder.h"
#include "table/profile/column_summary.h"

namespace gradmill::pipeline {

/// A combination of columns that the search for crosses has found.
struct NamedCross {
  std::vector<std::string> keys{};  ///< See DescribedKey::name.
  double prior_rows = 1;
};

/// A table::DerivedColumn, by the names of its operands.
struct NamedDerived {
  table::DerivedColumn::Operation operation{};
  std::string left{};
  std::string right{};
};

struct ModelRecipe {
  /// The options that describe the model rather than the file or the search. Columns are named.
  OptionValues options{};
  std::vector<NamedCross> crosses{};
  std::vector<NamedDerived> derived{};
  std::vector<std::string> candidates{};  ///< Those with weight, each from Candidate::text().
  /// The type kConstant marks a column that becomes a feature as soon as it varies.
  std::map<std::string, table::ColumnType> features{};
  std::vector<std::string> other_columns{};

  /// Reads the recipe of a model, which `name` identifies in messages. The columns are those of its
  /// encoder. Throws Error(kInvalidInput) if it has no recipe.
  [[nodiscard]] static ModelRecipe of(const formats::ModelFile& model, const std::string& name);

  /// Serialises the recipe as a JSON object.
  [[nodiscard]] std::string text() const;
  /// Parses the untrusted result of text(). Throws Error(kInvalidInput).
  [[nodiscard]] static ModelRecipe from_text(std::string_view text);

  /// Returns the `given` options, completed with those of the recipe that do not conflict with
  /// them.
  [[nodiscard]] OptionValues complete(OptionValues given) const;
};

/// Returns whether a recipe keeps an option.
[[nodiscard]] bool is_recipe_option(const std::string& name);

}  // namespace gradmill::pipeline
