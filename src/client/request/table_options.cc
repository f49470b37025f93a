#include "client/request/table_options.h"

#include "base/diagnostic.h"

namespace gradmill::client {
namespace {

std::string_view default_placeholder(OptionType type) {
  switch (type) {
    case OptionType::kFlag:
      return "";
    case OptionType::kInteger:
      return "N";
    case OptionType::kNumber:
      return "X";
    case OptionType::kDuration:
      return "TIME";
    case OptionType::kChoice:
    case OptionType::kText:
      return "NAME";
    case OptionType::kMapping:
      return "NAME=VALUE";
    default:
      return "LIST";
  }
}

}  // namespace

void add_table_option(program::CommandLine& line, const pipeline::Option& option) {
  const std::string placeholder(option.placeholder.empty() ? default_placeholder(option.type)
                                                           : option.placeholder);
  line.option(command_line_spelling(option.name), placeholder, std::nullopt, option.description())
      .values(option.choices);
  for (const std::string& alias : option.aliases) {
    line.alias(command_line_spelling(alias));
  }
}

OptionValues given_options(const program::Arguments& arguments, std::string_view group) {
  OptionValues values;
  for (const pipeline::Option& option : pipeline::option_table()) {
    const std::string name = command_line_spelling(option.name);
    if (arguments.given(name) && (group.empty() || option.group == group)) {
      values[option.name] = option.type == OptionType::kFlag ? "true" : arguments.raw(name);
    }
  }
  return values;
}

void add_read_options(program::CommandLine& line) {
  for (const pipeline::Option& option : pipeline::option_table()) {
    if (option.group == pipeline::kFileOptions && option.name != "on_bad_rows") {
      add_table_option(line, option);
    }
  }
}

table::ReadOptions parse_read_options(const program::Arguments& arguments) {
  return pipeline::parse_training_options(given_options(arguments, pipeline::kFileOptions)).reading;
}

}  // namespace gradmill::client
