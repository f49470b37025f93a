#include "base/spilled_bytes.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include <sys/mman.h>

#include "base/spill_file.h"

namespace gradmill {
namespace {

std::atomic<std::size_t> unspilled_bytes = 0;

/// Bytes in memory that count towards kUnspilledBytesMax.
struct UnspilledBytes {
  explicit UnspilledBytes(std::string bytes) : content(std::move(bytes)), view(content) {
    unspilled_bytes += content.size();
  }
  UnspilledBytes(const UnspilledBytes&) = delete;
  UnspilledBytes& operator=(const UnspilledBytes&) = delete;
  ~UnspilledBytes() { unspilled_bytes -= content.size(); }

  std::string content;
  std::string_view view;
};

/// A temporary file that many byte strings share, because a process has few mappings. It is mapped
/// read-only and filled with pwrite(), so a full disk cannot raise SIGBUS.
class SpillSegment {
 public:
  explicit SpillSegment(std::size_t capacity)
      : capacity_(capacity),
        address_(::mmap(nullptr, capacity, PROT_READ, MAP_SHARED, file_->descriptor().get(), 0)) {}
  SpillSegment(const SpillSegment&) = delete;
  SpillSegment& operator=(const SpillSegment&) = delete;
  ~SpillSegment() {
    if (address_ != MAP_FAILED) {
      ::munmap(address_, capacity_);
    }
  }

  /// Returns the mapped copy of `bytes`. If there is no space, closes the file and returns null.
  const char* append(std::string_view bytes) {
    const std::string padding((0 - size_) % alignof(double), '\0');
    const std::size_t offset = size_ + padding.size();
    size_ = offset + bytes.size();
    if (file_ && address_ != MAP_FAILED && size_ <= capacity_ && ::getpid() == writer_ &&
        (padding.empty() || file_->append(padding)) && file_->append(bytes)) {
      return static_cast<const char*>(address_) + offset;
    }
    file_.reset();
    return nullptr;
  }

 private:
  std::optional<SpillFile> file_{std::in_place};
  std::size_t capacity_;
  void* address_;
  std::size_t size_ = 0;
  pid_t writer_ = ::getpid();  // A forked child would overwrite what its parent appends.
};

/// Returns null if the bytes cannot be written.
SharedBytes spilled_copy(std::string_view bytes) {
  constexpr std::size_t kSegmentBytes = std::size_t{64} << 20U;
  thread_local std::weak_ptr<SpillSegment> current;
  std::shared_ptr<SpillSegment> segment = current.lock();
  const char* copy = segment == nullptr ? nullptr : segment->append(bytes);
  if (copy == nullptr) {
    current = segment = std::make_shared<SpillSegment>(std::max(kSegmentBytes, bytes.size()));
    copy = segment->append(bytes);
  }
  if (copy == nullptr) {
    return nullptr;
  }
  const auto owner = std::make_shared<std::pair<std::shared_ptr<SpillSegment>, std::string_view>>(
      std::move(segment), std::string_view(copy, bytes.size()));
  return {owner, &owner->second};
}

}  // namespace

SharedBytes share_or_spill(std::string bytes) {
  if (unspilled_bytes + bytes.size() > kUnspilledBytesMax) {
    if (SharedBytes spilled = spilled_copy(bytes)) {
      return spilled;
    }
  }
  const auto owner = std::make_shared<UnspilledBytes>(std::move(bytes));
  return {owner, &owner->view};
}

}  // namespace gradmill
