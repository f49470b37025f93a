#include "table/read/formats/parquet_writer.h"

#include <utility>

#include "base/error.h"
#include "table/read/csv/text_input.h"
#include "table/read/formats/table_worker.h"

namespace gradmill::table {
namespace {

std::unique_ptr<TableWorker> start_parquet_worker() {
  return std::make_unique<TableWorker>(TableWorker::Library::kArrow, "the output file");
}

}  // namespace

bool is_parquet_path(std::string_view path) {
  return to_lower_ascii(std::string(path)).ends_with(".parquet");
}

void check_parquet_support() { start_parquet_worker(); }

ParquetWriter::ParquetWriter(std::vector<ParquetColumn> columns)
    : columns_(std::move(columns)), worker_(start_parquet_worker()) {}

ParquetWriter::~ParquetWriter() = default;

void ParquetWriter::append_csv(std::string_view rows) {
  if (!rows.empty() && !rows_.append(rows)) {
    throw Error(ErrorCode::kFailed,
                "cannot write a temporary file; set TMPDIR to a directory with free space");
  }
}

void ParquetWriter::finish(const std::function<void(std::string_view)>& write) {
  nlohmann::json request = {{"op", "write_parquet"}};
  for (const ParquetColumn& column : columns_) {
    request["names"].push_back(to_utf8(column.name));
    request["types"].push_back(column.type == ParquetColumn::Type::kText     ? "string"
                               : column.type == ParquetColumn::Type::kNumber ? "double"
                                                                             : "");
  }
  worker_->start(request, rows_.descriptor());
  while (const std::optional<std::string> chunk = worker_->next()) {
    write(*chunk);
  }
}

}  // namespace gradmill::table
