#include "table/read/formats/zipped_input.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/zip_archive.h"
#include "base/plain_text.h"
#include "table/read/formats/file_format.h"
#include "table/read/formats/table_worker.h"
#include "table/read/source/lakehouse.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

// Real tables shrink about tenfold, and repeated bytes a thousandfold.
constexpr std::uint64_t kZipRatioMax = 200;
constexpr std::uint64_t kZipBytesAlwaysAllowed = std::uint64_t{32} << 20U;

/// Adapts a producer of whole chunks to reads of any size.
class ChunkedSource : public ByteSource {
 public:
  [[nodiscard]] std::size_t read(std::span<char> buffer) final {
    if (offset_ == chunk_.size()) {
      chunk_ = next_chunk();
      offset_ = 0;
    }
    const std::size_t count = chunk_.copy(buffer.data(), buffer.size(), offset_);
    offset_ += count;
    return count;
  }

 private:
  /// Returns an empty string only at the end.
  [[nodiscard]] virtual std::string next_chunk() = 0;

  std::string chunk_;
  std::size_t offset_ = 0;
};

class ZipEntrySource final : public ChunkedSource {
 public:
  ZipEntrySource(formats::ZipReader zip, std::size_t index)
      : zip_(std::move(zip)), read_(zip_.chunk_reader(index)) {}

 private:
  [[nodiscard]] std::string next_chunk() override {
    std::string chunk;
    read_(chunk);
    return chunk;
  }

  formats::ZipReader zip_;
  std::function<bool(std::string&)> read_;
};

class WorksheetSource final : public ChunkedSource {
 public:
  WorksheetSource(const Descriptor& file, const ByteInput& archive, const std::string& sheet)
      : worker_(TableWorker::Library::kCalamine, archive.name(), archive.stop()),
        hidden_sheets_(worker_.start({{"op", "read_workbook"}, {"sheet", to_utf8(sheet)}}, file)
                           .text("hidden_sheets")) {}

  [[nodiscard]] const std::string& hidden_sheets() const { return hidden_sheets_; }

 private:
  [[nodiscard]] std::string next_chunk() override { return worker_.next().value_or(""); }

  TableWorker worker_;
  std::string hidden_sheets_;
};

void check_expansion(const formats::ZipReader& zip, const std::string& name, std::uint64_t limit) {
  std::uint64_t bytes = 0;
  for (const formats::ZipReader::Entry& entry : zip.entries()) {
    bytes += entry.bytes;
  }
  if (bytes > limit) {
    throw invalid_input(
        fmt::format("{}: looks like a zip bomb: it expands to {} bytes, more than {} times its "
                    "size; if you trust it, extract the table first",
                    name,
                    bytes,
                    kZipRatioMax));
  }
}

std::size_t only_table_entry(const formats::ZipReader& zip, const std::string& name) {
  std::vector<std::size_t> tables;
  for (std::size_t n = 0; n < zip.entries().size(); ++n) {
    const std::string& entry = zip.entries()[n].name;
    refuse_lakehouse_files({&entry, 1});
    if (zip.entries().size() == 1 || (!entry.ends_with('/') && may_be_table(kind_of_file(entry)))) {
      tables.push_back(n);
    }
  }
  if (tables.size() != 1) {
    const auto quoted = [&](std::size_t n) {
      return quoted_value(to_utf8(zip.entries()[tables[n]].name), 200);
    };
    throw invalid_input(fmt::format(
        "{}: is a zip archive with {} table files{}; extract it, or zip exactly one CSV file",
        name,
        tables.size(),
        tables.empty() ? "" : ", such as " + quoted(0) + " and " + quoted(1)));
  }
  return tables.front();
}

}  // namespace

ZippedInput open_zipped(ByteInput& archive, const std::string& sheet) {
  const std::string& name = archive.name();
  const Descriptor file = archive.as_file();
  const auto file_bytes = static_cast<std::uint64_t>(::lseek(file.get(), 0, SEEK_END));
  const std::uint64_t expanded_max = std::max(kZipBytesAlwaysAllowed, file_bytes * kZipRatioMax);
  // Also bounds the stream, because a gzipped entry or a shared string expands a second time.
  const std::uint64_t bytes_max = std::min(expanded_max, archive.bytes_max());
  {
    formats::ZipReader zip(file, SIZE_MAX, name + ": cannot be read:");
    check_expansion(zip, name, expanded_max);
    if (std::none_of(zip.entries().begin(), zip.entries().end(), [](const auto& entry) {
          return entry.name == "xl/workbook.xml";
        })) {
      const std::size_t index = only_table_entry(zip, name);
      return {ByteInput(std::make_unique<ZipEntrySource>(std::move(zip), index), name, bytes_max)};
    }
  }  // Closes the reader, which would share its file offset with the worker.
  auto source = std::make_unique<WorksheetSource>(file, archive, sheet);
  std::string hidden_sheets = source->hidden_sheets();
  return {ByteInput(std::move(source), name, bytes_max), true, std::move(hidden_sheets)};
}

}  // namespace gradmill::table
