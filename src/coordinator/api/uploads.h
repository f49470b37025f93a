// Reads stored files as tables.
#pragma once

#include <memory>
#include <span>

#include "base/byte_budget.h"
#include "coordinator/ports/file_store.h"
#include "table/byte_input.h"
#include "table/table.h"

namespace gradmill::coordinator::web {

/// Thread-safe. Methods throw FileStore's errors, and Error(kInvalidInput) for an invalid table.
class Uploads {
 public:
  /// Bounds the total size of the tables that are in memory at once.
  class Reservation {
   public:
    /// Waits for capacity. Throws Error(kUnavailable) on a timeout.
    Reservation(Uploads& uploads, const std::string& caller, std::uint64_t table_bytes);
    /// Also returns freed memory to the operating system.
    ~Reservation();
    /// Lets other requests proceed while the holder waits for the store.
    void release() { share_.release(); }

   private:
    ByteShare share_;
  };

  /// `store` must outlive this object. `bytes_max` limits a table before and after decompression.
  Uploads(FileStore& store, std::uint64_t bytes_max);

  [[nodiscard]] std::uint64_t bytes_max() const { return bytes_max_; }
  /// Checks that `file` is a table and commits it, unless the newest version has the same chunks.
  /// Text in an unknown encoding passes, because its reader will name the encoding.
  FileVersion add(const FileManifest& file, const std::string& caller, const std::stop_token& stop);
  /// Opens `[store:]NAME[@VERSION]`.
  [[nodiscard]] FileManifest open(const std::string& reference) const;
  /// Returns the size to reserve: a table's decompressed size, counted up to the largest
  /// reservation.
  [[nodiscard]] std::uint64_t bytes_to_reserve(const FileManifest& file) const;
  /// Returns the decompressed content as a stream.
  [[nodiscard]] table::ByteInput stream(const FileManifest& file) const;
  /// Parses a table; see table::read_untrusted_table(). The caller must hold a Reservation.
  [[nodiscard]] table::Table read(const FileManifest& file,
                                  table::ReadOptions options,
                                  const std::stop_token& stop) const;

 private:
  FileStore& store_;
  const std::uint64_t bytes_max_;
  std::shared_ptr<ByteBudget> budget_;
};

}  // namespace gradmill::coordinator::web
