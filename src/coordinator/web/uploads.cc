#include "coordinator/web/uploads.h"

#include <algorithm>

#include "base/error.h"
#include "base/freed_memory.h"
#include "base/plain_text.h"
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

/// The file stays open, so that it can be read again though the table is deleted meanwhile.
Descriptor from_its_start(const OpenTable& file) {
  ::lseek(file.content.get(), -static_cast<off_t>(file.about.bytes), SEEK_END);
  return Descriptor(::fcntl(file.content.get(), F_DUPFD_CLOEXEC, 0));
}

}  // namespace

Uploads::Turn::Turn(Uploads& uploads,
                    const std::string& caller,
                    Purpose purpose,
                    std::uint64_t table_bytes)
    : uploads_(uploads), is_small_(purpose == Purpose::kAnswer || table_bytes < kLargeFrom) {
  const auto size = static_cast<std::size_t>(std::ranges::upper_bound(kLineFrom, table_bytes) -
                                             kLineFrom.begin());
  FairLine& line =
      uploads.lines_.at(static_cast<std::size_t>(is_small_ ? purpose : Purpose::kJob)).at(size);
  turn_ = line.await_turn(caller, FairLine::Clock::now() + patience_for(table_bytes));
  if (turn_ == nullptr) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is busy with other tables; try again");
  }
}

Uploads::Turn::~Turn() {
  give_back_freed_memory();
  uploads_.kept_after_turns_ -= kept_;
}

bool Uploads::Turn::end_keeping(std::uint64_t bytes, std::uint64_t room) {
  if (!is_small_) {
    if ((uploads_.kept_after_turns_ += bytes) > room) {
      uploads_.kept_after_turns_ -= bytes;
      return false;
    }
    kept_ = bytes;
    give_back_freed_memory();
  }
  turn_.reset();
  return true;
}

wire::DataFile Uploads::add(const std::string& name,
                            const std::string& caller,
                            http::Exchange& exchange,
                            const std::function<void()>& has_come) {
  if (name.empty() || name.size() > 255 || has_controls(name) ||
      name.find('/') != std::string::npos) {
    throw invalid_input(
        "'name' must be a file name of 1 to 255 bytes, without '/' or control characters");
  }
  const auto fill = [&](const TableStore::Write& write) {
    exchange.read(bytes_max_, write);
    has_come();
  };
  return report_table(store_->add(name, fill, [&](const OpenTable& file) {
    const Turn turn(*this, caller, Purpose::kLook, bytes_for_turn(file));
    static_cast<void>(read(file));
  }));
}

std::vector<wire::DataFile> Uploads::list() const {
  std::vector<wire::DataFile> all;
  for (const StoredTable& table : store_->list()) {
    all.push_back(report_table(table));
  }
  return all;
}

table::Table Uploads::read(const OpenTable& file,
                           std::span<const std::string> wanted,
                           table::DecimalSeparator sign) const {
  return table::read_untrusted_table(
      {from_its_start(file), file.about.name, bytes_max_}, wanted, sign);
}

wire::DataFile report_table(const StoredTable& table) {
  wire::DataFile report;
  report.data_id = table.id;
  report.name = table.name;
  report.bytes = static_cast<std::int64_t>(table.bytes);
  report.uploaded = table.uploaded_ms;
  return report;
}

std::uint64_t Uploads::bytes_for_turn(const OpenTable& file) const {
  if (file.content.get() < 0) {
    return 0;
  }
  table::ByteInput input(from_its_start(file), file.about.name, bytes_max_);
  std::uint64_t bytes = 0;
  for (std::string piece; bytes < kLineFrom.back() && input.read(piece); piece.clear()) {
    bytes += piece.size();
  }
  return bytes;
}

}  // namespace gradmill::coordinator::web
