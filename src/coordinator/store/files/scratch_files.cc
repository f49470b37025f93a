#include "coordinator/store/files/scratch_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <filesystem>
#include <list>
#include <span>
#include <stop_token>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/checksum.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

// What is durable has this much for itself.
constexpr std::uint64_t kLeftToOthers = std::uint64_t{256} << 20U;
// A file ends here: few descriptors are enough, and no limit of a file's size is near.
constexpr std::uint64_t kFileBytes = std::uint64_t{1} << 30U;
// Each block has a checksum, and is read as a whole.
constexpr std::uint64_t kBlockBytes = std::uint64_t{64} << 10U;

bool has_spare_room(const std::string& folder, std::uint64_t bytes) {
  return std::filesystem::space(folder).available >= bytes + kLeftToOthers;
}

}  // namespace

class ScratchFiles::File {
 public:
  explicit File(const std::string& folder)
      : fd_(::open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)) {
    if (fd_ < 0) {
      throw std::system_error(errno, std::generic_category());
    }
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() { ::close(fd_); }

  [[nodiscard]] int fd() const { return fd_; }
  std::uint64_t end = 0;  ///< Of the last part. Guarded by the mutex of those who add parts.

 private:
  const int fd_;
};

/// One caller's bytes in a file.
class ScratchFiles::Part final : public StoredBytes {
 public:
  Part(std::shared_ptr<File> file, std::uint64_t begin, std::uint64_t size)
      : file_(std::move(file)), begin_(begin), size_(size) {}
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;
  ~Part() override {
    // Where the file system cannot do this, the room is free again with the whole file.
    static_cast<void>(::fallocate(file_->fd(),
                                  FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                  static_cast<off_t>(begin_),
                                  static_cast<off_t>(size_)));
  }

  void write(std::string_view bytes) {
    for (std::uint64_t block = 0; block < bytes.size(); block += kBlockBytes) {
      checksums_.push_back(checksum(bytes.substr(block, kBlockBytes)));
    }
    for (std::uint64_t done = 0; done < bytes.size();) {
      const ssize_t written = ::pwrite(
          file_->fd(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(begin_ + done));
      if (written < 0 && errno != EINTR) {
        throw std::system_error(errno, std::generic_category());
      }
      done += written < 0 ? 0 : static_cast<std::uint64_t>(written);
    }
  }

  void read(std::uint64_t offset, std::span<char> to) const override {
    std::string block;
    while (!to.empty()) {
      const std::uint64_t number = offset / kBlockBytes;
      const std::uint64_t begin = number * kBlockBytes;
      block.resize(std::min(kBlockBytes, size_ - begin));
      fetch(begin, block);
      if (checksum(block) != checksums_[number]) {
        throw failure("checksum mismatch");
      }
      const std::size_t bytes = block.copy(to.data(), to.size(), offset - begin);
      offset += bytes;
      to = to.subspan(bytes);
    }
  }

 private:
  static Error failure(const std::string& why) {
    return {ErrorCode::kFailed, "cannot read back a temporary file in the state directory: " + why};
  }

  void fetch(std::uint64_t offset, std::span<char> to) const {
    while (!to.empty()) {
      const ssize_t got =
          ::pread(file_->fd(), to.data(), to.size(), static_cast<off_t>(begin_ + offset));
      if (got == 0 || (got < 0 && errno != EINTR)) {
        throw failure(std::generic_category().message(got == 0 ? EIO : errno));
      }
      const std::size_t bytes = got < 0 ? 0 : static_cast<std::size_t>(got);
      offset += bytes;
      to = to.subspan(bytes);
    }
  }

  const std::shared_ptr<File> file_;
  const std::uint64_t begin_;
  const std::uint64_t size_;
  std::vector<std::uint64_t> checksums_;  // of its blocks
};

/// Ends parts in a thread of its own. That takes about a second a gigabyte, and their last owner
/// may be a thread for which all jobs wait.
class ScratchFiles::Sweeper {
 public:
  /// A list, so that handing them over allocates nothing and cannot fail.
  using Parts = std::list<Part>;

  /// Takes all of `parts`.
  void take(Parts& parts) {
    const std::lock_guard lock(mutex_);
    taken_ += parts.size();
    waiting_.splice(waiting_.end(), parts);
    changed_.notify_all();
  }

  /// Returns once all that it has taken so far have ended.
  void catch_up() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this, taken = taken_] { return ended_ >= taken; });
  }

 private:
  void run(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    while (changed_.wait(lock, stop, [this] { return !waiting_.empty(); })) {
      Parts next;
      next.splice(next.end(), waiting_, waiting_.begin());
      lock.unlock();
      next.clear();
      lock.lock();
      ++ended_;
      changed_.notify_all();
    }
  }

  std::mutex mutex_;
  std::condition_variable_any changed_;
  Parts waiting_;
  std::uint64_t taken_ = 0;
  std::uint64_t ended_ = 0;
  std::jthread thread_{[this](const std::stop_token& stop) { run(stop); }};
};

std::shared_ptr<ScratchFiles::Sweeper> ScratchFiles::sweeper() {
  const std::lock_guard lock(mutex_);
  if (sweeper_ == nullptr) {
    sweeper_ = std::make_shared<Sweeper>();
  }
  return sweeper_;
}

std::shared_ptr<const StoredBytes> ScratchFiles::add(std::string_view bytes) {
  const std::shared_ptr<Sweeper> to_sweep = sweeper();
  if (!has_spare_room(folder_, bytes.size())) {
    to_sweep->catch_up();
    if (!has_spare_room(folder_, bytes.size())) {
      throw std::system_error(ENOSPC, std::generic_category());
    }
  }
  Sweeper::Parts one;
  {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<File> file = last_.lock();
    if (file == nullptr || file->end >= kFileBytes) {
      file = std::make_shared<File>(folder_);
      last_ = file;
    }
    const std::uint64_t begin = std::exchange(file->end, file->end + bytes.size());
    one.emplace_back(std::move(file), begin, bytes.size());
  }
  Part* const part = &one.front();
  part->write(bytes);
  auto let_go = [to_sweep, one = std::move(one)](const Part* /*part*/) mutable {
    to_sweep->take(one);
  };
  return {part, std::move(let_go)};
}

}  // namespace gradmill::coordinator
