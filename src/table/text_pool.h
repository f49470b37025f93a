// String interning for the text cells of a column.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/spill_file.h"
#include "table/cells.h"

namespace gradmill::table {

/// A pool of distinct strings, indexed in insertion order.
///
/// Once the pool is large, long strings keep only a prefix in memory and spill the rest to a
/// temporary file. This limits the memory of free-text columns, which can only be recognised after
/// all rows are read. Reading a spilled string can throw (see SpillFile::read()). Concurrent reads
/// are safe; writes need exclusive access.
class TextPool {
 public:
  /// The number of leading bytes of a pooled string that stay in memory when the rest is spilled to
  /// disk. The prefix is long enough for any date.
  static constexpr std::size_t kPrefixBytes = 48;

  /// Returns the index of `text`, adding it to the string pool if it is new.
  [[nodiscard]] std::uint32_t intern(std::string_view text);
  /// Returns the string stored at `index` in the string pool, reading any part spilled to disk.
  [[nodiscard]] std::string operator[](std::uint32_t index) const;
  /// Returns up to kPrefixBytes leading bytes of the pooled string at `index` without disk access.
  /// Adding a string invalidates the view.
  [[nodiscard]] std::string_view prefix(std::uint32_t index) const {
    return stored_bytes(index).substr(0, kPrefixBytes);
  }
  /// Returns a hash of the string stored at `index` in the string pool, including any part spilled
  /// to disk. The hash is the same in every process.
  [[nodiscard]] std::uint64_t key(std::uint32_t index) const { return entries_[index].key; }
  /// Compares the pooled strings with indices `a` and `b`, like std::string::compare().
  [[nodiscard]] int compare(std::uint32_t a, std::uint32_t b) const;
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  /// Returns the total length of the strings.
  [[nodiscard]] std::uint64_t bytes() const { return total_bytes_; }
  /// Formats a cell as "" (missing), a number in canonical form, or its string from this pool.
  [[nodiscard]] std::string format_cell(Cell cell) const;

  void write(BinaryWriter& writer) const;
  /// Reverses write(). Throws Error(kInvalidInput) for malformed bytes.
  [[nodiscard]] static TextPool read(BinaryReader& reader);

 private:
  struct Entry {
    std::uint64_t key;
    /// The offset just past this string's data in the string pool's in-memory buffer.
    std::uint64_t end : 63;
    /// Whether the string was spilled to disk, leaving only its prefix and file location in memory.
    std::uint64_t is_spilled : 1;
  };
  struct Extent {
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
  };

  [[nodiscard]] std::string_view stored_bytes(std::uint32_t index) const;
  void grow_slots();
  /// Adds `text` to the string pool's storage, with its first bytes in memory and the rest on disk.
  /// Returns false and stores nothing if the pool or the string is small, or if the write fails.
  [[nodiscard]] bool spill(std::string_view text);

  std::uint64_t total_bytes_ = 0;
  std::string bytes_;
  std::vector<Entry> entries_;
  std::vector<std::uint32_t> hashes_;  // Keyed hash of each entry, to resist hash flooding.
  std::vector<std::uint32_t> slots_;   // Linear-probing hash table of entry index + 1; 0 is empty.
  std::shared_ptr<SpillFile> file_;
};

}  // namespace gradmill::table
