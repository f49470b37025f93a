#include "client/commands/describe_command.h"

#include "base/program/exit_code.h"
#include "client/commands/quick_exit.h"
#include "client/report/schema_table.h"
#include "pipeline/plan/folds.h"
#include "pipeline/read/data_set.h"
#include "pipeline/submission.h"
#include "table/read/read_table.h"

namespace gradmill::client {

int run(const DescribeRequest& request, CoordinatorClient& /*link*/, const Console& console) {
  const QuickExit quick_exit(console);
  if (std::optional<table::Schema> images =
          pipeline::describe_image_folders({request.tables}, request)) {
    label_paths(*images, console);
    write_schema(console.out, *images, request.format);
    return program::kSucceeded;
  }
  pipeline::DataFiles files = pipeline::find_data_files({request.tables});
  table::Table table = table::read_table(files.training, request.reading);
  files.ignored.insert_range(files.ignored.begin(), files.validation);
  if (!files.ignored.empty()) {
    table.notes.push_back(table::ignored_files_note(files.ignored));
  }
  table::SchemaOptions options = request.columns;
  options.uses_text = true;  // As the default recipe does.
  table::Schema schema = table::infer_schema(table, options);
  const Diagnostics suggestions = pipeline::split_suggestions(table, schema);
  schema.warnings.insert(schema.warnings.end(), suggestions.begin(), suggestions.end());
  label_paths(schema, console);
  write_schema(console.out, schema, request.format);
  return program::kSucceeded;
}

}  // namespace gradmill::client
