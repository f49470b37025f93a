#include "client/commands/describe_command.h"

#include "base/program/exit_code.h"
#include "client/report/schema_table.h"
#include "engine/data_set.h"
#include "table/read_table.h"

namespace gradmill::client {

int run(const DescribeRequest& request, CoordinatorClient& /*link*/, const Console& console) {
  const table::Table table =
      table::read_table(engine::find_data_files(request.tables, "").training);
  table::Schema schema = table::infer_schema(table, request.columns);
  label_paths(schema, console);
  write_schema(console.out, schema, request.format);
  return program::kSucceeded;
}

}  // namespace gradmill::client
