#include "pipeline/predict/row_details.h"

#include <utility>

#include "base/error.h"

namespace gradmill::pipeline {

RowDetails::RowDetails(SharedBytes bytes, std::size_t rows)
    : bytes_(std::move(bytes)), records_(split_items(*bytes_)) {
  while (columns_ < records_.size() && !records_[columns_].bytes.empty()) {
    ++columns_;
  }
  const std::size_t expected = (rows + 1) * (columns_ + 1);
  if (columns_ > 0 && records_.size() == expected + 1) {
    const std::string_view types = records_.back().bytes;
    for (std::size_t first = 0, end = 0; (end = types.find(',', first)) != types.npos;
         first = end + 1) {
      types_.push_back(types.substr(first, end - first));
    }
    records_.pop_back();
  }
  if (records_.size() != expected) {
    throw invalid_input("the passed-through columns do not match the job's rows");
  }
}

RowDetails RowDetails::of(std::size_t rows,
                          std::span<const table::BadRow> bad_rows,
                          std::span<const table::Column> columns) {
  if (columns.empty() && bad_rows.empty()) {
    return {};
  }
  ItemBatch batch;
  std::string types;
  for (const table::Column& column : columns) {
    batch.add({.bytes = column.name});
    types += column.arrow_type + ',';
  }
  batch.add({});
  auto bad = bad_rows.begin();
  for (std::uint32_t row = 0; row < rows; ++row) {
    for (const table::Column& column : columns) {
      batch.add({.bytes = column.original_text(row)});
    }
    const bool is_bad = bad != bad_rows.end() && bad->row == row;
    batch.add(is_bad ? ItemView{.bytes = (bad++)->message} : ItemView());
  }
  if (types.size() > columns.size()) {
    batch.add({.bytes = types});
  }
  return {share_bytes(std::move(batch.records)), rows};
}

std::string RowDetails::name(std::size_t column) const {
  return std::string(records_.at(column).bytes);
}

std::string RowDetails::arrow_type(std::size_t column) const {
  return std::string(column < types_.size() ? types_[column] : "");
}

std::string RowDetails::field(std::size_t row, std::size_t column) const {
  return std::string(records_.at((row + 1) * (columns_ + 1) + column).bytes);
}

std::string RowDetails::error(std::size_t row, RowError reported) const {
  const std::string message = bytes_ ? field(row, columns_) : "";
  return message.empty() ? std::string(row_error_text(reported)) : message;
}

}  // namespace gradmill::pipeline
