// Recognises table formats, and selects their reader.
#pragma once

#include <string>
#include <string_view>

#include "table/byte_input.h"
#include "table/read/source/file_table.h"
#include "table/read/source/raw_rows.h"
#include "table/read_options.h"

namespace gradmill::table {

enum class FileFormat {
  kText,  ///< Delimited text, or anything that is not recognised.
  kJsonLines,
  kArrow,  ///< Parquet, or an Arrow IPC file or stream.
  kZip,    ///< A zipped table or an Excel workbook.
};

/// Recognises a format by the first bytes of a file.
[[nodiscard]] FileFormat detect_file_format(std::string_view start);

/// Returns the file name without directories and without a final .gz or .zip.
[[nodiscard]] std::string uncompressed_name(const std::string& path);
/// Returns whether `path` has an extension that only tables use, such as .csv.gz but not .txt.
[[nodiscard]] bool has_table_extension(const std::string& path);
/// Returns whether the lower-case `name` is that of a hidden, lock, README or LICENSE file.
[[nodiscard]] bool is_auxiliary_file(std::string_view name);

/// What a file in a directory or archive holds, judging by its name.
enum class FileKind {
  kTable,    ///< Including a name without an extension, as Athena and Hive write them.
  kArray,    ///< NumPy or IDX, with features or labels.
  kOther,    ///< No rows: a hidden file, a marker such as _SUCCESS, a document, code or an image.
  kSidecar,  ///< A log or JSON metadata, which is rarely a table.
  kUnknown,  ///< It could be a table in a format that is not supported.
};

[[nodiscard]] FileKind kind_of_file(const std::string& path);
[[nodiscard]] inline bool may_be_table(FileKind kind) {
  return kind != FileKind::kOther && kind != FileKind::kSidecar;
}

/// Reads a file in any FileFormat, with the contract of read_text_table(). `raw` receives the rows
/// of other formats as CSV. Input in memory has no size limit, so it must be delimited text.
[[nodiscard]] FileTable read_any_format(ByteInput& input, const ReadOptions& options, RawRows* raw);

}  // namespace gradmill::table
