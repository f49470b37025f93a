#include "coordinator/api/uploads.h"

#include <algorithm>

#include "base/error.h"
#include "base/freed_memory.h"
#include "base/plain_text.h"
#include "coordinator/service/file_stream.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::coordinator::web {

namespace {

// In bytes of table text. The minimum limits concurrency, because parsing can expand a small table
// a hundredfold. The maximum admits one table of any size and leaves capacity for small ones.
constexpr std::uint64_t kTableBudgetBytes = 256 << 20;
constexpr std::uint64_t kTableChargeMin = kTableBudgetBytes / 8;
constexpr std::uint64_t kTableChargeMax = kTableBudgetBytes / 8 * 5;

class StoredFileSource final : public table::ByteSource {
 public:
  StoredFileSource(FileStore& store, const FileManifest& file) : reader_(store, file) {}

  [[nodiscard]] std::size_t read(std::span<char> buffer) override {
    return reader_.read(buffer.size()).copy(buffer.data(), buffer.size());
  }

 private:
  FileReader reader_;
};

}  // namespace

Uploads::Uploads(FileStore& store, std::uint64_t bytes_max)
    : store_(store),
      bytes_max_(bytes_max),
      budget_(std::make_shared<ByteBudget>(kTableBudgetBytes)) {}

Uploads::Reservation::Reservation(Uploads& uploads,
                                  const std::string& caller,
                                  std::uint64_t table_bytes)
    : share_(uploads.budget_) {
  share_.set_caller(caller);
  if (!share_.take(std::clamp(table_bytes, kTableChargeMin, kTableChargeMax),
                   std::chrono::steady_clock::now() + std::chrono::minutes(2))) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is busy with other tables; try again");
  }
}

Uploads::Reservation::~Reservation() { release_freed_memory(); }

FileVersion Uploads::add(const FileManifest& file,
                         const std::string& caller,
                         const std::stop_token& stop) {
  {
    const Reservation reservation(*this, caller, bytes_to_reserve(file));
    // A job may ignore the columns that cannot be read.
    table::ReadOptions options = {.needed = std::set<std::string>()};
    try {
      static_cast<void>(read(file, options, stop));
    } catch (const Error& error) {
      if (error.diagnostic().code != "invalid_encoding") {
        throw;
      }
      options.format.encoding = "latin1";  // It accepts every byte, so only the layout is checked.
      static_cast<void>(read(file, options, stop));
    }
  }
  try {
    if (FileManifest newest = store_.open({file.info.name}); newest.extents == file.extents) {
      return std::move(newest.info);
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
  }
  return store_.commit({&file, 1}, "").added.at(0);
}

FileManifest Uploads::open(const std::string& reference) const {
  FileManifest file = store_.open(parse_file_ref(reference));
  if (file.info.bytes > bytes_max_) {
    throw invalid_input(quoted_value(file.info.name, 200) +
                        " exceeds the coordinator's --max-table-bytes; raise that limit, or submit "
                        "the job from the command line");
  }
  return file;
}

table::ByteInput Uploads::stream(const FileManifest& file) const {
  return {std::make_unique<StoredFileSource>(store_, file), file.info.name, bytes_max_};
}

table::Table Uploads::read(const FileManifest& file,
                           table::ReadOptions options,
                           const std::stop_token& stop) const {
  options.stop = stop;
  return table::read_untrusted_table(stream(file), options);
}

std::uint64_t Uploads::bytes_to_reserve(const FileManifest& file) const {
  if (file.extents.empty()) {
    return 0;
  }
  table::ByteInput input = stream(file);
  if (table::detect_file_format(input.start()) != table::FileFormat::kText) {
    return kTableChargeMax;  // The size is unknown until the table is parsed.
  }
  if (!input.is_compressed()) {
    return file.info.bytes;
  }
  std::uint64_t bytes = 0;
  for (std::string chunk; bytes < kTableChargeMax && input.read(chunk); chunk.clear()) {
    bytes += chunk.size();
  }
  return bytes;
}

}  // namespace gradmill::coordinator::web
