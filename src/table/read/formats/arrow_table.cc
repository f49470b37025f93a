#include "table/read/formats/arrow_table.h"

#include <cmath>
#include <cstring>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "gradmill/options.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/read/formats/table_worker.h"
#include "table/read/source/names.h"

namespace gradmill::table {
namespace {

/// The type of a nested column in the first chunk.
constexpr std::string_view kArrowNested = "nested";
/// The kinds of a column in a later chunk. Any other has text.
constexpr std::size_t kArrowDoubles = 0;
constexpr std::size_t kArrowDecimals = 2;

void require_valid_chunk(bool is_valid) {
  if (!is_valid) {
    throw Error(ErrorCode::kFailed, "the worker process sent a malformed table");
  }
}

/// Consumes an untrusted chunk, whose layout python/gradmill/worker/arrow_reader.py describes.
class ArrowChunk {
 public:
  explicit ArrowChunk(std::string_view bytes) : rest_(bytes) {}

  template <class T>
  std::vector<T> values(std::size_t count) {
    require_valid_chunk(count > 0);
    const std::string_view bytes = take(count * sizeof(T));
    std::vector<T> result(count);
    std::memcpy(result.data(), bytes.data(), bytes.size());
    return result;
  }

  std::size_t integer() { return values<std::uint32_t>(1).front(); }

  std::vector<std::string_view> strings() {
    const std::vector<std::uint32_t> offsets = values<std::uint32_t>(integer() + 1);
    std::vector<std::string_view> result(offsets.size() - 1);
    for (std::size_t n = 0; n < result.size(); ++n) {
      result[n] = take(offsets[n + 1] - offsets[n]);
    }
    return result;
  }

 private:
  std::string_view take(std::size_t bytes) {
    require_valid_chunk(bytes <= rest_.size());
    return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
  }

  std::string_view rest_;
};

/// The worker sends nested columns as missing values, which is acceptable only if they are unused.
void check_nested_columns(ArrowChunk chunk, const ReadOptions& options, const std::string& file) {
  const std::vector<std::string_view> given = chunk.strings();
  const Fields names = match_names({given.begin(), given.end()}, options.expected);
  const std::vector<std::string_view> types = chunk.strings();
  require_valid_chunk(types.size() == names.size());
  for (std::size_t n = 0; n < names.size(); ++n) {
    const std::string& name = names[n];
    if (types[n] == kArrowNested && options.needs_column(name, n)) {
      throw invalid_input(
          Diagnostic{.code = "nested_column",
                     .column = name,
                     .message = file + ": column " + formats::in_quotes(name) +
                                " is nested; flatten it into separate columns",
                     .remedy = options.expected.empty()
                                   ? Remedy{"ignore", join_list({name}), "or use {} to exclude it"}
                                   : Remedy()});
    }
  }
}

class ArrowTableBuilder {
 public:
  explicit ArrowTableBuilder(const ByteInput& input) : input_(input) {}

  void add_columns(ArrowChunk chunk) {
    const std::vector<std::string_view> views = chunk.strings();
    if (views.empty()) {
      throw invalid_input(input_.name() + ": has no columns");
    }
    table_.columns = numbered_columns(views.size(), input_.name());
    const Fields names(views.begin(), views.end());
    const std::vector<std::string_view> types = chunk.strings();
    for (std::size_t n = 0; n < views.size(); ++n) {
      table_.columns[n].arrow_type = types.at(n) == kArrowNested ? "" : types[n];
    }
    set_names(table_, names);
  }

  void add_rows(ArrowChunk chunk) {
    const std::size_t rows = chunk.integer();
    for (std::size_t n = 0; n < table_.columns.size(); ++n) {
      Column& column = table_.columns[n];
      const std::size_t kind = chunk.integer();
      column.cells.append(kind == kArrowDoubles
                              ? number_cells(chunk, rows, column)
                              : string_cells(chunk, rows, column, kind == kArrowDecimals));
    }
  }

  Table finish() { return std::move(table_); }

 private:
  std::vector<Cell> number_cells(ArrowChunk& chunk, std::size_t rows, Column& column) {
    const std::vector<double> numbers = chunk.values<double>(rows);
    input_.check_size(csv_bytes_ += 2 * rows);
    std::vector<Cell> cells(rows);
    for (std::size_t row = 0; row < rows; ++row) {
      // Adding zero turns -0 into 0.
      cells[row] = std::isfinite(numbers[row]) ? Cell::of_number(numbers[row] + 0.0) : Cell();
    }
    column.spellings.record_exact(column.cells.size());
    return cells;
  }

  std::vector<Cell> string_cells(ArrowChunk& chunk,
                                 std::size_t rows,
                                 Column& column,
                                 bool is_exact) {
    const std::vector<std::string_view> strings = chunk.strings();
    const std::vector<std::uint32_t> indices = chunk.values<std::uint32_t>(rows);
    for (const std::uint32_t index : indices) {
      require_valid_chunk(index < strings.size());
      csv_bytes_ += strings[index].size() + 1;
    }
    input_.check_size(csv_bytes_);
    std::vector<Cell> distinct(strings.size());
    for (std::size_t n = 0; n < strings.size(); ++n) {
      distinct[n] = parse_cell(strings[n], column.texts);
    }
    std::vector<Cell> cells(rows);
    for (std::size_t row = 0; row < rows; ++row) {
      cells[row] = distinct[indices[row]];
      column.spellings.record(
          column.cells.size() + row, cells[row], strings[indices[row]], is_exact);
    }
    return cells;
  }

  const ByteInput& input_;
  Table table_;
  std::uint64_t csv_bytes_ = 0;  // The size as CSV, if each number had one digit.
};

Table read_through_worker(ByteInput& input,
                          const ReadOptions& options,
                          const nlohmann::json& request,
                          TableWorker& reader) {
  reader.start(request, input.as_file());
  const std::string header = reader.next().value_or("");
  check_nested_columns(ArrowChunk(header), options, input.name());
  ArrowTableBuilder builder(input);
  builder.add_columns(ArrowChunk(header));
  while (const std::optional<std::string> chunk = reader.next()) {
    builder.add_rows(ArrowChunk(*chunk));
  }
  return builder.finish();
}

}  // namespace

Table read_arrow_table(ByteInput& input, const ReadOptions& options) {
  TableWorker reader(TableWorker::Library::kArrow, input.name(), options.stop);
  return read_through_worker(input, options, {{"op", "read_arrow"}}, reader);
}

Table ParquetRangeReader::read(ByteInput& input,
                               const ReadOptions& options,
                               std::uint64_t first,
                               std::uint64_t count) {
  if (worker_ == nullptr) {
    worker_ = std::make_shared<TableWorker>(TableWorker::Library::kArrow, input.name(), stop_);
  }
  worker_->rename(input.name());
  return read_through_worker(
      input, options, {{"op", "read_arrow"}, {"rows", {first, first + count}}}, *worker_);
}

}  // namespace gradmill::table
