// Room on the disk that is kept for the way out of a full one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

namespace gradmill::coordinator {

/// A disk that has too little room, in bytes.
struct Shortage {
  std::uint64_t needed = 0;
  std::uint64_t available = 0;
};

/// Of a disk that cannot take what is to go into those of the folders that are on it, and `spare`
/// bytes. Nothing if all can, or do not tell.
[[nodiscard]] std::optional<Shortage> find_shortage(
    const std::map<std::string, std::uint64_t>& bytes_by_folder, std::uint64_t spare);

/// Whether the disk, or the user's share of it, is full.
[[nodiscard]] bool is_no_room(const std::error_code& code);

/// Whether the file is a reserve, and not somebody's own of that name.
[[nodiscard]] bool is_reserve_file(const std::string& path);

/// A file of up to kBytes that holds nothing: what it gives back is room for deletions, for changes
/// of a job's state and for a start. Owns its file descriptor, not the file, which outlives it. For
/// one thread.
class RoomReserve {
 public:
  static constexpr std::uint64_t kBytes = std::uint64_t{1} << 20U;
  /// What only deletions may take.
  static constexpr std::uint64_t kForDeletions = kBytes / 2;

  /// Nothing is there until the first grow(), but for what an earlier process has left. Somebody's
  /// own file is left alone, and nothing is reserved.
  explicit RoomReserve(const std::string& path);
  RoomReserve(const RoomReserve&) = delete;
  RoomReserve& operator=(const RoomReserve&) = delete;
  ~RoomReserve();

  /// From now on there is one more at `path`, if that is on another disk.
  void keep_also(const std::string& path);

  /// Takes as much room as there is, up to kBytes.
  void grow();
  /// Gives back all but `kept` bytes; whether that was anything.
  bool shrink(std::uint64_t kept);

 private:
  void grow_file();
  [[nodiscard]] bool shrink_file(std::uint64_t kept);

  std::map<std::string, std::unique_ptr<RoomReserve>> others_;  // By path.
  int fd_ = -1;
  std::uint64_t bytes_ = 0;
};

}  // namespace gradmill::coordinator
