#include "client/request/schema_options.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "protocol/rule_names.h"

namespace gradmill::client {
namespace {

/// COLUMN=category or COLUMN=number; the name may hold a '=', too.
std::pair<std::string, table::ColumnType> type_in(const std::string& wish) {
  const std::size_t equals = wish.rfind('=');
  if (equals != std::string::npos) {
    const std::string_view type = std::string_view(wish).substr(equals + 1);
    for (const auto known : {table::ColumnType::kCategory, table::ColumnType::kNumber}) {
      if (type == table::kColumnTypeNames[static_cast<std::size_t>(known)]) {
        return {wish.substr(0, equals), known};
      }
    }
  }
  throw invalid_input("--as: " + program::in_quotes(wish) +
                      " is not COLUMN=category or COLUMN=number");
}

}  // namespace

void add_schema_options(program::CommandLine& line) {
  line.option("--label",
              "COLUMN",
              std::nullopt,
              "what is to be learnt: a name, a number, first or last")
      .option("--ignore", "LIST", std::nullopt, "columns to leave out, with commas between")
      .option("--as", "LIST", std::nullopt, "what columns are: NAME=category,NAME=number")
      .option("--task", "NAME", std::nullopt, "what to learn: classification or regression")
      .values(table::kTaskNames);
}

table::SchemaWishes schema_wishes_in(const program::Arguments& arguments) {
  table::SchemaWishes wishes;
  if (arguments.given("--label")) {
    wishes.label = arguments.text("--label");
  }
  if (arguments.given("--ignore")) {
    wishes.ignored = arguments.names("--ignore");
  }
  if (arguments.given("--as")) {
    for (const std::string& wish : arguments.names("--as")) {
      wishes.types.insert(type_in(wish));
    }
  }
  if (arguments.given("--task")) {
    wishes.task =
        named<table::Task>(arguments.choice("--task", table::kTaskNames), table::kTaskNames);
  }
  return wishes;
}

}  // namespace gradmill::client
