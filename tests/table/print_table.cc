// Dumps a parsed table for comparison with other readers. Usage: print_table PATH [ENCODING]
//
// Each record is a column: its name and cells, delimited by the ASCII unit separator. Text cells
// are prefixed with an apostrophe.
#include <cstdio>
#include <string>

#include "base/error.h"
#include "table/read/read_table.h"

int main(int argc, char** argv) try {
  namespace table = gradmill::table;
  const table::Table all = table::read_table(table::list_table_files(argc > 1 ? argv[1] : "-"),
                                             {.format = {.encoding = argc > 2 ? argv[2] : ""}});
  for (const table::Column& column : all.columns) {
    std::string line = column.name;
    for (const table::Cell cell : column.cells) {
      line += (cell.is_text() ? "\x1F'" : "\x1F") + column.format_cell(cell);
    }
    std::printf("%s\x1E\n", line.c_str());
  }
} catch (const gradmill::Error& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 2;
}
