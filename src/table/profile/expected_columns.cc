#include "table/profile/expected_columns.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "gradmill/options.h"

namespace gradmill::table {

SchemaOptions with_expected_columns(const Table& table, SchemaOptions options) {
  if (options.expected_features.empty()) {
    return options;
  }
  std::set<std::string_view> present;
  for (const Column& column : table.columns) {
    present.insert(column.name);
    const auto expected = options.expected_features.find(column.name);
    if (expected == options.expected_features.end()) {
      if (!options.types.contains(column.name)) {
        options.ignored.push_back(column.name);
      }
    } else if (expected->second == ColumnType::kNumber &&
               std::all_of(column.cells.begin(),
                           column.cells.end(),
                           [](Cell cell) { return !cell.is_text(); }) &&
               std::any_of(column.cells.begin(), column.cells.end(), [](Cell cell) {
                 return cell.is_number();
               })) {
      options.types.try_emplace(column.name, ColumnType::kNumber);
    }
  }
  std::erase_if(options.types, [&](const auto& entry) {
    return options.expected_features.contains(entry.first) && !present.contains(entry.first);
  });
  return options;
}

void report_changed_columns(const SchemaOptions& options, Schema& schema) {
  if (options.expected_features.empty()) {
    return;
  }
  const auto warn = [&](const std::string& name, const std::string& change) {
    schema.warnings.push_back(
        {.code = "changed_column",
         .column = name,
         .message = fmt::format("column {} {}", formats::in_quotes(name), change)});
  };
  const auto name_of = [](ColumnType type) {
    return kColumnTypeNames.at(static_cast<std::size_t>(type));
  };
  std::map<std::string, ColumnType> absent = options.expected_features;
  const std::set<std::string_view> others(options.expected_others.begin(),
                                          options.expected_others.end());
  std::vector<const ColumnSummary*> added;
  for (const ColumnSummary& column : schema.columns) {
    if (const auto expected = absent.extract(column.name)) {
      if (expected.mapped() == ColumnType::kConstant) {
        if (column.is_used && column.type != ColumnType::kConstant) {
          schema.notes.push_back(
              {.code = "reconsidered_column",
               .column = column.name,
               .message = fmt::format("using column {}, which was constant or empty in the recipe",
                                      formats::in_quotes(column.name))});
        }
      } else if (column.values + (column.missing > 0 ? 1 : 0) <= 1) {
        warn(column.name, column.values == 0 ? "has become empty" : "has become constant");
      } else if (column.type != expected.mapped() && !options.types.contains(column.name)) {
        warn(column.name,
             fmt::format("has changed its type from {} to {}{}",
                         name_of(expected.mapped()),
                         name_of(column.type),
                         column.is_used ? "" : ", and is not used"));
      }
    } else if (!column.is_used && !others.contains(column.name) && column.name != options.weight &&
               column.name != options.group) {
      added.push_back(&column);
    }
  }
  for (const auto& [name, type] : absent) {
    if (type != ColumnType::kConstant) {
      warn(name, "of the recipe is missing, so the model is trained without it");
    }
  }
  if (!added.empty()) {
    const ColumnSummary& first = *added.front();
    const ColumnType type = first.type == ColumnType::kNumber || first.type == ColumnType::kText
                                ? first.type
                                : ColumnType::kCategory;
    schema.notes.push_back(
        {.code = "new_columns",
         .column = first.name,
         .message =
             fmt::format("ignoring {} that the recipe lacks{} {}",
                         added.size() == 1 ? "a column" : fmt::format("{} columns", added.size()),
                         added.size() == 1 ? ":" : ", such as",
                         formats::in_quotes(first.name)),
         .remedy = {"as",
                    join_list({fmt::format("{}={}", first.name, name_of(type))}),
                    "use {} to add it"}});
  }
}

}  // namespace gradmill::table
