#include "table/read/formats/file_format.h"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "base/formats/text.h"
#include "table/read/csv/text_table.h"
#include "table/read/formats/arrow_table.h"
#include "table/read/formats/json_lines.h"
#include "table/read/formats/zipped_input.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

/// `endings` are separated by spaces.
bool ends_with_any(std::string_view name, std::string_view endings) {
  return std::ranges::any_of(std::views::split(endings, ' '), [&](const auto& ending) {
    return name.ends_with(std::string_view(ending));
  });
}

/// Writes the original text of all columns as CSV.
RawRows raw_rows_of(const Table& table) {
  RawRows raw;
  for (const Column& column : table.columns) {
    raw.names.push_back(column.name);
  }
  for (std::size_t row = 0; row < table.rows(); ++row) {
    raw.starts.push_back(raw.text.size());
    for (const Column& column : table.columns) {
      raw.text += '"';
      for (const char byte : column.original_text(row)) {
        raw.text.append(byte == '"' ? 2 : 1, byte);
      }
      raw.text += "\",";
    }
    raw.text.back() = '\n';
  }
  return raw;
}

FileTable read_unzipped(ByteInput& input, const ReadOptions& options, RawRows* raw) {
  options.reject_explicit({"sheet"}, input.name());
  const FileFormat format = detect_file_format(input.start());
  if (format != FileFormat::kArrow && format != FileFormat::kJsonLines) {
    return read_text_table(input, options, raw);
  }
  options.reject_explicit({"delimiter", "header", format == FileFormat::kArrow ? "encoding" : ""},
                          input.name());
  input.stop_on(options.stop);
  FileTable file;
  file.name = input.name();
  file.table = format == FileFormat::kArrow ? read_arrow_table(input, options)
                                            : read_json_lines(input, options);
  if (raw != nullptr) {
    *raw = raw_rows_of(file.table);
  }
  return file;
}

}  // namespace

FileFormat detect_file_format(std::string_view start) {
  if (start.starts_with("PK\x03\x04")) {
    return FileFormat::kZip;
  }
  // The byte after a magic word distinguishes it from a column name.
  if (start.starts_with("PAR1\x15") || start.starts_with(std::string_view("ARROW1\0", 7)) ||
      start.starts_with("\xFF\xFF\xFF\xFF")) {
    return FileFormat::kArrow;
  }
  const std::string_view line = formats::LineReader(start).next().value_or("");
  return line.starts_with("{\"") || line.starts_with("{ \"") ? FileFormat::kJsonLines
                                                             : FileFormat::kText;
}

std::string uncompressed_name(const std::string& path) {
  const std::filesystem::path file = path;
  return file.extension() == ".gz" || file.extension() == ".zip" ? file.stem() : file.filename();
}

bool has_table_extension(const std::string& path) {
  return ends_with_any(uncompressed_name(to_lower_ascii(path)),
                       ".csv .tsv .psv .parquet .parq .pq .arrow .arrows .feather .jsonl .ndjson "
                       ".json .xlsx");
}

bool is_auxiliary_file(std::string_view name) {
  return name.starts_with('.') || name.starts_with("~$") || name.starts_with("readme.") ||
         name.starts_with("license.");
}

FileKind kind_of_file(const std::string& path) {
  constexpr std::string_view kOtherEndings =
      ".md .rst .pdf .doc .docx .ppt .pptx .html .htm .names .info .yaml .yml .toml .ini .cfg "
      ".py .pyc .ipynb .r .rmd .sql .sh .safetensors .onnx .crc .md5 .sha256 .metadata .dvc "
      ".png .jpg .jpeg .gif .svg .webp .bmp .tif .tiff .avif .heic thumbs.db _$folder$";
  constexpr std::string_view kOtherNames =
      "/readme /license /licence /copying /notice /changelog /makefile /dockerfile /manifest "
      "/md5sums /sha256sums";
  const std::string lower = to_lower_ascii(path);
  const std::string name = uncompressed_name(lower);
  if (name.starts_with('.') || name.starts_with("~$")) {
    return FileKind::kOther;
  }
  if (ends_with_any(
          name,
          ".log metadata.json manifest.json schema.json datapackage.json dataset_info.json")) {
    return FileKind::kSidecar;
  }
  if (has_table_extension(lower)) {
    return FileKind::kTable;
  }
  if (ends_with_any(name, ".npy .npz idx3-ubyte idx1-ubyte")) {
    return FileKind::kArray;
  }
  if (ends_with_any(name, kOtherEndings) || ends_with_any('/' + name, kOtherNames) ||
      is_auxiliary_file(name)) {
    return FileKind::kOther;
  }
  if (ends_with_any(name, ".txt .data .dat .tab")) {
    return FileKind::kTable;
  }
  if (name.starts_with('_')) {
    return FileKind::kOther;
  }
  // An archive such as download.zip often lies beside the files that it holds.
  return name.contains('.') || lower.ends_with(".zip") ? FileKind::kUnknown : FileKind::kTable;
}

FileTable read_any_format(ByteInput& input, const ReadOptions& options, RawRows* raw) {
  if (input.is_in_memory()) {
    return read_text_table(input, options, raw);
  }
  if (detect_file_format(input.start()) != FileFormat::kZip) {
    return read_unzipped(input, options, raw);
  }
  input.stop_on(options.stop);
  ZippedInput zipped = open_zipped(input, options.sheet);
  if (!zipped.is_worksheet) {
    return read_unzipped(zipped.bytes, options, raw);
  }
  options.reject_explicit({"delimiter", "encoding"}, input.name());
  FileTable file = read_worksheet_table(zipped.bytes, options, raw);
  if (!zipped.hidden_sheets.empty()) {
    file.table.notes.push_back(
        {.code = "sheets_ignored",
         .message = input.name() + ": hidden sheets are ignored: " + zipped.hidden_sheets});
  }
  return file;
}

}  // namespace gradmill::table
