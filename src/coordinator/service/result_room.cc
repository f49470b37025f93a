#include "coordinator/service/result_room.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/checksum.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

/// A delta in a spill file. It is read in parts, so each block has its own checksum.
class SpilledDelta final : public StoredBytes {
 public:
  SpilledDelta(std::shared_ptr<const SpillFile> file, std::uint64_t offset, std::string_view bytes)
      : file_(std::move(file)), offset_(offset), size_(bytes.size()) {
    for (std::uint64_t begin = 0; begin < size_; begin += kSpillBlockBytes) {
      checksums_.push_back(checksum(bytes.substr(begin, kSpillBlockBytes)));
    }
  }

  void read(std::uint64_t offset, std::span<char> to) const override {
    std::string block;
    while (!to.empty()) {
      const std::uint64_t index = offset / kSpillBlockBytes;
      const std::uint64_t begin = index * kSpillBlockBytes;
      block.resize(std::min(kSpillBlockBytes, size_ - begin));
      file_->read(offset_ + begin, block);
      if (checksum(block) != checksums_[index]) {
        throw Error(ErrorCode::kFailed,
                    "a temporary file is corrupt; set TMPDIR to use another disk");
      }
      const std::size_t copied = block.copy(to.data(), to.size(), offset - begin);
      offset += copied;
      to = to.subspan(copied);
    }
  }

 private:
  static constexpr std::uint64_t kSpillBlockBytes = std::uint64_t{64} << 10U;

  const std::shared_ptr<const SpillFile> file_;
  const std::uint64_t offset_;
  const std::uint64_t size_;
  std::vector<std::uint64_t> checksums_;
};

}  // namespace

void ResultRoom::keep(TaskResult& result) {
  Blob& delta = result.delta;
  const std::uint64_t bytes = delta.bytes->size();
  if (memory_->take(bytes, ByteBudget::Clock::now())) {
    const std::string* const content = delta.bytes.get();
    auto free = [memory = memory_, bytes, held = std::move(delta.bytes)](
                    const std::string* /*content*/) mutable {
      held.reset();
      memory->give_back(bytes);
    };
    delta.bytes = {content, std::move(free)};
    return;
  }
  std::shared_ptr<SpillFile> file = file_for(bytes);
  if (const std::optional<std::uint64_t> offset = file->append(*delta.bytes)) {
    if (delta.ref.digest == Digest{}) {
      delta.ref.digest = sha256(*delta.bytes);
    }
    result.stored = std::make_shared<SpilledDelta>(std::move(file), *offset, *delta.bytes);
    delta.bytes.reset();
  }
}

std::shared_ptr<SpillFile> ResultRoom::file_for(std::uint64_t bytes) {
  // Rounds of different jobs overlap, so a single file might never be freed.
  constexpr std::uint64_t kRotateAfterBytes = std::uint64_t{128} << 20U;
  const std::lock_guard lock(mutex_);
  std::shared_ptr<SpillFile> file = file_.lock();
  if (file == nullptr || file_bytes_ >= kRotateAfterBytes) {
    file = std::make_shared<SpillFile>();
    file_ = file;
    file_bytes_ = 0;
  }
  file_bytes_ += bytes;
  return file;
}

}  // namespace gradmill::coordinator
