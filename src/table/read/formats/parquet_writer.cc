#include "table/read/formats/parquet_writer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/number.h"
#include "table/read/formats/table_worker.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

std::unique_ptr<TableWorker> start_parquet_worker() {
  return std::make_unique<TableWorker>(TableWorker::Library::kArrow, "the output file");
}

/// Removes the leading digits of `text`, and returns their number.
std::size_t take_leading_digits(std::string_view& text) {
  const std::size_t count = std::min(text.size(), text.find_first_not_of("0123456789"));
  text.remove_prefix(count);
  return count;
}

unsigned lossless_types(const std::string_view field) {
  constexpr std::size_t kExactDigits = 15;
  std::string_view rest = field.substr(field.starts_with('-') ? 1 : 0);
  const bool has_leading_zero = rest.starts_with('0');
  const std::size_t digits = take_leading_digits(rest);
  if (digits == 0 || (has_leading_zero && digits > 1)) {
    const std::string word = to_lower_ascii(std::string(field));
    return word == "true" || word == "false" ? ParquetColumn::kBoolean : 0;
  }
  const bool is_integer = rest.empty() && field != "-0" && parse_integer<std::int64_t>(field);
  bool is_number = digits <= kExactDigits;
  if (rest.starts_with('.')) {
    rest.remove_prefix(1);
    is_number = is_number && take_leading_digits(rest) > 0;
  }
  if (rest.starts_with("e+") || rest.starts_with("e-")) {
    rest.remove_prefix(2);
    is_number = is_number && rest.size() <= 2 && take_leading_digits(rest) > 0;
  }
  return (is_integer ? ParquetColumn::kInteger : 0) |
         (is_number && rest.empty() ? ParquetColumn::kNumber : 0);
}

}  // namespace

void ParquetColumn::admit(std::string_view field) {
  if (types != 0 && !field.empty()) {
    types &= lossless_types(field);
  }
}

bool is_parquet_path(std::string_view path) {
  return to_lower_ascii(std::string(path)).ends_with(".parquet");
}

void check_parquet_support() { start_parquet_worker(); }

ParquetWriter::ParquetWriter() : worker_(start_parquet_worker()) {}

ParquetWriter::~ParquetWriter() = default;

void ParquetWriter::append_csv(std::string_view rows) {
  if (!rows.empty() && !rows_.append(rows)) {
    throw Error(ErrorCode::kFailed,
                "cannot write a temporary file; set TMPDIR to a directory with free space");
  }
}

void ParquetWriter::finish(const std::vector<ParquetColumn>& columns,
                           const std::function<void(std::string_view)>& write) {
  nlohmann::json request = {{"op", "write_parquet"}};
  for (const ParquetColumn& column : columns) {
    request["names"].push_back(to_utf8(column.name));
    request["types"].push_back(!column.arrow_type.empty() ? to_utf8(column.arrow_type)
                               : (column.types & ParquetColumn::kInteger) != 0 ? "int64"
                               : (column.types & ParquetColumn::kNumber) != 0  ? "double"
                               : column.types != 0                             ? "bool"
                                                                               : "string");
  }
  worker_->start(request, rows_.descriptor());
  while (const std::optional<std::string> chunk = worker_->next()) {
    write(*chunk);
  }
}

}  // namespace gradmill::table
