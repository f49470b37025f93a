#include "pipeline/options/model_recipe.h"

#include <algorithm>

#include "base/json_codec.h"
#include "ml/ensemble/portfolio.h"
#include "pipeline/options/option_table.h"
#include "table/encode/derived_column.h"

namespace gradmill::pipeline {

void visit_fields(MaybeConst<NamedCross> auto& cross, const auto& field) {
  field("keys", cross.keys);
  field("prior_rows", cross.prior_rows);
}

void visit_fields(MaybeConst<NamedDerived> auto& derived, const auto& field) {
  field("operation", derived.operation);
  field("left", derived.left);
  field("right", derived.right);
}

namespace {

table::ColumnType type_of_feature(const table::EncodedColumn& column) {
  if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
    return number->date_format.empty() ? table::ColumnType::kNumber : table::ColumnType::kDate;
  }
  return std::holds_alternative<table::CategoricalInput>(column.input)
             ? table::ColumnType::kCategory
             : table::ColumnType::kText;
}

Error malformed_recipe() {
  return invalid_option("recipe_from", "the model's recipe is malformed");
}

}  // namespace

bool is_recipe_option(const std::string& name) {
  constexpr std::array kOthers = {
      "as", "backbone", "budget", "ignore", "recipe_from", "search", "targets"};
  const Option* const option = find_option(name);
  return option != nullptr && !std::ranges::contains(kOthers, name) &&
         (option->group != kFileOptions || name == "na_values" || name == "date_format");
}

ModelRecipe ModelRecipe::of(const formats::ModelFile& model, const std::string& name) {
  if (model.metadata_value("recipe").empty() || !model.metadata.contains("encoder")) {
    throw invalid_option("recipe_from",
                         name +
                             " has no recipe; only an ensemble that version 0.4 or later has "
                             "trained on a table, without a backbone, has one");
  }
  ModelRecipe recipe = from_text(model.metadata_value("recipe"));
  const table::Encoder encoder = table::Encoder::from_text(model.metadata_value("encoder"));
  for (const table::EncodedColumn& column : encoder.columns()) {
    recipe.features[column.name] = type_of_feature(column);
  }
  recipe.other_columns = encoder.header().names;
  std::erase_if(recipe.other_columns,
                [&](const std::string& column) { return recipe.features.contains(column); });
  return recipe;
}

std::string ModelRecipe::text() const {
  nlohmann::json object = {{"options", options}, {"crosses", JsonMapping::write(crosses)}};
  if (!derived.empty()) {
    object["derived"] = JsonMapping::write(derived);
  }
  for (const std::string& candidate : candidates) {
    object["candidates"].push_back(parse_json(candidate));
  }
  for (const auto& [column, type] : features) {
    object["features"][column] = table::kColumnTypeNames.at(static_cast<std::size_t>(type));
  }
  for (const std::string& column : other_columns) {
    object["other_columns"].push_back(column);
  }
  return object.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

ModelRecipe ModelRecipe::from_text(std::string_view text) try {
  const nlohmann::json object = parse_json(text);
  ModelRecipe recipe;
  object.at("options").get_to(recipe.options);
  JsonMapping::read(object.at("crosses"), recipe.crosses);
  JsonMapping::read(object.value("derived", nlohmann::json::array()), recipe.derived);
  for (const nlohmann::json& candidate : object.at("candidates")) {
    recipe.candidates.push_back(candidate.dump());
  }
  for (const auto& [column, type] :
       object.value("features", std::map<std::string, std::string>())) {
    const auto found = std::ranges::find(table::kColumnTypeNames, type);
    if (found == table::kColumnTypeNames.end()) {
      throw malformed_recipe();
    }
    recipe.features[column] =
        static_cast<table::ColumnType>(found - table::kColumnTypeNames.begin());
  }
  recipe.other_columns = object.value("other_columns", std::vector<std::string>());
  if (recipe.candidates.empty() || recipe.candidates.size() > ml::kListedCandidatesMax) {
    throw malformed_recipe();
  }
  return recipe;
} catch (const nlohmann::json::exception&) {
  throw malformed_recipe();
}

OptionValues ModelRecipe::complete(OptionValues given) const {
  OptionValues inherited = options;
  std::erase_if(inherited, [](const auto& entry) { return !is_recipe_option(entry.first); });
  if (given.contains("label") && given.at("label") != inherited["label"]) {
    inherited.erase("task");
  }
  for (const Option& option : option_table()) {
    if (const std::string other(option.excludes); given.contains(other)) {
      inherited.erase(option.name);
    } else if (given.contains(option.name)) {
      inherited.erase(other);
    }
  }
  given.merge(inherited);
  return given;
}

}  // namespace gradmill::pipeline
