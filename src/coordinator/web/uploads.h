// Tables that were uploaded.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <span>

#include <wire/web_types.h>

#include "base/fair_line.h"
#include "coordinator/ports/table_store.h"
#include "http/connection.h"
#include "table/table.h"

namespace gradmill::coordinator::web {

/// Thread-safe. Throws as TableStore, and Error(kInvalidInput) for what is no table.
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
    /// What its holder keeps is counted elsewhere by now.
    void end() { turn_.reset(); }
    /// As end_if_small(), for a holder who keeps only so many bytes. That ends the turn of a large
    /// table too, if all such holders keep no more than `room` together. Whether it has ended.
    [[nodiscard]] bool end_keeping(std::uint64_t bytes, std::uint64_t room);

   private:
    Uploads& uploads_;
    std::uint64_t kept_ = 0;
    const bool is_small_;
    std::shared_ptr<void> turn_;
  };

  Uploads(std::unique_ptr<TableStore> store, std::uint64_t bytes_max)
      : store_(std::move(store)), bytes_max_(bytes_max) {}

  /// Keeps the body of the request, which goes to the disk as it comes. `has_come` may then refuse
  /// it, by throwing.
  wire::DataFile add(const std::string& name,
                     const std::string& caller,
                     http::Exchange& exchange,
                     const std::function<void()>& has_come);
  [[nodiscard]] std::vector<wire::DataFile> list() const;
  [[nodiscard]] OpenTable open(const std::string& id) const { return store_->open(id); }
  /// For a turn: the bytes of a table, unpacked, as far as it takes to know its line or that it has
  /// too many.
  [[nodiscard]] std::uint64_t bytes_for_turn(const OpenTable& file) const;
  /// In a turn, any number of times. `wanted` and `sign` are as in table::read_table().
  [[nodiscard]] table::Table read(
      const OpenTable& file,
      std::span<const std::string> wanted = {},
      table::DecimalSeparator sign = table::DecimalSeparator::kDetect) const;
  void remove(const std::string& id) { store_->remove(id); }

 private:
  const std::unique_ptr<TableStore> store_;
  const std::uint64_t bytes_max_;
  // By Purpose and by size, so that nobody's gigabyte holds up a class. Large tables share the
  // lines of kJob, and those in all of them but the last have 336 MiB at most.
  std::array<std::array<FairLine, 8>, 3> lines_;
  std::atomic<std::uint64_t> kept_after_turns_ = 0;  // bytes, of large tables
};

[[nodiscard]] wire::DataFile report_table(const StoredTable& table);

}  // namespace gradmill::coordinator::web
