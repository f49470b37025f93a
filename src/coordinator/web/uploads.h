// Reads stored files as tables.
#pragma once

#include <array>
#include <memory>
#include <span>

#include "base/fair_line.h"
#include "coordinator/ports/file_store.h"
#include "table/table.h"

namespace gradmill::coordinator::web {

/// Thread-safe. Throws as FileStore, and Error(kInvalidInput) for what is no table.
class Uploads {
 public:
  /// What a table is read for. Of small tables, each purpose has lines of its own: to look at one
  /// takes a moment, and to make a job of it may take seconds. One that wants an answer came in one
  /// request, and counts as small.
  enum class Purpose { kLook, kJob, kAnswer };

  /// A table is whole in memory while it is understood, and so is what a job makes of it. Those
  /// of like size take turns: this waits for that, or throws Error(kUnavailable), and gives the
  /// memory back at its end.
  class Turn {
   public:
    Turn(Uploads& uploads, const std::string& caller, Purpose purpose, std::uint64_t table_bytes);
    ~Turn();
    /// Before its holder waits or calculates for long: what is left of a small table is in nobody's
    /// way.
    void end_if_small() {
      if (is_small_) {
        turn_.reset();
      }
    }
    /// Lets other requests proceed while the holder waits for the store.
    void end() { turn_.reset(); }

   private:
    const bool is_small_;
    std::shared_ptr<void> turn_;
  };

  /// `store` must outlive this object. `bytes_max` limits a table before and after decompression.
  Uploads(FileStore& store, std::uint64_t bytes_max) : store_(store), bytes_max_(bytes_max) {}

  [[nodiscard]] std::uint64_t bytes_max() const { return bytes_max_; }
  /// Checks that `file` is a table and commits it, unless the newest version has the same chunks.
  FileVersion add(const FileManifest& file, const std::string& caller);
  /// Opens `[store:]NAME[@VERSION]`.
  [[nodiscard]] FileManifest open(const std::string& reference) const;
  /// For a turn: the bytes of a table, unpacked, as far as it takes to know its line or that it has
  /// too many.
  [[nodiscard]] std::uint64_t bytes_for_turn(const FileManifest& file) const;
  /// In a turn, any number of times. `wanted` and `sign` are as in table::read_table().
  [[nodiscard]] table::Table read(
      const FileManifest& file,
      std::span<const std::string> wanted = {},
      table::DecimalSeparator sign = table::DecimalSeparator::kDetect) const;

 private:
  FileStore& store_;
  const std::uint64_t bytes_max_;
  // By Purpose and by size, so that nobody's gigabyte holds up a class. Large tables share the
  // lines of kJob, and those in all of them but the last have 336 MiB at most.
  std::array<std::array<FairLine, 8>, 3> lines_;
};

}  // namespace gradmill::coordinator::web
