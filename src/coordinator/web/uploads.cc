#include "coordinator/web/uploads.h"

#include <algorithm>

#include "base/error.h"
#include "base/freed_memory.h"
#include "base/plain_text.h"
#include "coordinator/service/file_stream.h"
#include "table/read_table.h"

namespace gradmill::coordinator::web {

namespace {

/// The least bytes of a table in each line but the first. Each is for tables four times as large as
/// the one before, so that a wait is in proportion to the table.
constexpr std::array<std::uint64_t, 7> kLineFrom = {
    64 << 10, 256 << 10, 1 << 20, 4 << 20, 16 << 20, 64 << 20, 256 << 20};
constexpr std::uint64_t kLargeFrom = 4 << 20;

/// Half a minute, and a second more for each 2 MiB: those ahead are larger too.
std::chrono::seconds patience_for(std::uint64_t table_bytes) {
  return std::chrono::seconds(30 + std::min(table_bytes, kLineFrom.back()) / (2 << 20));
}

class StoredFileSource final : public table::ByteSource {
 public:
  StoredFileSource(FileStore& store, const FileManifest& file) : reader_(store, file) {}

  [[nodiscard]] std::size_t read(std::span<char> buffer) override {
    return reader_.read(buffer.size()).copy(buffer.data(), buffer.size());
  }
  [[nodiscard]] bool rewind() override {
    reader_.rewind();
    return true;
  }

 private:
  FileReader reader_;
};

}  // namespace

Uploads::Turn::Turn(Uploads& uploads,
                    const std::string& caller,
                    Purpose purpose,
                    std::uint64_t table_bytes)
    : is_small_(purpose == Purpose::kAnswer || table_bytes < kLargeFrom) {
  const auto size = static_cast<std::size_t>(std::ranges::upper_bound(kLineFrom, table_bytes) -
                                             kLineFrom.begin());
  FairLine& line =
      uploads.lines_.at(static_cast<std::size_t>(is_small_ ? purpose : Purpose::kJob)).at(size);
  turn_ = line.await_turn(caller, FairLine::Clock::now() + patience_for(table_bytes));
  if (turn_ == nullptr) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is busy with other tables; try again");
  }
}

Uploads::Turn::~Turn() { give_back_freed_memory(); }

FileVersion Uploads::add(const FileManifest& file, const std::string& caller) {
  {
    const Turn turn(*this, caller, Purpose::kLook, bytes_for_turn(file));
    static_cast<void>(read(file));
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

table::Table Uploads::read(const FileManifest& file,
                           std::span<const std::string> wanted,
                           table::DecimalSeparator sign) const {
  return table::read_untrusted_table(
      {std::make_unique<StoredFileSource>(store_, file), file.info.name, bytes_max_}, wanted, sign);
}

std::uint64_t Uploads::bytes_for_turn(const FileManifest& file) const {
  if (file.extents.empty()) {
    return 0;
  }
  table::ByteInput input(
      std::make_unique<StoredFileSource>(store_, file), file.info.name, bytes_max_);
  if (!input.is_compressed()) {
    return file.info.bytes;
  }
  std::uint64_t bytes = 0;
  for (std::string piece; bytes < kLineFrom.back() && input.read(piece); piece.clear()) {
    bytes += piece.size();
  }
  return bytes;
}

}  // namespace gradmill::coordinator::web
