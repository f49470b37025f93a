// Prints a table as it is read, for other readers to compare: a line for each column, with its
// name and its cells, which unit separators part. Texts begin with a quote. usage: print_table PATH
#include <cstdio>
#include <string>

#include "base/error.h"
#include "table/read_table.h"

int main(int argc, char** argv) try {
  namespace table = gradmill::table;
  const table::Table all = table::read_table(table::files_of(argc > 1 ? argv[1] : "-"));
  for (const table::Column& column : all.columns) {
    std::string line = column.name;
    for (const table::Cell cell : column.cells) {
      line += (cell.is_text() ? "\x1F'" : "\x1F") + column.in_words(cell);
    }
    std::printf("%s\x1E\n", line.c_str());
  }
} catch (const gradmill::Error& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 2;
}
