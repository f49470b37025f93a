// Bytes on disk that need not outlive the process.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "coordinator/core/offer.h"

namespace gradmill::coordinator {

/// Files without a name, so that they are gone with the process, however it ends. Thread-safe.
class ScratchFiles {
 public:
  /// They are in the file system of `folder`.
  explicit ScratchFiles(std::string folder) : folder_(std::move(folder)) {}

  /// Writes the bytes, whose room is free again soon after nobody has them any more. Letting go of
  /// them waits for no disk, so it may happen under a lock. Throws std::system_error, also if
  /// little room would be left to others.
  [[nodiscard]] std::shared_ptr<const StoredBytes> add(std::string_view bytes);

 private:
  class File;
  class Part;
  class Sweeper;

  [[nodiscard]] std::shared_ptr<Sweeper> sweeper();

  const std::string folder_;
  std::mutex mutex_;
  std::weak_ptr<File> last_;  // The one that grows; each is closed with the last of its parts.
  std::shared_ptr<Sweeper> sweeper_;  // From the first part on; most coordinators never need one.
};

}  // namespace gradmill::coordinator
