// The serialised label sums of one cross, which can be merged and read as a stream.
//
// Cells are in ascending order. Each is its distance from the previous cell and the number of its
// strata. Each stratum is its number, its rows, their weight if the plan has weights, and the sum
// of each label column. All are LEB128 integers, and the sums are zigzag-encoded.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ml/crosses/cross.h"

namespace gradmill::ml {

/// Exact sums over some rows. They are unsigned so that hostile bytes cannot make them overflow.
struct LabelSums {
  std::uint64_t rows = 0;
  std::uint64_t weight = 0;
  std::array<std::uint64_t, kCrossLabelsMax> labels{};  ///< In two's complement.

  LabelSums& operator+=(const LabelSums& more) {
    rows += more.rows;
    weight += more.weight;
    for (std::size_t k = 0; k < labels.size(); ++k) {
      labels[k] += more.labels[k];
    }
    return *this;
  }
};

/// The rows of one cell in one stratum.
struct StratumSums {
  std::uint32_t stratum = 0;
  LabelSums sums{};
};

inline constexpr std::uint32_t kStrataMax = 256;

class CellListWriter {
 public:
  explicit CellListWriter(const CrossPlan& plan)
      : columns_(plan.labels.size()), has_weights_(plan.weight_unit > 0) {}

  /// Appends a cell that is larger than all earlier ones.
  void add(std::uint64_t cell, std::span<const StratumSums> strata);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  void write(std::uint64_t number);

  std::size_t columns_;
  bool has_weights_;
  std::uint64_t previous_ = 0;
  std::string bytes_;
};

/// Safe for untrusted bytes, which must outlive it.
class CellListReader {
 public:
  CellListReader(const CrossPlan& plan, std::string_view bytes)
      : columns_(plan.labels.size()), has_weights_(plan.weight_unit > 0), rest_(bytes) {}

  /// Moves to the next cell, and returns false if there is none. Throws Error(kInvalidInput).
  [[nodiscard]] bool next();
  [[nodiscard]] std::uint64_t cell() const { return cell_; }
  [[nodiscard]] std::span<const StratumSums> strata() const { return {strata_.data(), count_}; }

 private:
  std::uint64_t read();

  std::size_t columns_;
  bool has_weights_;
  std::string_view rest_;
  std::uint64_t cell_ = 0;
  std::vector<StratumSums> strata_;  // Never shrinks.
  std::size_t count_ = 0;
};

}  // namespace gradmill::ml
