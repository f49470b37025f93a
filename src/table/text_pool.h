// The texts of a column.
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

/// Texts, each once, by their place in the order in which they came. Of many long ones only the
/// beginning stays in memory, and the rest waits on disk: whether a column of remarks is of any use
/// is known only at its end. Throws as SpillFile::read(). Threads may share one that none changes.
class TextPool {
 public:
  /// More than any date has.
  static constexpr std::size_t kBeginningBytes = 48;

  [[nodiscard]] std::uint32_t place_of(std::string_view text);
  [[nodiscard]] std::string operator[](std::uint32_t place) const;
  /// The first kBeginningBytes, without a look at the disk. Valid until a text is added.
  [[nodiscard]] std::string_view beginning(std::uint32_t place) const {
    return held(place).substr(0, kBeginningBytes);
  }
  /// Of the whole text, as checksum() gives it.
  [[nodiscard]] std::uint64_t key(std::uint32_t place) const { return entries_[place].key; }
  /// As std::string::compare() of the two texts.
  [[nodiscard]] int compare(std::uint32_t a, std::uint32_t b) const;
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  /// As Column::in_words(), of a cell whose text is here.
  [[nodiscard]] std::string in_words(Cell cell) const;

 private:
  struct Entry {
    std::uint64_t key;
    std::uint64_t end : 63;        ///< Of its part of bytes_.
    std::uint64_t is_spilled : 1;  ///< That part is its beginning, and then the Extent of the rest.
  };
  struct Extent {
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
  };

  [[nodiscard]] std::string_view held(std::uint32_t place) const;
  void grow_slots();
  /// Puts the rest of a text on disk, if that is worth it and works.
  [[nodiscard]] bool spill(std::string_view text);

  std::string bytes_;
  std::vector<Entry> entries_;
  std::vector<std::uint32_t> hashes_;  // of each entry, for its slot: anybody can choose keys
  std::vector<std::uint32_t> slots_;   // a hash table with linear probing, of places from 1
  std::shared_ptr<SpillFile> file_;
};

}  // namespace gradmill::table
