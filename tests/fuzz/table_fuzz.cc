// The input is a table file. An accepted table must have columns of equal length, be describable,
// and survive a round trip through CSV.
#include <unistd.h>

#include <array>
#include <string>

#include <sys/mman.h>

#include "base/error.h"
#include "fuzz/target.h"
#include "table/profile/schema.h"
#include "table/read/read_table.h"

namespace gradmill::fuzz {
namespace {

/// A file that lives in memory.
class MemoryFile {
 public:
  explicit MemoryFile(std::string_view content) : fd_(::memfd_create("table", 0)) {
    GRADMILL_CHECK(::write(fd_, content.data(), content.size()) ==
                   static_cast<ssize_t>(content.size()));
  }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;
  ~MemoryFile() { ::close(fd_); }

  [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(fd_); }

 private:
  int fd_;
};

table::Table table_of(std::string_view content) {
  // Only files are decompressed or read as JSON Lines.
  if (!content.starts_with("\x1F\x8B") && !content.starts_with('{')) {
    const auto on_bad_rows = static_cast<table::OnBadRows>(content.size() % 3);
    return table::parse_table(content, "input", {.on_bad_rows = on_bad_rows});
  }
  const MemoryFile file(content);
  const std::array<std::string, 1> path = {file.path()};
  return table::read_table(path);
}

std::string in_quotes(const std::string& text) {
  std::string quoted = "\"";
  for (const char byte : text) {
    quoted += byte == '"' ? "\"\"" : std::string(1, byte);
  }
  return quoted + '"';
}

/// Writes CSV with the header `names`. A further row of zeros ends the header, because the table's
/// first row could pass for units.
std::string csv_of(const table::Table& table, const std::vector<std::string>& names) {
  std::string text = "sep=,\n";
  for (const auto& row : {names, std::vector<std::string>(names.size(), "0")}) {
    for (std::size_t n = 0; n < row.size(); ++n) {
      text += (n == 0 ? "" : ",") + row[n];
    }
    text += '\n';
  }
  for (std::size_t row = 0; row < table.rows(); ++row) {
    for (std::size_t n = 0; n < table.columns.size(); ++n) {
      const table::Column& column = table.columns[n];
      const std::string words = column.format_cell(column.cells[row]);
      text += (n == 0 ? "" : ",") + (column.cells[row].is_text() ? in_quotes(words) : words);
    }
    text += '\n';
  }
  return text;
}

void check(const table::Table& table, bool is_json) {
  for (const table::Column& column : table.columns) {
    GRADMILL_CHECK(column.cells.size() == table.rows());
    for (std::size_t row = 0; row < table.rows(); ++row) {
      GRADMILL_CHECK(column.cells[row].is_missing() || !column.original_text(row).empty());
    }
  }
  for (const table::BadRow& bad : table.bad_rows) {
    GRADMILL_CHECK(bad.row < table.rows() && table.columns.front().cells[bad.row].is_missing());
  }
  if (is_json) {
    return;  // Its strings may have control characters, which CSV cannot hold.
  }
  if (table.columns.size() < 2) {
    return;  // A row with only a missing value would be a blank line.
  }
  std::vector<std::string> names(table.columns.size());
  for (std::size_t n = 0; n < names.size(); ++n) {
    names[n] = "name of column " + std::to_string(n);
  }
  const table::Table again = table::parse_table(csv_of(table, names), "again", {.expected = names});
  GRADMILL_CHECK(again.rows() == table.rows() + 1);
  GRADMILL_CHECK(again.columns.size() == table.columns.size());
}

}  // namespace
}  // namespace gradmill::fuzz

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  try {
    table::Table table = fuzz::table_of(fuzz::text_of(data, size));
    fuzz::check(table, data[0] == '{');
    static_cast<void>(table::infer_schema(table, {}));
  } catch (const Error& error) {
    fuzz::check_message(error.what());
  }
  return 0;
}
