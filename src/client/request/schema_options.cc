#include "client/request/schema_options.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "protocol/rule_names.h"

namespace gradmill::client {
namespace {

/// Parses COLUMN=TYPE. The column name may itself contain '='.
std::pair<std::string, table::ColumnType> parse_column_type(const std::string& assignment) {
  const std::size_t equals = assignment.rfind('=');
  if (equals != std::string::npos) {
    const std::string_view type = std::string_view(assignment).substr(equals + 1);
    for (const auto known :
         {table::ColumnType::kCategory, table::ColumnType::kNumber, table::ColumnType::kText}) {
      if (type == table::kColumnTypeNames[static_cast<std::size_t>(known)]) {
        return {assignment.substr(0, equals), known};
      }
    }
  }
  throw invalid_input("--as: " + program::in_quotes(assignment) +
                      " is not COLUMN=category, COLUMN=number or COLUMN=text");
}

}  // namespace

void add_schema_options(program::CommandLine& line) {
  line.option("--label",
              "COLUMN",
              std::nullopt,
              "column to predict: a name, a number, 'first', 'last' or a list (alias: --target)")
      .alias("--target")
      .option("--ignore", "LIST", std::nullopt, "comma-separated columns to exclude")
      .option("--as",
              "LIST",
              std::nullopt,
              "override column types: NAME=category,NAME=number,NAME=text")
      .option("--task", "NAME", std::nullopt, "classification or regression (default: inferred)")
      .values(table::kTaskNames)
      .option("--group",
              "COLUMN",
              std::nullopt,
              "keep rows with the same value, such as a patient ID, in one validation fold")
      .option(
          "--time", "COLUMN", std::nullopt, "validate on the latest rows by this date or number");
}

table::SchemaOptions read_schema_options(const program::Arguments& arguments) {
  table::SchemaOptions options;
  if (arguments.given("--label")) {
    options.label = arguments.text("--label");
  }
  if (arguments.given("--group")) {
    options.group = arguments.text("--group");
  }
  if (arguments.given("--time")) {
    options.time = arguments.text("--time");
  }
  if (arguments.given("--ignore")) {
    options.ignored = arguments.names("--ignore");
  }
  if (arguments.given("--as")) {
    for (const std::string& assignment : arguments.names("--as")) {
      options.types.insert(parse_column_type(assignment));
    }
  }
  if (arguments.given("--task")) {
    options.task =
        named<table::Task>(arguments.choice("--task", table::kTaskNames), table::kTaskNames);
  }
  return options;
}

}  // namespace gradmill::client
