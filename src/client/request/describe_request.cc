#include "client/request/describe_request.h"

#include "base/program/arguments.h"
#include "client/request/command.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/read_options.h"
#include "client/request/schema_options.h"

namespace gradmill::client {

std::optional<Request> parse_describe(const std::vector<std::string>& words) {
  program::CommandLine line(program_name() + " describe",
                            "Summarise the columns of a table and report likely data problems.");
  line.positional("<file>", kTablesHelp);
  add_schema_options(line);
  line.option("--weight", "COLUMN", "", kRowWeightHelp);
  add_read_options(line);
  add_bad_rows_option(line);

  line.epilogue("This command runs locally. It needs a coordinator only for store:NAME.\n");
  DescribeRequest request;
  std::vector<std::string> rest = words;
  request.tables = take_extra_positionals(rest, 1);
  const auto arguments = parse_local_or_common(line, rest, request);
  if (!arguments) {
    return std::nullopt;
  }

  request.tables.insert(request.tables.begin(), arguments->text("<file>"));
  request.reading = parse_read_options(*arguments);
  request.columns = read_schema_options(*arguments);
  request.columns.weight = arguments->text("--weight");
  return request;
}

}  // namespace gradmill::client
