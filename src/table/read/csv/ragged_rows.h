// Reports the rows of a text file that have the wrong number of fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <fmt/core.h>

#include "table/read/source/names.h"

namespace gradmill::table {

/// Collects rows with the wrong number of fields, so that one message can report them all.
class RaggedRows {
 public:
  void add(std::uint64_t line, std::size_t fields) {
    constexpr std::uint64_t kNamed = 3;
    if (count_ < kNamed) {
      named_ += fmt::format("{}line {} has {}", count_ == 0 ? "" : ", ", line, fields);
    }
    ++count_;
  }

  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] std::uint64_t count() const { return count_; }

  /// Describes the rows as an error. `which` names the rows that define the expected width.
  [[nodiscard]] std::string error(std::size_t columns, const char* which) const {
    return fmt::format(
        "expected {} as in {}, but {} {}: {}; include empty fields and quote fields that contain "
        "the delimiter",
        columns_text(columns),
        which,
        count_,
        count_ == 1 ? "row differs" : "rows differ",
        named_);
  }

  /// Describes the rows as skipped.
  [[nodiscard]] std::string skipped(std::size_t columns) const {
    return fmt::format("skipped {} {} not have {}: {}",
                       count_,
                       count_ == 1 ? "row that does" : "rows that do",
                       columns_text(columns),
                       named_);
  }

 private:
  std::uint64_t count_ = 0;
  std::string named_;
};

}  // namespace gradmill::table
