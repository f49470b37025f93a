#include "client/report/schema_table.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <ostream>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/json.h"
#include "wire/schema_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

constexpr std::size_t kShown = 5;  // Longer lists of values or names are truncated.

std::string type_name(table::ColumnType type) {
  return std::string(table::kColumnTypeNames[static_cast<std::size_t>(type)]);
}

/// Formats value counts, for example "elm: 17, ash: 12, oak, and 3 more".
std::string values_text(const std::vector<table::ValueFrequency>& values, std::uint64_t all) {
  constexpr std::size_t kWidth = 20;
  std::string text;
  const std::size_t shown = std::min(values.size(), kShown);
  for (std::size_t n = 0; n < shown; ++n) {
    const std::string value = plain_value(values[n].value);
    const std::string_view start = cut_to_columns(value, kWidth);
    text += (n == 0 ? "" : ", ") + std::string(start) + (start.size() < value.size() ? "..." : "") +
            (values[n].rows == 1 ? "" : ": " + std::to_string(values[n].rows));
  }
  return text + (all > shown ? ", and " + std::to_string(all - shown) + " more" : "");
}

std::string label_text(const table::Schema& schema) {
  const std::size_t targets = schema.targets.size();
  std::string names;
  for (std::size_t n = 0; n < std::min(targets, kShown); ++n) {
    names += (n == 0 ? "" : ", ") + plain_value(schema.columns[schema.targets[n]].name);
  }
  names += targets > kShown ? ", and " + std::to_string(targets - kShown) + " more" : "";
  if (!schema.target_classes.empty()) {
    return names + ": multi-label classification, " + std::to_string(targets) + " labels";
  }
  if (schema.task == table::Task::kRegression) {
    const table::ColumnSummary& first = schema.columns[schema.targets.front()];
    return names + ": regression, " +
           (targets == 1 ? "values" : std::to_string(targets) + " targets, the first") + " from " +
           first.minimum + " to " + first.maximum;
  }
  return names + ": " + std::to_string(schema.classes.size()) +
         " classes: " + values_text(schema.classes, schema.classes.size());
}

void write_diagnostics(std::ostream& to, const table::Schema& schema) {
  for (const Diagnostic& note : schema.notes) {
    to << plain_line(note.text()) << '\n';
  }
  for (const Diagnostic& warning : schema.warnings) {
    to << "warning: " << plain_line(warning.text()) << '\n';
  }
  to << std::flush;
}

void write_image_classes(std::ostream& to, const table::Schema& schema) {
  write_properties(to,
                   {{"images", std::to_string(schema.rows)},
                    {"classes", std::to_string(schema.classes.size())}});
  to << '\n';
  Table classes = {{"CLASS"}, {"IMAGES", Table::Align::kRight}};
  for (const table::ValueFrequency& entry : schema.classes) {
    classes.add({entry.value, std::to_string(entry.rows)});
  }
  classes.write(to);
}

void write_column_summaries(std::ostream& to, const table::Schema& schema) {
  write_properties(to, {{"rows", std::to_string(schema.rows)}, {"label", label_text(schema)}});
  to << '\n';
  Table columns = {{"COLUMN"},
                   {"TYPE"},
                   {"USED"},
                   {"MISSING", Table::Align::kRight},
                   {"DISTINCT", Table::Align::kRight},
                   {"RANGE OR MOST FREQUENT"}};
  for (const table::ColumnSummary& column : schema.columns) {
    columns.add({column.name,
                 type_name(column.type),
                 column.is_used ? "yes" : "no",
                 std::to_string(column.missing),
                 std::to_string(column.values),
                 column.minimum.empty() ? values_text(column.most_frequent, column.values)
                                        : column.minimum + " .. " + column.maximum});
  }
  columns.write(to);
}

}  // namespace

void write_schema(std::ostream& to, const table::Schema& schema, Format format) {
  if (format == Format::kJson) {
    write_json(to, schema_to_json(schema));
    return;
  }
  const bool has_images = schema.columns.front().type == table::ColumnType::kImage;
  has_images ? write_image_classes(to, schema) : write_column_summaries(to, schema);
  to << (schema.notes.empty() && schema.warnings.empty() ? "" : "\n");
  write_diagnostics(to, schema);
}

void write_summary(std::ostream& to, const table::Schema& schema) {
  std::map<table::ColumnType, std::size_t> types;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n)) {
      ++types[schema.columns[n].type];
    }
  }
  to << schema.rows << " rows; feature columns";
  for (const auto& [type, columns] : types) {
    to << (type == types.begin()->first ? ": " : ", ") << columns << ' '
       << (type == table::ColumnType::kNumber     ? "numeric"
           : type == table::ColumnType::kCategory ? "categorical"
                                                  : type_name(type));
  }
  to << "\nlabel column " << label_text(schema) << '\n';
  write_diagnostics(to, schema);
}

ordered_json schema_to_json(const table::Schema& schema) {
  return wire::to_json(wire::to_wire(schema));
}

void label_paths(table::Schema& schema, const Console& console) {
  for (auto* const lines : {&schema.notes, &schema.warnings}) {
    for (Diagnostic& line : *lines) {
      line.message = console.label_paths(line.message);
    }
  }
}

}  // namespace gradmill::client
