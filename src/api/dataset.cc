#include "gradmill/dataset.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <unordered_set>
#include <utility>

#include <fmt/core.h>

#include "api/api_access.h"
#include "api/local/url_input.h"
#include "base/error.h"
#include "base/formats/text.h"
#include "table/column_names.h"
#include "table/read/read_table.h"
#include "table/unicode.h"

namespace gradmill {

struct Dataset::Impl {
  pipeline::SourceTable source;
  /// Those of the first columns, so that adding a column takes constant time.
  std::unordered_set<std::string> names;

  /// Appends columns of equal length. The columns are either all named or all unnamed.
  static void append(Dataset& data, std::span<table::Column> columns);
};

void Dataset::Impl::append(Dataset& data, std::span<table::Column> columns) {
  table::Table& target = pipeline::ApiAccess::contents(data).table;
  std::unordered_set<std::string>& names = data.impl_->names;
  const std::size_t rows = columns.front().cells.size();
  const bool is_named = !columns.front().name.empty();
  for (std::size_t n = names.size(); n < target.columns.size(); ++n) {
    names.insert(target.columns[n].name);
  }
  for (std::size_t n = 0; n < columns.size(); ++n) {
    std::string& name = columns[n].name;
    name = is_named ? table::normalized_text(name) : std::to_string(target.columns.size() + n + 1);
    if (names.contains(name)) {
      throw invalid_input("the data already has a column " + formats::in_quotes(name));
    }
  }
  if (rows > UINT32_MAX) {
    throw invalid_input(fmt::format("a table can have at most {} rows", UINT32_MAX));
  }
  if (target.columns.empty()) {
    target.file_ends = {rows};
  } else if (rows != target.rows()) {
    throw invalid_input(fmt::format("column {} has {} rows, but the data has {}",
                                    formats::in_quotes(columns.front().name),
                                    rows,
                                    target.rows()));
  }
  target.has_header |= is_named;
  std::move(columns.begin(), columns.end(), std::back_inserter(target.columns));
}

namespace {

/// Transposes a row-major matrix in blocks of rows, so that each block is read from the cache.
template <class T>
void fill_columns(std::span<const T> values, std::span<table::Column> columns) {
  constexpr std::size_t kTransposeRows = 1024;
  const std::size_t rows = values.size() / columns.size();
  for (table::Column& column : columns) {
    column.spellings.record_exact(0);
  }
  std::vector<table::Cell> cells;
  for (std::size_t first = 0; first < rows; first += kTransposeRows) {
    cells.resize(std::min(kTransposeRows, rows - first));
    for (std::size_t k = 0; k < columns.size(); ++k) {
      for (std::size_t n = 0; n < cells.size(); ++n) {
        cells[n] = pipeline::numeric_cell(values[(first + n) * columns.size() + k]);
      }
      columns[k].cells.append(cells);
    }
  }
}

}  // namespace

Dataset pipeline::ApiAccess::make_dataset(SourceTable source) {
  Dataset data;
  contents(data) = std::move(source);
  return data;
}

pipeline::SourceTable& pipeline::ApiAccess::contents(Dataset& data) {
  if (data.impl_ == nullptr) {
    data.impl_ = std::make_shared<Dataset::Impl>();
  } else if (data.impl_.use_count() > 1) {
    data.impl_ = std::make_shared<Dataset::Impl>(*data.impl_);
  }
  return data.impl_->source;
}

std::size_t pipeline::matrix_rows(const MatrixView& matrix) {
  const std::size_t size = std::visit([](auto values) { return values.size(); }, matrix.values);
  if (matrix.columns == 0 || size % matrix.columns != 0) {
    throw invalid_input(
        fmt::format("{} values do not form rows of {} columns", size, matrix.columns));
  }
  return size / matrix.columns;
}

Dataset Dataset::read(const std::string& path, const std::string& sheet) {
  const pipeline::LocalInput input(path);
  std::vector<std::string> files;
  table::Table rows = table::read_tables(std::array{input.path()}, {.sheet = sheet}, &files);
  return pipeline::ApiAccess::make_dataset({std::move(rows), files});
}

void Dataset::add_column(const std::string& name, std::span<const double> values) {
  table::Column column;
  column.name = name;
  fill_columns(values, {&column, 1});
  Impl::append(*this, {&column, 1});
}

void Dataset::add_column(const std::string& name,
                         std::span<const std::string_view> values,
                         std::span<const bool> is_number) {
  require_input(is_number.empty() || is_number.size() == values.size(),
                "is_number must have an element for each value");
  table::Column column;
  column.name = name;
  std::vector<table::Cell> cells;
  cells.reserve(values.size());
  for (const std::string_view value : values) {
    const std::size_t row = cells.size();
    cells.push_back(column.parse(row, value, !is_number.empty() && is_number[row]));
  }
  column.cells = table::Cells(cells);
  Impl::append(*this, {&column, 1});
}

void Dataset::add_labels(const std::string& name, std::span<const std::string_view> labels) {
  table::Column column;
  column.name = name;
  for (const std::string_view label : labels) {
    column.cells.push_back(
        table::Cell::of_text(column.texts.intern(table::normalized_text(label))));
  }
  Impl::append(*this, {&column, 1});
}

void Dataset::add_columns(const MatrixView& matrix) {
  static_cast<void>(pipeline::matrix_rows(matrix));
  std::vector<table::Column> columns(matrix.columns);
  std::visit([&](auto values) { fill_columns(values, columns); }, matrix.values);
  Impl::append(*this, columns);
}

std::size_t Dataset::rows() const { return impl_ == nullptr ? 0 : impl_->source.table.rows(); }

std::vector<std::string> Dataset::column_names() const {
  std::vector<std::string> names;
  if (impl_ != nullptr) {
    std::ranges::transform(
        impl_->source.table.columns, std::back_inserter(names), &table::Column::name);
  }
  return names;
}

std::vector<std::string> match_column_names(std::vector<std::string> given,
                                            const std::vector<std::string>& known) {
  return table::match_names(std::move(given), known);
}

}  // namespace gradmill
