#include "pipeline/evaluate/model_changes.h"

#include <map>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/plain_text.h"
#include "model/signature.h"
#include "pipeline/options/model_recipe.h"
#include "pipeline/options/training_options.h"

namespace gradmill::pipeline {
namespace {

/// The property of each named thing, such as the type of each column. A property may be empty.
using Properties = std::map<std::string, std::string>;

std::string quoted_property_name(const std::string& name) { return quoted_value(name, 64); }

std::string input_type_name(const table::EncodedColumn& column) {
  if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
    return number->date_format.empty() ? "number" : "date";
  }
  return std::holds_alternative<table::CategoricalInput>(column.input) ? "category" : "text";
}

Properties input_columns_of(const model::Signature& signature) {
  Properties types;
  for (const table::EncodedColumn& column : signature.encoder.columns()) {
    types[quoted_property_name(column.name)] = input_type_name(column);
  }
  for (const std::string& column : signature.text_columns) {
    types[quoted_property_name(column)] = "text";
  }
  return types;
}

Properties class_names_of(const model::Signature& signature) {
  Properties classes;
  for (const std::string& label : signature.labels) {
    classes[quoted_property_name(label)] = "";
  }
  return classes;
}

Properties constraints_of(const formats::ModelFile& model) {
  if (model.metadata_value("recipe").empty()) {
    return {};
  }
  const OptionValues options = ModelRecipe::from_text(model.metadata_value("recipe")).options;
  Properties constraints;
  if (const auto found = options.find("monotone"); found != options.end()) {
    for (const auto& [column, direction] : parse_training_options({*found}).monotone) {
      constraints["monotone " + quoted_property_name(column)] =
          direction > 0 ? "increasing" : "decreasing";
    }
  }
  if (const auto found = options.find("max_latency"); found != options.end()) {
    constraints[found->first] = plain_line(found->second);
  }
  return constraints;
}

void list_differences(std::string_view things,
                      const Properties& before,
                      const Properties& after,
                      std::vector<std::string>& lines) {
  const auto with_property = [](const Properties::value_type& entry) {
    return entry.second.empty() ? entry.first : entry.first + " (" + entry.second + ')';
  };
  std::vector<std::string> added;
  std::vector<std::string> dropped;
  std::vector<std::string> changed;
  for (const auto& entry : after) {
    if (const auto old = before.find(entry.first); old == before.end()) {
      added.push_back(with_property(entry));
    } else if (old->second != entry.second) {
      changed.push_back(fmt::format("{} ({}, was {})", entry.first, entry.second, old->second));
    }
  }
  for (const auto& entry : before) {
    if (!after.contains(entry.first)) {
      dropped.push_back(with_property(entry));
    }
  }
  const auto list = [&](std::string_view change, std::vector<std::string>& items) {
    constexpr std::size_t kListedMax = 50;
    if (const std::size_t count = items.size(); count > kListedMax) {
      items.resize(kListedMax);
      items.push_back(fmt::format("and {} more", count - kListedMax));
    }
    if (!items.empty()) {
      lines.push_back(fmt::format("{} {}: {}", change, things, fmt::join(items, ", ")));
    }
  };
  list("new", added);
  list("dropped", dropped);
  list("changed", changed);
}

}  // namespace

std::vector<std::string> describe_changes(const formats::ModelFile& before,
                                          const formats::ModelFile& after) {
  const model::Signature old_signature = model::Signature::of(before, "the current version");
  const model::Signature new_signature = model::Signature::of(after, "the new version");
  std::vector<std::string> lines;
  list_differences(
      "columns", input_columns_of(old_signature), input_columns_of(new_signature), lines);
  list_differences("classes", class_names_of(old_signature), class_names_of(new_signature), lines);
  list_differences("constraints", constraints_of(before), constraints_of(after), lines);
  return lines;
}

}  // namespace gradmill::pipeline
