#include "client/request/describe_request.h"

#include "base/program/arguments.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/table_options.h"

namespace gradmill::client {

std::optional<Request> parse_describe(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " describe",
      "Summarise a table or folders of images, and report likely data problems.");
  line.positional("<file>", kTablesHelp);
  for (const pipeline::Option& option : pipeline::option_table()) {
    if (option.group == pipeline::kColumnOptions || option.group == pipeline::kFileOptions) {
      add_table_option(line, option);
    }
  }

  line.epilogue("This command runs locally. It needs a coordinator only for store:NAME.\n");
  DescribeRequest request;
  std::vector<std::string> rest = words;
  request.tables = take_extra_positionals(rest, 1);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }

  request.tables.insert(request.tables.begin(), arguments->text("<file>"));
  static_cast<pipeline::TrainingOptions&>(request) =
      pipeline::parse_training_options(given_options(*arguments));
  return request;
}

}  // namespace gradmill::client
